/** Asks the load balancers whether they serve apps. Deployments, `status` and `why` all judge by their answers. */
import * as z from "zod";
import { listOf, parseAnswer } from "../answer";
import { REPORT_PATH } from "../discoveryReport";
import { requestText } from "../http/request";
import type { Route } from "../ssh/connection";
import type { BalancerFacts } from "../../definitions/balancer/labels";

const TIMEOUT_MS = 3000;

export interface Balancers {
    /** Of their health ports. */
    readonly urls: readonly string[];
    readonly route?: Route | undefined;
}

const obstacleSchema = z.discriminatedUnion("kind", [
    // A label, or another program on the load balancer's host, keeps a port from being served.
    z.object({ kind: z.literal("refused"), text: z.string(), fix: z.string() }),
    // Another app has one of its addresses.
    z.object({ kind: z.literal("taken"), text: z.string(), holder: z.string() }),
    // Tasks that Marathon takes for ready fail HAProxy's check.
    z.object({ kind: z.literal("failing"), text: z.string(), portIndex: z.number() }),
]);

/** Why clients do not reach an app. It quotes no label's value, because the report needs no password. */
export type Obstacle = z.infer<typeof obstacleSchema>;

/** How one load balancer serves an app. */
export interface AppServing {
    readonly app: string;
    /** Marathon's `lastConfigChangeAt` of the version that it knows. */
    readonly changedAt: string;
    /** Tasks of that version that get requests and have passed HAProxy's check. @default - it serves no port of the app */
    readonly served?: number;
    readonly obstacles: readonly Obstacle[];
}

export type BalancerAnswer = { readonly url: string } & (
    | { readonly kind: "serving"; readonly facts: BalancerFacts; readonly apps: readonly AppServing[] }
    /** It does not answer, or no longer follows Marathon. */
    | { readonly kind: "dead"; readonly reason: string }
    /** It runs the program of a release that does not report apps. */
    | { readonly kind: "old" }
);

/** @param app @default - all apps that are not served */
export type AskBalancers = (balancers: Balancers, app?: string) => Promise<BalancerAnswer[]>;

const reportSchema = z.object({
    isOutdated: z.boolean().optional(),
    isStarting: z.boolean().optional(),
    group: z.string().optional(),
    hasTls: z.boolean().optional(),
    apps: z
        .array(
            z.object({
                app: z.string(),
                changedAt: z.string(),
                served: z.number().optional(),
                obstacles: listOf(obstacleSchema),
            }),
        )
        .optional(),
});

async function askBalancer(url: string, route: Route, app: string | undefined): Promise<BalancerAnswer> {
    const query = app === undefined ? "" : `?app=${encodeURIComponent(app)}`;
    try {
        const target = `${url.replace(/\/$/, "")}${REPORT_PATH}${query}`;
        const { response, text } = await requestText(target, { headers: {}, route }, TIMEOUT_MS);
        // HAProxy redirects when the program that configures it does not answer.
        if (response.statusCode === 302) return { url, kind: "dead", reason: "pulumi-mesos-balance does not run" };
        if (response.statusCode !== 200) return { url, kind: "dead", reason: `HTTP ${response.statusCode}` };
        const { isOutdated, isStarting, group, hasTls, apps } = parseAnswer(
            reportSchema,
            JSON.parse(text),
            "its report",
        );
        if (apps === undefined || group === undefined) return { url, kind: "old" };
        if (isOutdated === true || isStarting === true)
            return { url, kind: "dead", reason: "its list of Marathon's apps is not up to date" };
        const facts = { group, certificates: hasTls === true ? ["any"] : [] };
        return { url, kind: "serving", facts, apps };
    } catch (error) {
        return { url, kind: "dead", reason: (error as Error).message };
    }
}

export const askBalancers: AskBalancers = ({ urls, route = {} }, app) =>
    Promise.all(urls.map((url) => askBalancer(url, route, app)));

export const nameBalancer = (url: string): string => new URL(url).hostname;

export const listDead = (answers: readonly BalancerAnswer[]): string[] =>
    answers.filter((answer) => answer.kind === "dead").map(({ url, reason }) => `${nameBalancer(url)} (${reason})`);

/** @returns why each is dead, if all are */
export function explainSilence(answers: readonly BalancerAnswer[]): string | undefined {
    const dead = listDead(answers);
    return dead.length > 0 && dead.length === answers.length ? dead.join(", ") : undefined;
}

export function adviseOn(obstacle: Obstacle): string {
    switch (obstacle.kind) {
        case "refused":
            return obstacle.fix;
        case "taken":
            return `choose another port or host name, or take it from ${obstacle.holder} first`;
        case "failing":
            return `let the program listen on all addresses (0.0.0.0) at $PORT${obstacle.portIndex}, and let the load balancers reach the agents`;
    }
}

/** The tasks that a load balancer can reach get all requests, so some failing ones are no obstacle to clients. */
export const listBlocking = ({ served, obstacles }: AppServing): Obstacle[] =>
    obstacles.filter(({ kind }) => kind !== "failing" || served === 0);

/** An obstacle, and the load balancers that have it. */
export interface Unserved {
    readonly obstacle: Obstacle;
    /** Begins in lower case. */
    readonly text: string;
}

/** @returns by app */
export function findUnserved(answers: readonly BalancerAnswer[]): Map<string, Unserved[]> {
    const living = answers.filter((answer) => answer.kind === "serving");
    const found = new Map<string, Map<string, { obstacle: Obstacle; names: string[] }>>();
    for (const { url, apps } of living)
        for (const serving of apps)
            for (const obstacle of listBlocking(serving)) {
                const ofApp = found.get(serving.app) ?? new Map<string, { obstacle: Obstacle; names: string[] }>();
                const names = [...(ofApp.get(obstacle.text)?.names ?? []), nameBalancer(url)];
                found.set(serving.app, ofApp.set(obstacle.text, { obstacle, names }));
            }
    const describe = ({ obstacle, names }: { obstacle: Obstacle; names: string[] }): Unserved => {
        const subject = names.length === living.length ? "the load balancers" : `the load balancer ${names.join(", ")}`;
        return { obstacle, text: `not served by ${subject}: ${obstacle.text}` };
    };
    return new Map(Array.from(found, ([app, obstacles]) => [app, Array.from(obstacles.values(), describe)]));
}
