/** A consent allows one effect on one thing: `CLUSTER:EFFECT:THING`. See docs/consents.md. */
import { isRunFor, readRunContext } from "./runContext";

export const consentEffects = [
    "data",
    "empty",
    "forget",
    "move",
    "outage",
    "quorum",
    "rollback",
    "secrets",
    "seeds",
    "tasks",
    "together",
    "unchecked",
    "volumes",
] as const;
export type Effect = (typeof consentEffects)[number];

export const CONSENT_VARIABLE = "PULUMI_MESOS_CONFIRM";

/** Characters that a shell or YAML would read are replaced, so that a consent never needs quotes. */
export const consentTo = (cluster: string, effect: Effect, thing: string): string =>
    `${cluster}:${effect}:${thing.replace(/[^\w./@-]/g, "_")}`;

export const parseConsents = (text = ""): string[] => text.split(/[\s,]+/).filter(Boolean);

export const isNarrowConsent = (text: string): boolean =>
    new RegExp(`^[^:]+:(${consentEffects.join("|")}):[\\w./@-]+$`).test(text);

/** For messages about a text that is not a consent. */
export const describeConsentForm = (cluster: string): string =>
    `${cluster}:EFFECT:THING, as a refusal prints it; the effects are ${consentEffects.join(", ")}`;

export const readVariableConsents = (): string[] =>
    isRunFor("autoscale") ? [] : parseConsents(process.env[CONSENT_VARIABLE]);

/** Those of the variable, and those that the command has passed on from the declaration. */
export const readRunConsents = (): string[] => [...readVariableConsents(), ...(readRunContext().consents ?? [])];

/** For code that has the site's declaration. */
export function confirms(
    { cluster, confirm }: { readonly cluster: string; readonly confirm?: string },
    effect: Effect,
    thing: string,
): boolean {
    const given = isRunFor("autoscale") ? [] : [...parseConsents(confirm), ...readVariableConsents()];
    return given.includes(consentTo(cluster, effect, thing));
}

/** The end of a refusal's fix. */
export function adviseConsent(cluster: string, effect: Effect, ...things: readonly string[]): string {
    const text = [...new Set(things)].map((thing) => consentTo(cluster, effect, thing)).join(",");
    return `set \`confirm: ${text}\` or run with ${CONSENT_VARIABLE}=${text}`;
}

export const adviseForgetting = (cluster: string, ...hosts: readonly string[]): string =>
    `to forget the host with whatever is on it, ${adviseConsent(cluster, "forget", ...hosts)}`;
