/** Tells a program what room the autoscaler sees on the agents and in the cloud. */
import { asObject } from "../../common/json";
import type { ReadStatus, RunningService } from "../host/lostWork";
import type { PluginFunction } from "../resources/resource";

export const readRoom =
    (readStatus: ReadStatus): PluginFunction =>
    async (args) => ({ room: asObject(await readStatus(args as unknown as RunningService))["room"] ?? null });
