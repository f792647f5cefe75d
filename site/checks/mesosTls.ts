/** `masters.tls`: what TLS between masters, agents and executors requires. */
import { formatPath } from "../fieldPath";
import { declaredVersion } from "../plan/distribution";
import { executorSocket } from "../plan/mesosTls";
import type { PoolConfig } from "../schema";
import { listDistributions } from "./distributions";
import type { CheckInput, Report } from "./report";
import { isOlderVersion } from "../../common/versions";

/** Longest path of a Unix socket in bytes, without the zero at its end (unix(7)). */
const maximumSocketPath = 107;
/** First release whose executors can use a Unix socket of their agent. */
const firstVersion = "1.10";

function checkPoolTls(name: string, pool: PoolConfig, mode: "offered" | "required", report: Report): void {
    const { runtimeDir, containerizers, flags } = pool;
    const path = formatPath(["pools", name]);
    const socket = executorSocket(pool);
    if (Buffer.byteLength(socket) > maximumSocketPath)
        report.addError("TLS_SOCKET", `${path}.runtimeDir`, "the path of the agent's socket would be too long", {
            value: runtimeDir,
            allowed: `paths of up to ${maximumSocketPath - (socket.length - runtimeDir.length)} bytes`,
        });
    if (
        mode === "required" &&
        containerizers.includes("docker") &&
        flags["executor_environment_variables"] === undefined
    )
        report.addError(
            "TLS_DOCKER",
            `${path}.containerizers`,
            "executors of the Docker containerizer use plain text, which agents refuse in mode `required`",
            {
                value: containerizers,
                allowed: "mesos, or masters.tls.mode: offered",
                fix: "containerizers: [mesos] with imageProviders: [docker] runs images too, except those in the OCI format; or set LIBPROCESS_SSL_* and a certificate in flags.executor_environment_variables",
            },
        );
}

/** Checks `masters.tls`. */
export function checkMesosTls({ site }: CheckInput, report: Report): void {
    const { masters, pools } = site;
    const { tls, existing } = masters;
    if (tls === undefined) return;
    if (existing !== undefined)
        report.addError("TLS_WHICH", "masters.tls", "existing masters have certificates of their own, or none", {
            fix: "remove this setting: the agents of this site can use only plain text with existing masters",
        });
    for (const [path, distribution] of listDistributions(site)) {
        const version = "version" in distribution ? declaredVersion(distribution) : undefined;
        // Unknown versions, e.g. of a site's own builds, are assumed to be new.
        if (version !== undefined && isOlderVersion(version, firstVersion))
            report.addError(
                "TLS_VERSION",
                `${path}.version`,
                "executors of this Mesos version cannot connect to agents with TLS",
                {
                    value: version,
                    allowed: `${firstVersion} or newer`,
                    fix: "upgrade Mesos, or accept plain text with `masters.tls: false`",
                },
            );
    }
    for (const [name, pool] of Object.entries(pools)) checkPoolTls(name, pool, tls.mode, report);
}
