/** Rules that apps and pods share. */
import type { Findings } from "../finding";
import { isResident, rolesFor } from "./defaults";
import type { MarathonFacts } from "./server";
import { checkVariableNames } from "./taskRules";
import type { AppHealthCheck, Network, ParsedApp } from "./parsed";
import type { CheckedDefinition } from "./rule";

/** Prefix of the finding codes. */
export type Kind = "APP" | "POD";

const reservedNames = ["restart", "tasks", "versions", ".", ".."];

/**
 * A task's sandbox bears the app's id, and a file name has at most 255 characters. The others are for `.instance-`, a UUID, the
 * container's name or `_app`, and the number of the attempt.
 */
const MAX_ID_LENGTH = 190;

export function checkPathId(kind: Kind, given: string | undefined, id: string, findings: Findings): void {
    if (given === undefined) return;
    if (id === "/") {
        findings.refuse(`${kind}_ID_ROOT`, "/id", "needs a name below the root", {
            value: given,
            server: { error: "Path must contain at least one path element" },
        });
        findings.refuse(`${kind}_ID_ROOT`, "/", "the root is a group", { server: { error: "must not be root" } });
        return;
    }
    const last = id.slice(id.lastIndexOf("/") + 1);
    if (reservedNames.includes(last))
        findings.refuse(`${kind}_ID_RESERVED`, "/id", `must not end with "${last}", which the API's paths use`, {
            value: given,
            server: { error: `must not end with any of the following reserved keywords: ${reservedNames.join(", ")}` },
        });
    if (given.split("/").some((part) => part === ".." || part === "."))
        findings.warn(`${kind}_ID_DOTS`, "/id", `stands for ${id}`, { value: given, fix: `write "${id}"` });
    if (id.length > MAX_ID_LENGTH)
        findings.refuse(
            `${kind}_ID_TOO_LONG`,
            "/id",
            "no task could start: the name of its sandbox would be too long",
            {
                value: given,
                allowed: `up to ${MAX_ID_LENGTH} characters`,
            },
        );
    else if (id.split("/").some((part) => part.length > 63))
        findings.warn(`${kind}_ID_LONG`, "/id", "has a part of more than 63 characters, which cannot be a DNS name");
}

export function checkRoles(kind: Kind, definition: CheckedDefinition, server: MarathonFacts, findings: Findings): void {
    const noun = kind.toLowerCase();
    const { role = "" } = definition;
    const allowed = rolesFor(definition.id, server);
    if (!allowed.includes(role))
        findings.refuse(`${kind}_ROLE`, "/role", "this Marathon starts no tasks for that role", {
            value: role,
            allowed: allowed.join(", "),
            server: { error: `got ${role}, expected one of: [${allowed.join(", ")}]` },
        });
    if (isResident(definition) && role === "*")
        findings.refuse(`${kind}_RESIDENT_ROLE`, "/role", "persistent volumes cannot be reserved for the role *", {
            value: role,
            fix: `start Marathon with --mesos_role, or put the ${noun} in a group that enforces its role`,
            server: { stage: 3, error: `Resident ${noun}s cannot have the role *` },
        });
}

/** @param roles the roles whose resources an app or pod accepts */
export function checkAcceptedRoles(
    kind: Kind,
    roles: readonly string[] | undefined,
    path: string,
    { role = "" }: ParsedApp,
    findings: Findings,
): void {
    if (roles === undefined) return;
    const usable = [...new Set(["*", role])];
    if (roles.length === 0)
        findings.refuse(`${kind}_ACCEPTED_ROLES`, path, "must not be empty", {
            fix: "remove it to accept every resource that the role may use",
            server: { error: "must not be empty" },
        });
    else if (roles.some((item) => !usable.includes(item)))
        findings.refuse(`${kind}_ACCEPTED_ROLES`, path, "contains a role whose resources cannot be used", {
            value: roles,
            allowed: usable.join(", "),
            server: { error: `acceptedResourceRoles can only contain ${usable.join(" and ")}` },
        });
}

/** Only a container network has a name, and it needs one. */
export function checkNetworkNames(code: string, networks: readonly Network[], findings: Findings): void {
    const hasNetwork = (wanted: string, isNamed: boolean): boolean =>
        networks.some(({ mode, name }) => mode === wanted && (name !== undefined && name !== "") === isNamed);
    const refuse = (message: string, error: string, fix: string): void =>
        findings.refuse(code, "/networks", message, { fix, server: { error } });
    if (hasNetwork("container", false))
        refuse(
            "a container network needs a name: this server has no default one",
            "Network name must be specified when container network is selected.",
            "add its name, or start Marathon with --default_network_name",
        );
    if (hasNetwork("container/bridge", true))
        refuse("a bridge network has no name", "Bridge networks may not have names", "remove the name");
    if (hasNetwork("host", true))
        refuse("the host's network has no name", "Host networks may not have names", "remove the name");
    if (networks.some(({ mode, labels }) => mode === "host" && Object.keys(labels ?? {}).length > 0))
        refuse("the host's network has no labels", "Host networks may not have labels", "remove the labels");
}

/** Checks that an app, pod or job has one kind of network, and each network once. */
export function checkNetworkModes(code: string, networks: readonly Network[], findings: Findings): void {
    const modes = new Set(networks.map(({ mode }) => mode));
    const refuse = (message: string, error: string, fix?: string): void =>
        findings.refuse(code, "/networks", message, { fix, server: { error } });
    if (modes.size > 1)
        refuse(
            "mixes host, bridge and container networks",
            "Host networking, bridge networking and container networking cannot be mixed",
            "keep one mode",
        );
    else if (networks.length > 1 && !modes.has("container"))
        refuse("has the same network twice", "Host and bridge networking may be given only once");
    const names = networks.map(({ name }) => name ?? "").filter((name) => name !== "");
    for (const name of new Set(names.filter((other, index) => names.indexOf(other) !== index)))
        refuse(`has ${name} twice`, "Network names must be unique.");
}

/** Checks that the variables of an environment refer to declared secrets. */
export function checkEnvironment(
    env: ParsedApp["env"],
    secrets: ParsedApp["secrets"],
    at: string,
    findings: Findings,
): void {
    const declared = Object.keys(secrets ?? {});
    const allowed = declared.slice(0, 20).join(", ") + (declared.length > 20 ? ", …" : "");
    checkVariableNames(env, at, findings);
    for (const [name, value] of Object.entries(env ?? {})) {
        if (typeof value === "object" && value.secret !== undefined && !Object.hasOwn(secrets ?? {}, value.secret))
            findings.refuse("APP_SECRET_UNDEFINED", `${at}/${name}/secret`, "is not declared under secrets", {
                allowed: allowed || "declare it: secrets: { NAME: { source: … } }",
                server: { error: "references an undefined secret" },
            });
    }
}

/**
 * Checks a volume or an image's credentials that come from a secret.
 * @param serverPath path in the server's answer
 */
export function checkSecretReference(
    name: string | undefined,
    secrets: ParsedApp["secrets"],
    path: string,
    findings: Findings,
    serverPath = path,
): void {
    if (name === undefined) return;
    const declared = Object.keys(secrets ?? {});
    if (!declared.includes(name))
        findings.refuse("APP_SECRET_UNDEFINED", path, "is not declared under secrets", {
            value: name,
            allowed: declared.join(", ") || "declare it: secrets: { NAME: { source: … } }",
            server: { path: serverPath, error: "refers to an undeclared secret" },
        });
}

export function checkSecretsFeature(secrets: ParsedApp["secrets"], server: MarathonFacts, findings: Findings): void {
    if (Object.keys(secrets ?? {}).length > 0 && !server.features.includes("secrets"))
        findings.refuse("APP_SECRETS_OFF", "/secrets", "this Marathon does not support secrets", {
            fix: "use ${secret:NAME} instead, or start Marathon with --enable_features secrets and a secrets plugin",
            server: { error: "Feature secrets is not enabled. Enable with --enable_features secrets)" },
        });
}

/** Java's URI syntax, as far as it refuses common mistakes. */
function isUri(text: string): boolean {
    return (
        !/[\s<>"{}|\\^`]/.test(text) &&
        /^(?:[A-Za-z][A-Za-z0-9+.-]*:[^:]?|[^:]*$|[^:/?#]*[/?#])/.test(text) &&
        !text.startsWith(":")
    );
}

export function checkUri(kind: Kind, uri: string | undefined, path: string, findings: Findings): void {
    if (uri !== undefined && !isUri(uri))
        findings.refuse(`${kind}_URI`, path, "is not a URI", {
            value: uri,
            server: { error: "URI has invalid syntax." },
        });
}

/** Checks that a check ends before the next one starts. */
export function checkTimeout(
    code: string,
    check: Pick<AppHealthCheck, "timeoutSeconds" | "intervalSeconds">,
    at: string,
    findings: Findings,
): void {
    const { timeoutSeconds: timeoutSec, intervalSeconds: intervalSec } = check;
    if (timeoutSec !== undefined && intervalSec !== undefined && timeoutSec >= intervalSec)
        findings.refuse(code, `${at}/timeoutSeconds`, "must be less than the interval", {
            value: timeoutSec,
            allowed: `less than ${intervalSec}`,
            server: { error: `got ${timeoutSec}, expected less than ${intervalSec}` },
        });
}

export function checkUnreachable(strategy: ParsedApp["unreachableStrategy"], at: string, findings: Findings): void {
    const { inactiveAfterSeconds: inactiveSec, expungeAfterSeconds: expungeSec } =
        typeof strategy === "object" ? strategy : {};
    if (inactiveSec !== undefined && expungeSec !== undefined && inactiveSec > expungeSec)
        findings.refuse("APP_UNREACHABLE", `${at}/inactiveAfterSeconds`, "must not be more than expungeAfterSeconds", {
            value: inactiveSec,
            allowed: `0..${expungeSec}`,
            server: {
                error: `inactiveAfterSeconds (${inactiveSec}) must be less or equal to expungeAfterSeconds, which is ${expungeSec}`,
            },
        });
}
