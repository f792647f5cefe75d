/** A random value, kept in the state, encrypted. It stays the same until its generation changes or a host that has it is lost. */
import { randomInt } from "node:crypto";
import type { Connection } from "../../clients/ssh/connection";
import type { Ssh } from "../../clients/ssh/ssh";
import { type Json, UNKNOWN } from "../../common/json";
import { describeSecretRenewal, GENERATIONS, isNewGeneration } from "../../site/change/secretChange";
import { findUnreachable } from "../host/inspect";
import type { Properties } from "../wire";
import { checkThat, diffProperties, isWholeNumber, keptInState, type ResourceType, type State } from "./resource";

// Letters and digits only: the value is used in URLs, JSON, environment files and ZooKeeper's user:password form.
const ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

/** Shortest length accepted: 24 characters of 62 are 142 bits. */
const MIN_LENGTH = 24;

const secretOutputs = [["value"], ["former", "value"]];

export function generateSecret(length: number): string {
    return Array.from({ length }, () => ALPHABET[randomInt(ALPHABET.length)]).join("");
}

function createState(id: string, { length = MIN_LENGTH }: Properties, preview: boolean): State {
    const value = preview ? UNKNOWN : generateSecret(Number(length));
    return { id, outputs: { length, value }, secretOutputs };
}

interface LeavingHolder {
    readonly host: string;
    readonly connection: Connection;
    readonly offline?: true;
}

const leavingOf = ({ leaving = [] }: Properties): readonly LeavingHolder[] => leaving as unknown as LeavingHolder[];

/** Hosts for which the value has not been renewed yet. */
const findNewlyLost = (before: Properties, after: Properties): string[] =>
    leavingOf(after)
        .map(({ host }) => host)
        .filter((host) => !leavingOf(before).some((known) => known.host === host));

/** The secret is removed from a host that can be reached, so only the others count. */
async function keepLost(ssh: Ssh, inputs: Properties, previous: Properties): Promise<Properties> {
    const unknown = findNewlyLost(previous, inputs);
    const lost = await Promise.all(
        leavingOf(inputs).map(async (holder) => {
            const isLost = !unknown.includes(holder.host) || (await findUnreachable(ssh, holder)) !== undefined;
            return isLost ? [holder] : [];
        }),
    );
    return { ...inputs, leaving: lost.flat() as unknown as Json };
}

export const generatedSecretType = (ssh: Ssh): ResourceType => ({
    ...keptInState(secretOutputs),

    async check(inputs, previous) {
        const failures = [
            ...checkThat(
                isWholeNumber(inputs["length"], MIN_LENGTH),
                "length",
                `must be a whole number of at least ${MIN_LENGTH} characters`,
            ),
            ...GENERATIONS.flatMap((name) => {
                const isValid = inputs[name] === undefined || isWholeNumber(inputs[name], 1);
                return checkThat(isValid, name, "must be a whole number of at least 1");
            }),
        ];
        if (previous === undefined || leavingOf(inputs).length === 0) return failures;
        return { failures, inputs: await keepLost(ssh, inputs, previous) };
    },

    diff(before, after) {
        const { changes, replaces } = diffProperties(before, after, [], ["length"]);
        const isChange = (name: string): boolean =>
            name === "leaving"
                ? findNewlyLost(before, after).length > 0
                : name === "length" || isNewGeneration(before, after, name);
        return { changes: changes.filter(({ path }) => isChange(String(path[0]))), replaces };
    },

    create: (inputs, preview, { name }) => Promise.resolve(createState(name, inputs, preview)),

    update(id, before, inputs, preview, context) {
        const lost = findNewlyLost(before, inputs);
        const reason = lost.length === 0 ? "" : ` to lock out ${lost.join(", ")}, which cannot be reached`;
        context.log("info", `${context.name}: regenerated${reason}; ${describeSecretRenewal(context.name)}`);
        const state = createState(id, inputs, preview);
        const hosts = leavingOf(inputs).map(({ host }) => host);
        if (hosts.length === 0) return Promise.resolve(state);
        const former = { value: context.outputs?.["value"] ?? "", hosts };
        return Promise.resolve({ ...state, outputs: { ...state.outputs, former } });
    },
});
