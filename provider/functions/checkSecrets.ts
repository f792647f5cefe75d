/** Tells a program whether its servers run already, with secrets that the stack does not know. Changes nothing. */
import type { Ssh } from "../../clients/ssh/ssh";
import { groupBy } from "../../common/groupBy";
import { asString, omitUndefined } from "../../common/json";
import { lookUp } from "../../common/lookup";
import { findLostSecrets } from "../gate/emptyQuorum";
import type { HostConfigInputs } from "../host/config";
import { inspectHost } from "../host/inspect";
import type { PluginFunction } from "../resources/resource";

export interface CheckSecretsResult {
    readonly refusal?: string;
}

/** Its argument `servers` is JSON: the members of the quorums that are new to the stack. The rollout asks silent ones again. */
export const checkSecrets =
    (ssh: Ssh): PluginFunction =>
    async ({ servers }) => {
        const inspect = async (config: HostConfigInputs) => {
            const seen = await lookUp(inspectHost(ssh, { ...config, packages: [], artifacts: [] }, "preflight"));
            return seen.kind === "known" ? [{ config, before: undefined, seen: seen.value }] : [];
        };
        const inspected = await Promise.all((JSON.parse(asString(servers)) as HostConfigInputs[]).map(inspect));
        const quorums = groupBy(inspected.flat(), ({ config }) => config.service.kind);
        const [refusal] = [...quorums.values()].flatMap((members) => findLostSecrets(members) ?? []);
        return omitUndefined({ refusal: refusal?.message });
    };
