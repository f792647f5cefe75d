/**
 * The site's certificate authority. Its key is kept in the state, encrypted. It is replaced in three runs, see {@link authorityStep}:
 * a new authority is trusted beside the old one, then signs in its place, then the old one is no longer trusted.
 */
import { certificateExpiry, type KeyPair, makeAuthority } from "../../clients/x509/issue";
import { UNKNOWN } from "../../common/json";
import { readRunContext } from "../../common/runContext";
import {
    type AuthorityState,
    nextAuthorityStep,
    type AuthorityStep,
    daysUntil,
    type DeclaredAuthority,
} from "../../site/change/certificateChange";
import type { Properties } from "../wire";
import { checkThat, isWholeNumber, keptInState, type ResourceType, type State } from "./resource";

interface Inputs extends DeclaredAuthority {
    readonly organisation: string;
}

interface Authority extends AuthorityState, KeyPair {
    /** Counts the site's authorities. It is part of the certificate's name, which must be unique. */
    readonly number: number;
    readonly next?: KeyPair & { readonly since: string };
    readonly previous?: { readonly certificate: string; readonly since: string };
}

const secretOutputs = [["key"], ["next", "key"]];
const parseInputs = (properties: Properties): Inputs => properties as unknown as Inputs;
const parseAuthority = (outputs: Properties): Authority => outputs as unknown as Authority;

const createKeyPair = ({ organisation, days }: Inputs, number: number, now: number): Promise<KeyPair> =>
    makeAuthority({ organisation, name: `Site CA ${number}`, days }, now);

async function createAuthority(inputs: Inputs, number: number, now: number): Promise<Authority> {
    const pair = await createKeyPair(inputs, number, now);
    return {
        number,
        ...pair,
        notAfter: certificateExpiry(pair.certificate),
        generation: inputs.generation,
    };
}

async function takeStep(step: AuthorityStep, state: Authority, inputs: Inputs, now: number): Promise<Authority> {
    const { number, certificate, key, notAfter, generation, next } = state;
    const since = new Date(now).toISOString();
    const signing = { number, certificate, key, notAfter, generation };
    if (step === "prepare") {
        const pair = await createKeyPair(inputs, number + 1, now);
        return { ...signing, number: number + 1, generation: inputs.generation, next: { ...pair, since } };
    }
    if (step === "replace") return createAuthority(inputs, number + 1, now);
    if (step === "switch" && next !== undefined)
        return {
            number,
            generation,
            certificate: next.certificate,
            key: next.key,
            notAfter: certificateExpiry(next.certificate),
            previous: { certificate, since },
        };
    return step === "drop" ? signing : state;
}

function outputsOf(authority: Authority, { organisation, days, overlapHours }: Inputs): Properties {
    const { certificate, next, previous } = authority;
    const trusted = [certificate, next?.certificate, previous?.certificate].join("");
    return { ...authority, organisation, days, overlapHours, trusted } as unknown as Properties;
}

function describeStep(step: AuthorityStep, { notAfter, generation }: Authority, inputs: Inputs, now: number): string {
    const { overlapHours } = inputs;
    const reason =
        generation === inputs.generation
            ? `${daysUntil(notAfter, now)} of its ${inputs.days} days are left`
            : `generation ${inputs.generation}`;
    const texts: Readonly<Record<AuthorityStep, string>> = {
        keep: "unchanged",
        prepare: `creates a new authority (${reason}), trusted beside the old one; the old one signs until the first up after ${overlapHours} h`,
        switch: `the new authority signs from now on, and every certificate is renewed; both are trusted until the first up after ${overlapHours} h`,
        drop: "the old authority is no longer trusted",
        replace: `the authority expired on ${notAfter.slice(0, 10)}: a new one signs at once, and outside clients must trust it`,
    };
    return texts[step];
}

/** The outputs of a step as far as a preview knows them. */
function previewOutputs(step: AuthorityStep, state: Authority, inputs: Inputs): Properties {
    const outputs = outputsOf(state, inputs);
    if (step === "keep") return outputs;
    if (step === "switch" || step === "replace")
        return { ...outputs, trusted: UNKNOWN, certificate: UNKNOWN, key: UNKNOWN };
    return { ...outputs, trusted: UNKNOWN };
}

/** @param now milliseconds since 1970 */
export function certificateAuthorityType(now: () => number = Date.now): ResourceType {
    return {
        ...keptInState(secretOutputs),

        check: ({ days, overlapHours, generation }) => [
            ...checkThat(isWholeNumber(days, 1), "days", "must be a whole number of at least 1"),
            ...checkThat(isWholeNumber(overlapHours, 0), "overlapHours", "must be a whole number of at least 0"),
            ...checkThat(isWholeNumber(generation, 0), "generation", "must be a whole number of at least 0"),
        ],

        diff(_before, after, { outputs = {} }) {
            // Clients outside the site must learn of a new authority, so it never changes unattended.
            if (readRunContext().renews !== undefined) return { changes: [] };
            const step = nextAuthorityStep(parseAuthority(outputs), parseInputs(after), now());
            return { changes: step === "keep" ? [] : [{ path: ["trusted"], kind: "update" }] };
        },

        async create(properties, preview, { name }): Promise<State> {
            if (preview) {
                const unknown = { certificate: UNKNOWN, key: UNKNOWN, trusted: UNKNOWN, notAfter: UNKNOWN };
                return { id: name, outputs: { ...properties, ...unknown }, secretOutputs };
            }
            const inputs = parseInputs(properties);
            return {
                id: name,
                outputs: outputsOf(await createAuthority(inputs, 1, now()), inputs),
                secretOutputs,
            };
        },

        async update(id, _before, properties, preview, context): Promise<State> {
            const inputs = parseInputs(properties);
            const state = parseAuthority(context.outputs ?? {});
            const step = nextAuthorityStep(state, inputs, now());
            context.log(
                "info",
                describeStep(step, state, inputs, now()),
                step === "prepare" || step === "switch" ? { kind: "laterRun" } : undefined,
            );
            const outputs = preview
                ? previewOutputs(step, state, inputs)
                : outputsOf(await takeStep(step, state, inputs, now()), inputs);
            return { id, outputs, secretOutputs };
        },
    };
}
