/** A random value, kept in the state, encrypted. It stays the same until its generation changes or the resource is deleted. */
import { randomInt } from "node:crypto";
import { UNKNOWN } from "../../common/json";
import { describeSecretRenewal } from "../../site/change/secretChange";
import type { Properties } from "../wire";
import { checkThat, diffProperties, isWholeNumber, keptInState, type ResourceType, type State } from "./resource";

// Letters and digits only: the value is used in URLs, JSON, environment files and ZooKeeper's user:password form.
const ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

/** Shortest length accepted: 24 characters of 62 are 142 bits. */
export const MIN_LENGTH = 24;

const GENERATIONS = ["generation", "ownGeneration"];
const secretOutputs = [["value"]];

export function generateSecret(length: number): string {
    return Array.from({ length }, () => ALPHABET[randomInt(ALPHABET.length)]).join("");
}

/** A generation that is removed from the stack file, or a first 1, keeps the value. */
const isNewGeneration = (before: Properties, after: Properties, name: string): boolean =>
    after[name] !== undefined && after[name] !== (before[name] ?? 1);

function createState(id: string, { length = MIN_LENGTH }: Properties, preview: boolean): State {
    const value = preview ? UNKNOWN : generateSecret(Number(length));
    return { id, outputs: { length, value }, secretOutputs };
}

export const generatedSecretType: ResourceType = {
    ...keptInState(secretOutputs),

    check: ({ length, ...generations }) => [
        ...checkThat(
            isWholeNumber(length, MIN_LENGTH),
            "length",
            `must be a whole number of at least ${MIN_LENGTH} characters`,
        ),
        ...GENERATIONS.flatMap((name) => {
            const isValid = generations[name] === undefined || isWholeNumber(generations[name], 1);
            return checkThat(isValid, name, "must be a whole number of at least 1");
        }),
    ],

    diff(before, after) {
        const { changes, replaces } = diffProperties(before, after, [], ["length"]);
        const isChange = (name: string): boolean => name === "length" || isNewGeneration(before, after, name);
        return { changes: changes.filter(({ path }) => isChange(String(path[0]))), replaces };
    },

    create: (inputs, preview, { name }) => Promise.resolve(createState(name, inputs, preview)),

    update(id, _before, inputs, preview, context) {
        context.log("info", `${context.name}: regenerated; ${describeSecretRenewal(context.name)}`);
        return Promise.resolve(createState(id, inputs, preview));
    },
};
