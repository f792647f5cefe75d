/** Facts about a Marathon server that decide whether it accepts a definition. */
import * as z from "zod";
import { omitUndefined } from "../../common/json";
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

/** The answer to `GET /v2/info`. Which settings it has depends on the version, and a flag that is not set is null. */
const infoSchema = z.object({
    version: z.string().nullish(),
    marathon_config: z
        .object({
            mesos_role: z.string().nullish(),
            mesos_user: z.string().nullish(),
            features: z.array(z.string()).nullish(),
            default_network_name: z.string().nullish(),
            mesos_authentication_principal: z.string().nullish(),
        })
        .nullish(),
});

/** Reads the answer to `GET /v2/info`. What it does not tell is left out, so that the result can overrule declared facts. */
export function factsFromInfo(info: unknown): MarathonFacts {
    const { version, marathon_config: config } = infoSchema.safeParse(info).data ?? {};
    const principal = config?.mesos_authentication_principal;
    return omitUndefined({
        version: version?.match(/^\d+\.\d+.*/)?.[0],
        role: config?.mesos_role ?? "*",
        features: config?.features ?? [],
        defaultNetworkName: config?.default_network_name || undefined,
        hasPrincipal: principal === undefined ? undefined : Boolean(principal),
    });
}

/** Whether the server has at least the given version; an unknown one counts as the newest. */
export const isAtLeast = ({ version = "" }: MarathonFacts, major: number, minor: number): boolean =>
    !/^\d+\.\d/.test(version) || !isOlderVersion(version, `${major}.${minor}`);

/** The user of tasks that name none, from the answer to `GET /v2/info`. @returns "" if it does not tell */
export const readDefaultUser = (info: unknown): string =>
    infoSchema.safeParse(info).data?.marathon_config?.mesos_user ?? "";
