/** Refuses a second resource for the same app, job, quota or service port. Which one the server got would be left to chance. */
import { nameOf } from "../../clients/pulumiUrn";
import { listServicePorts } from "../../definitions/marathon/conflicts";
import { asObject, asString, UNKNOWN } from "../../common/json";
import type { Properties } from "../wire";
import { refuseUnless, type ResourceType } from "./resource";
import { listAddresses } from "./sameWork";
import { parseApp } from "../../definitions/marathon/parsed";

/** What only one resource may have on a server, with the code that a site's check has for the same mistake. */
interface Claim {
    readonly code: string;
    readonly thing: string;
}

const idOf = ({ definition }: Properties): string => parseApp(definition).id ?? "";

const claimId = (inputs: Properties): Claim[] => [{ code: "APP_DUPLICATE", thing: `the id ${idOf(inputs)}` }];

/** From the inputs in their normal form, by type. */
const CLAIMS: Readonly<Record<string, (inputs: Properties) => Claim[]>> = {
    MarathonApp: (inputs) => [
        ...claimId(inputs),
        ...listServicePorts(asObject(inputs["definition"])).map((port) => ({
            code: "APP_SERVICE_PORT",
            thing: `the service port ${port}`,
        })),
    ],
    MarathonPod: claimId,
    MetronomeJob: (inputs) => [{ code: "JOB_DUPLICATE", thing: `the job ${idOf(inputs)}` }],
    MesosQuota: ({ role }) => [{ code: "ROLE_DUPLICATE", thing: `the quota of ${asString(role)}` }],
    MesosWeight: ({ role }) => [{ code: "ROLE_DUPLICATE", thing: `the weight of ${asString(role)}` }],
};

/** One key for each address of its server. None if a preview does not know what it claims. */
function listKeys({ thing }: Claim, inputs: Properties): string[] {
    const { server, masters, definition } = inputs;
    if ([server, asObject(server)["urls"], masters, definition].includes(UNKNOWN)) return [];
    const addresses = listAddresses(inputs);
    const keys = (addresses.length > 0 ? addresses : [""]).map((address) => `${thing} at ${address}`);
    return keys.filter((key) => !key.includes(UNKNOWN));
}

/** The engine checks each declared resource in every run, and no other. */
export function withClaims(types: Readonly<Record<string, ResourceType>>): Record<string, ResourceType> {
    /** URNs by key. */
    const owners = new Map<string, string>();
    const addCheck = (type: ResourceType, listClaims: (inputs: Properties) => Claim[]): ResourceType => ({
        ...type,
        async check(properties, previous, context) {
            const result = await type.check(properties, previous, context);
            const { failures, inputs = properties } = Array.isArray(result) ? { failures: result } : result;
            if (failures.length > 0) return result;
            for (const claim of listClaims(inputs))
                for (const key of listKeys(claim, inputs)) {
                    const owner = owners.get(key) ?? context.urn;
                    owners.set(key, owner);
                    const reason = `error ${claim.code}: ${claim.thing} is declared twice: in "${nameOf(owner)}" and in "${context.name}"\n  fix: change or remove one of them`;
                    if (owner !== context.urn) return refuseUnless(false, reason);
                }
            return result;
        },
    });
    return Object.fromEntries(
        Object.entries(types).map(([name, type]) => [name, CLAIMS[name] ? addCheck(type, CLAIMS[name]) : type]),
    );
}
