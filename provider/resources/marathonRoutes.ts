/** An app's addresses at the load balancers: refuses those that it would not get, and waits until a deleted app has given them up. */
import { listAppAddresses } from "../../definitions/balancer/addresses";
import { type BalancerFacts, findPlainLogins, readBalancerLabels } from "../../definitions/balancer/labels";
import { readLabelledApp } from "../../definitions/balancer/ports";
import type { AskBalancers, Balancers } from "../../clients/marathon/serving";
import type { MarathonClient } from "../../clients/marathon/client";
import { type App, instancesOf } from "../../definitions/marathon";
import { asString, isObject, type Json, type JsonObject, UNKNOWN } from "../../common/json";
import { isRunFor } from "../../common/runContext";
import { listRunning } from "./occupiedIds";
import { type CheckFailure, refuseUnless } from "./resource";

export interface BalancerInputs extends Balancers {
    /** As declared, which may be ahead of what they report. @default - they are asked */
    readonly facts: BalancerFacts | undefined;
    readonly sharesWith: readonly string[];
}

const listTexts = (value: Json | undefined): string[] =>
    Array.isArray(value) ? value.map(asString).filter((text) => text !== UNKNOWN) : [];

/** @returns undefined also while a restore has stopped them */
export function parseBalancers(input: Json | undefined): BalancerInputs | undefined {
    if (!isObject(input) || isRunFor("repair")) return undefined;
    const { urls, route, group, hasTls, sharesWith } = input;
    // With a group, the stack runs the load balancers, and its own checks have judged `BACKEND_TLS`.
    const ownFacts = { certificates: hasTls === true ? ["any"] : [], verifiesTasks: true };
    return {
        urls: listTexts(urls),
        route: isObject(route) ? route : undefined,
        facts: typeof group === "string" ? { group, ...ownFacts } : undefined,
        sharesWith: listTexts(sharesWith),
    };
}

/** One run asks for them once. */
const reportedFacts = new WeakMap<MarathonClient, Promise<BalancerFacts | undefined>>();

function findFacts(client: MarathonClient, balancers: BalancerInputs, ask: AskBalancers) {
    if (balancers.facts !== undefined) return balancers.facts;
    const facts =
        reportedFacts.get(client) ??
        ask(balancers).then((answers) => answers.find((answer) => answer.kind === "serving")?.facts);
    reportedFacts.set(client, facts);
    return facts;
}

/** The running apps that ask for each address. */
const claims = new WeakMap<readonly JsonObject[], ReadonlyMap<string, readonly string[]>>();

function listClaims(apps: readonly JsonObject[], facts: BalancerFacts): ReadonlyMap<string, readonly string[]> {
    const known = claims.get(apps);
    if (known !== undefined) return known;
    const found = new Map<string, string[]>();
    for (const app of apps)
        for (const address of listAppAddresses(app, facts))
            found.set(address, [...(found.get(address) ?? []), asString(app["id"])]);
    claims.set(apps, found);
    return found;
}

function listRefusals(app: JsonObject | undefined, facts: BalancerFacts): string[] {
    if (app === undefined) return [];
    const labelled = readLabelledApp(app);
    const refused = readBalancerLabels(labelled, facts).findings.filter(
        ({ kind, label }) => kind === "refused" && labelled.labels[label] !== UNKNOWN,
    );
    return [...refused, ...findPlainLogins(labelled, facts)].map(({ label, message, allowed, fix }) =>
        [`${label}: ${message}`, allowed && `allowed: ${allowed}`, fix && `fix: ${fix}`].filter(Boolean).join("\n  "),
    );
}

/** Refuses what a definition adds to the faults of the running one. Labels apply at once, so clients would lose the old tasks too. */
export async function checkRoutes(
    client: MarathonClient,
    definition: App,
    balancers: BalancerInputs,
    ask: AskBalancers,
): Promise<CheckFailure[]> {
    const facts = await findFacts(client, balancers, ask);
    if (facts === undefined) return [];
    const { id } = definition;
    const { apps } = await listRunning(client);
    const live = apps.find((app) => app["id"] === id);
    const known = listRefusals(live, facts);
    const refusals = listRefusals(definition, facts).filter((text) => !known.includes(text));
    const conflicts = listAppAddresses(definition, facts).flatMap((address) => {
        const wanting = listClaims(apps, facts).get(address) ?? [];
        const holder = wanting.includes(id) ? undefined : wanting.find((app) => !balancers.sharesWith.includes(app));
        if (holder === undefined) return [];
        return `the load balancers serve ${holder} at ${address}, and that app keeps the address\n  fix: choose another port or host name, or take it from ${holder} first`;
    });
    const reasons = [...(instancesOf(definition) === 0 ? [] : refusals), ...conflicts];
    return refuseUnless(reasons.length === 0, reasons.map((reason) => `${id}: ${reason}`).join("\n"));
}

/** Whether a load balancer still has the app, whose successor then does not have its addresses yet. */
export async function isStillRouted(id: string, balancers: Balancers, ask: AskBalancers): Promise<boolean> {
    return (await ask(balancers, id)).some((answer) => answer.kind === "serving" && answer.apps.length > 0);
}
