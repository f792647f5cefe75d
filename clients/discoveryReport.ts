/** What a load balancer or a name server reports about its data. */
import { groupBy } from "../common/groupBy";
import { asNumber, asObject, asString, objectsIn } from "../common/json";
import type { ProbedService } from "../common/serviceKind";
import { requestText } from "./http/request";
import { askNameServer } from "./probe";
import type { Route } from "./ssh/connection";

/** On the load balancer's health port. */
export const REPORT_PATH = "/status.json";
/** The TXT record, below the name server's domain. */
export const REPORT_LABEL = "_status";
/** An app is failing from this share and number of errors on. */
export const ERROR_LIMIT = { percent: 5, count: 5 } as const;

const TIMEOUT_MS = 3000;

/** An app's HTTP responses within the last minute. */
export interface AppResponses {
    readonly app: string;
    readonly total: number;
    /** With a status from 500 on. */
    readonly errors: number;
}

export interface DiscoveryReport {
    /** Since Marathon's apps were last applied. @default - unknown */
    readonly ageSec?: number;
    readonly isOutdated: boolean;
    /** HAProxy runs with the settings and certificates that are on its host. @default - unknown */
    readonly hasLoadedSettings?: boolean;
    /** Only of apps with errors. @default - none */
    readonly responses?: readonly AppResponses[];
}

/** One entry for each app. */
export const sumResponses = (all: readonly AppResponses[]): AppResponses[] =>
    Array.from(
        groupBy(all, ({ app }) => app),
        ([app, same]) => ({
            app,
            total: same.reduce((sum, { total }) => sum + total, 0),
            errors: same.reduce((sum, { errors }) => sum + errors, 0),
        }),
    );

function parseReport(text: string): DiscoveryReport {
    const { ageSec, isOutdated, hasLoadedSettings, responses } = asObject(JSON.parse(text));
    return {
        ageSec: typeof ageSec === "number" ? ageSec : undefined,
        isOutdated: isOutdated === true,
        hasLoadedSettings: typeof hasLoadedSettings === "boolean" ? hasLoadedSettings : undefined,
        responses: objectsIn(responses).map(({ app, total, errors }) => ({
            app: asString(app),
            total: asNumber(total),
            errors: asNumber(errors),
        })),
    };
}

/** @returns undefined if the server does not answer or has no report, like Mesos-DNS and the programs of earlier versions */
export async function readDiscoveryReport(
    { kind, port, domain }: ProbedService,
    address: string,
    route: Route,
): Promise<DiscoveryReport | undefined> {
    try {
        if (domain !== undefined) {
            const answer = await askNameServer(
                { address, port, route },
                { type: "TXT", name: `${REPORT_LABEL}.${domain}` },
            );
            const record = answer?.answers?.[0];
            return record?.type === "TXT" ? parseReport(record.data.toString()) : undefined;
        }
        if (kind !== "loadBalancer") return undefined;
        const { response, text } = await requestText(
            `http://${address}:${port}${REPORT_PATH}`,
            { headers: {}, route },
            TIMEOUT_MS,
        );
        // HAProxy redirects when the program that configures it does not answer.
        if (response.statusCode === 302) return { isOutdated: true };
        return response.statusCode === 200 ? parseReport(text) : undefined;
    } catch {
        return undefined;
    }
}
