/** Volumes and containers of apps. */
import { isObject } from "../../common/json";
import type { Findings } from "../finding";
import { checkSecretReference, type Kind } from "./commonRules";
import { isRegex } from "./constraints";
import { volumesOf } from "./defaults";
import type { Rule, RuleInput } from "./rule";
import type { MarathonFacts } from "./server";
import type { Volume } from "./parsed";

/** Constraints of a volume choose a disk by its path. */
function findVolumeConstraintError(constraint: readonly string[]): string | undefined {
    const [field, operator, value, ...more] = constraint;
    if (field !== "path") return "a volume's constraint can only match the disk's path";
    if (operator !== "LIKE" && operator !== "UNLIKE") return "a volume's constraint must use LIKE or UNLIKE";
    if (value === undefined || more.length > 0) return "needs one regular expression";
    return isRegex(value) ? undefined : "is not a valid regular expression";
}

/**
 * Checks the persistent part of a volume of an app or a pod.
 * @param volume path of the volume
 */
export function checkPersistent(
    kind: Kind,
    persistent: Volume["persistent"],
    volume: string,
    server: MarathonFacts,
    findings: Findings,
): void {
    if (persistent === undefined) return;
    const at = `${volume}/persistent`;
    const { size, maxSize, type, constraints: all = [] } = persistent;
    if (size !== undefined && size <= 0)
        findings.refuse("APP_VOLUME_SIZE", `${at}/size`, "must be more than 0 MiB", {
            value: size,
            server: { error: `got ${size}, expected more than 0` },
        });
    if (maxSize !== undefined && type !== "mount")
        findings.refuse("APP_VOLUME_MAX", `${at}/maxSize`, "is only for volumes of type mount", {
            value: maxSize,
            server: { path: at, error: "Constraints on maxSize must be set only for mount disks" },
        });
    if (type === "mount" && maxSize !== undefined && size !== undefined && maxSize <= size)
        findings.refuse("APP_VOLUME_MAX", `${at}/maxSize`, "must be more than the size", {
            value: maxSize,
            allowed: `more than ${size}`,
            server: { path: at, error: "maxSize must exceed size" },
        });
    if (all.length > 0 && type === "root")
        findings.refuse("APP_VOLUME_CONSTRAINTS", `${at}/constraints`, "a volume of type root has no constraints", {
            server: { path: at, error: "Constraints on root volumes are not supported" },
        });
    all.forEach((constraint, index) => {
        const error = findVolumeConstraintError(constraint);
        if (error !== undefined)
            findings.refuse("APP_VOLUME_CONSTRAINTS", `${at}/constraints(${index})`, error, {
                value: constraint,
                allowed: '["path", "LIKE" or "UNLIKE", a regular expression]',
                server: { error },
            });
    });
    if (server.hasPrincipal === false)
        findings.refuse(
            `${kind}_VOLUME_PRINCIPAL`,
            volume,
            "this Marathon has no principal: it would accept the volume and then start no more tasks until its leader is restarted",
            { fix: "give Marathon --mesos_authentication_principal; it cannot be added to a registered framework" },
        );
}

function checkVolume(volume: Volume, at: string, { app, server }: RuleInput, findings: Findings): void {
    const { hostPath, mode, persistent, external, secret } = volume;
    const kinds = [hostPath, persistent, external, secret].filter((kind) => kind !== undefined);
    if (kinds.length !== 1)
        findings.refuse("APP_VOLUME_KIND", at, "must have exactly one of hostPath, persistent, external and secret", {
            server: kinds.length === 0 ? { error: "illegal volume specification" } : undefined,
        });
    if (mode === undefined && secret === undefined)
        findings.refuse("APP_VOLUME_MODE", `${at}/mode`, '"mode" is missing', {
            allowed: "RO or RW",
            server: { stage: 0, error: `'mode' is undefined on object: ${JSON.stringify(volume)}` },
        });
    checkPersistent("APP", persistent, at, server, findings);
    if (persistent !== undefined) checkPersistentMount(volume, at, findings);
    if (external !== undefined) checkExternal(external, at, { app, server }, findings);
    checkSecretReference(secret, app.secrets, `${at}/secret`, findings, at);
}

function checkPersistentMount({ mode, containerPath }: Volume, at: string, findings: Findings): void {
    if (mode === "RO")
        findings.refuse("APP_VOLUME_MODE", `${at}/mode`, "a persistent volume must be writable", {
            allowed: "RW",
            server: { error: 'must be set to "RW"' },
        });
    if (containerPath !== undefined && (containerPath.includes("/") || [".", ".."].includes(containerPath)))
        findings.refuse("APP_VOLUME_PATH", `${at}/containerPath`, "must be a name without slashes in the sandbox", {
            value: containerPath,
            fix: "add a second volume with this name as hostPath and the desired containerPath",
            server: { error: 'value must not contain "/"' },
        });
}

const driverOption = "dvdi/driver";

function checkExternal(
    external: NonNullable<Volume["external"]>,
    at: string,
    { app, server }: Pick<RuleInput, "app" | "server">,
    findings: Findings,
): void {
    if (!server.features.includes("external_volumes"))
        findings.refuse("APP_EXTERNAL_OFF", `${at}/external`, "this Marathon does not support external volumes", {
            fix: "start Marathon with --enable_features external_volumes",
            server: {
                path: at,
                error: "Feature external_volumes is not enabled. Enable with --enable_features external_volumes)",
            },
        });
    if (external.provider !== "dvdi") return;
    if (external.name === undefined)
        findings.refuse("APP_EXTERNAL_NAME", `${at}/external/name`, "a dvdi volume needs a name", {
            server: { error: "not defined" },
        });
    if (!isObject(external.options) || external.options[driverOption] === undefined)
        findings.refuse("APP_EXTERNAL_DRIVER", `${at}/external/options`, `a dvdi volume needs ${driverOption}`, {
            server: { path: `${at}/external/options/"${driverOption}"`, error: "not defined" },
        });
    if (app.container?.type === "DOCKER" && external.size !== undefined)
        findings.refuse("APP_EXTERNAL_SIZE", `${at}/external/size`, "has no effect on volumes of Docker containers", {
            fix: "remove it, and create the volume in that size",
            server: { error: "must be undefined for Docker containers" },
        });
}

function checkContainer({ app }: RuleInput, findings: Findings): void {
    const { type, docker, appc } = app.container ?? {};
    const { parameters, privileged, pullConfig } = docker ?? {};
    if (type === "DOCKER" && docker === undefined)
        findings.refuse("APP_DOCKER_MISSING", "/container/docker", "container type DOCKER needs docker.image", {
            fix: 'add docker, or set type to "MESOS"',
            server: { error: "not defined" },
        });
    if (type === "DOCKER" && appc !== undefined)
        findings.refuse("APP_APPC", "/container/appc", "is only for container type MESOS", {
            server: { error: "must be empty" },
        });
    if (type === "DOCKER" && pullConfig !== undefined)
        findings.refuse("APP_PULL_CONFIG", "/container/docker/pullConfig", "is only for container type MESOS", {
            server: { error: "must be empty" },
        });
    if (type === "MESOS") {
        const at = "/container/docker/pullConfig";
        checkSecretReference(pullConfig?.secret, app.secrets, `${at}/secret`, findings, at);
    }
    if (type === "MESOS" && ((parameters ?? []).length > 0 || privileged === true))
        findings.warn(
            "APP_DOCKER_ONLY",
            "/container/docker",
            "parameters and privileged have no effect with container type MESOS",
        );
}

export const checkVolumes: Rule = (input, findings) => {
    const volumes = volumesOf(input.app);
    volumes.forEach((volume, index) => checkVolume(volume, `/container/volumes(${index})`, input, findings));
    const names = volumes.map(({ external }) => external?.name).filter((name) => name !== undefined);
    if (new Set(names).size < names.length)
        findings.refuse("APP_EXTERNAL_NAME", "/container/volumes", "two external volumes have the same name", {
            value: names,
            server: { error: "external volumes must have different names" },
        });
    if (input.app.container !== undefined) checkContainer(input, findings);
};
