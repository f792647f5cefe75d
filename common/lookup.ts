/** The result of a question that may go unanswered. "Nothing there" and "could not look" must not be the same value. */
import { firstLine } from "./errors";

export type Lookup<T> =
    { readonly kind: "known"; readonly value: T } | { readonly kind: "unknown"; readonly reason: string };

/** Waits for an answer, and turns a failure into a value with its reason. Never rejects. */
export async function lookUp<T>(answer: Promise<T>): Promise<Lookup<T>> {
    try {
        return { kind: "known", value: await answer };
    } catch (error) {
        return { kind: "unknown", reason: firstLine(error) };
    }
}

/** For steps that go on without a server that does not answer: one lost request must not be enough for that. */
export const askTwice = <T>(ask: () => Promise<T>): Promise<T> => ask().catch(ask);
