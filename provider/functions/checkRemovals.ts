/** Tells a program which of the hosts that it removes are down. A preview runs no deletion, so nothing else would find that. */
import pLimit from "p-limit";
import type { Ssh } from "../../clients/ssh/ssh";
import { isRunFor } from "../../common/runContext";
import type { HostSpec } from "../../site/plan/hostSpec";
import { isGivenUp } from "../gate/consent";
import { findUnreachable } from "../host/inspect";
import type { PluginFunction } from "../resources/resource";

type Host = Pick<HostSpec, "host" | "connection">;

export interface CheckRemovalsArgs {
    readonly cluster: string;
    readonly leaving: readonly Host[];
    /** Some that stay. If none of these answers either, this machine has no way to the site. */
    readonly staying: readonly Host[];
}

export interface CheckRemovalsResult {
    readonly dead?: readonly { readonly host: string; readonly reason: string }[];
}

const MAX_CONNECTIONS = 32;

export const checkRemovals =
    (ssh: Ssh): PluginFunction =>
    async (args) => {
        const { cluster, leaving: all, staying } = args as unknown as CheckRemovalsArgs;
        const leaving = all.filter(({ host }) => !isGivenUp(cluster, host));
        const limit = pLimit(MAX_CONNECTIONS);
        const findDead = async (hosts: readonly Host[]) => {
            const errors = await Promise.all(hosts.map((host) => limit(() => findUnreachable(ssh, host))));
            return errors.flatMap((error) => (error === undefined ? [] : { host: error.host, reason: error.reason }));
        };
        const isCutOff = !isRunFor("review") && (await findDead(staying)).length === staying.length;
        return { dead: isCutOff ? [] : await findDead(leaving) };
    };
