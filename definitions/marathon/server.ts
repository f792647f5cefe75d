/** Facts about a Marathon server that decide whether it accepts a definition. */
import { asString, asObject } from "../../common/json";
import { isOlderVersion } from "../../common/versions";

export interface MarathonFacts {
    /** Decides defaults, e.g. "1.11.0". @default - the newest */
    readonly version?: string;
    /** `--mesos_role`. @default "*" */
    readonly role: string;
    /** `--enable_features`. */
    readonly features: readonly string[];
    /** `--default_network_name`. @default - none */
    readonly defaultNetworkName?: string;
    /** Whether `--mesos_authentication_principal` is set; undefined when unknown. */
    readonly hasPrincipal?: boolean;
    /** Top-level groups whose apps and pods must have the group's name as role. */
    readonly enforcedGroups?: readonly string[];
}

/** A server without any flags. */
export const plainMarathon: MarathonFacts = { role: "*", features: [] };

/** The facts about a server of which some flags are known. */
export function factsFromFlags({
    role = plainMarathon.role,
    features = plainMarathon.features,
    defaultNetworkName,
}: Partial<Pick<MarathonFacts, "role" | "features" | "defaultNetworkName">> = {}): MarathonFacts {
    return { role, features, defaultNetworkName };
}

/** Reads the answer to `GET /v2/info`. What it does not tell is left out, so that the result can overrule declared facts. */
export function factsFromInfo(info: unknown): MarathonFacts {
    const { version, marathon_config } = asObject(info);
    const config = asObject(marathon_config);
    const networkName = asString(config["default_network_name"]);
    const principal = config["mesos_authentication_principal"];
    return {
        ...(/^\d+\.\d+/.test(asString(version)) ? { version: asString(version) } : {}),
        role: typeof config["mesos_role"] === "string" ? config["mesos_role"] : "*",
        features: Array.isArray(config["features"]) ? config["features"].map(String) : [],
        ...(networkName === "" ? {} : { defaultNetworkName: networkName }),
        ...(principal === undefined ? {} : { hasPrincipal: asString(principal) !== "" }),
    };
}

/** Whether the server has at least the given version; an unknown one counts as the newest. */
export const isAtLeast = ({ version = "" }: MarathonFacts, major: number, minor: number): boolean =>
    !/^\d+\.\d/.test(version) || !isOlderVersion(version, `${major}.${minor}`);

/** The user of tasks that name none, from the answer to `GET /v2/info`. @returns "" if it does not tell */
export const readDefaultUser = (info: unknown): string =>
    asString(asObject(asObject(info)["marathon_config"])["mesos_user"]);
