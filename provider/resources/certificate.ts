/** A key and its certificate, signed by the site's authority: renewed when a third of its lifetime is left, and never without need. */
import { certificateExpiry, type KeyPair, makeCertificate } from "../../clients/x509/issue";
import { HostUnreachableError } from "../../common/errors";
import { UNKNOWN } from "../../common/json";
import { readRunContext } from "../../common/runContext";
import { daysUntil, isDue } from "../../site/change/certificateChange";
import type { FindOwnAddress } from "../host/ownAddress";
import type { DataHost } from "../host/workData";
import { type Difference, findDifferences, type Properties } from "../wire";
import { checkThat, isWholeNumber, keptInState, type ResourceType, type State } from "./resource";

interface Inputs {
    /** Signs the certificate. Unknown in a preview that creates or changes it. */
    readonly authority: KeyPair;
    readonly organisation: string;
    readonly names: readonly string[];
    readonly days: number;
    readonly namedHost?: DataHost;
}

const parseInputs = (properties: Properties): Inputs => properties as unknown as Inputs;
const endIn = ({ notAfter }: Properties): string => notAfter as string;
const addressIn = ({ address }: Properties): string | undefined => address as string | undefined;
const secretOutputs = [["key"]];

/** Changes that need a new certificate. The lifetime and the address have their own checks, and the key follows the certificate. */
const findChanges = (before: Properties, after: Properties): Difference[] =>
    findDifferences(before, after).filter(
        ({ path: [first, second] }) => first !== "days" && first !== "namedHost" && second !== "key",
    );

function renewalReason(before: Properties, after: Properties, outputs: Properties, now: number): string {
    if (parseInputs(before).authority.certificate !== parseInputs(after).authority.certificate)
        return "another authority signs";
    if (findChanges(before, after).length > 0) return "its names have changed";
    const daysLeft = daysUntil(endIn(outputs), now);
    if (daysLeft < 0) return `it expired on ${endIn(outputs).slice(0, 10)}`;
    return `${daysLeft} days are left of a lifetime of ${parseInputs(after).days} days`;
}

/** @param now milliseconds since 1970 */
export function certificateType(findOwnAddress: FindOwnAddress, now: () => number = Date.now): ResourceType {
    /** A host that is down keeps its last address. */
    async function findAddress({ namedHost }: Inputs, known?: string): Promise<string | undefined> {
        if (namedHost === undefined) return undefined;
        if (namedHost.offline === true || JSON.stringify(namedHost).includes(UNKNOWN)) return known;
        return findOwnAddress(namedHost, known).catch((error: unknown) => {
            if (known === undefined || !(error instanceof HostUnreachableError)) throw error;
            return known;
        });
    }

    function isRenewalDue({ authority, days }: Inputs, outputs: Properties): boolean {
        if (readRunContext().renews === "nothing") return false;
        const limit = authority.certificate === UNKNOWN ? undefined : certificateExpiry(authority.certificate);
        return isDue(endIn(outputs), now(), days, limit);
    }

    async function issueCertificate(
        properties: Properties,
        name: string,
        preview: boolean,
        known?: string,
    ): Promise<State> {
        if (preview)
            return { id: name, outputs: { certificate: UNKNOWN, key: UNKNOWN, notAfter: UNKNOWN }, secretOutputs };
        const inputs = parseInputs(properties);
        const { authority, organisation, days } = inputs;
        const address = await findAddress(inputs, known);
        const names = address === undefined ? inputs.names : [...inputs.names, address];
        const pair = await makeCertificate({ organisation, names, days, name }, authority, now());
        const outputs = { ...pair, notAfter: certificateExpiry(pair.certificate), ...(address && { address }) };
        return { id: name, outputs, secretOutputs };
    }

    return {
        ...keptInState(secretOutputs),

        check: ({ names, days }) => [
            ...checkThat(Array.isArray(names) && names.length > 0, "names", "must list at least one name or address"),
            ...checkThat(isWholeNumber(days, 1), "days", "must be a whole number of at least 1"),
        ],

        diff(before, after, { outputs = {} }) {
            const changes = findChanges(before, after);
            if (changes.length > 0 || !isRenewalDue(parseInputs(after), outputs)) return { changes };
            return { changes: [{ path: ["notAfter"], kind: "update" }] };
        },

        async findOutsideChanges(properties, { outputs = {} }) {
            const known = addressIn(outputs);
            // The host's services report why it cannot be asked.
            const address = await findAddress(parseInputs(properties), known).catch(() => known);
            return { changes: address === known ? [] : [{ path: ["address"], kind: "update" }] };
        },

        create: (properties, preview, { name }) => issueCertificate(properties, name, preview),

        update(_id, before, properties, preview, context) {
            const { outputs = {} } = context;
            const inputs = parseInputs(properties);
            const isForAddress =
                inputs.namedHost !== undefined &&
                findChanges(before, properties).length === 0 &&
                !isRenewalDue(inputs, outputs);
            const reason = isForAddress
                ? "its host has another IP address"
                : renewalReason(before, properties, outputs, now());
            context.log("info", `a new key and certificate: ${reason}`);
            return issueCertificate(properties, context.name, preview, addressIn(outputs));
        },
    };
}
