/** The store asks its deliveries and validations, so that neither needs the right to write to it. */
import * as z from "zod";
import { requestText } from "../../../../clients/http/request";
import { type Delivered, VERDICT_STATES } from "../../../../clients/releases/types";
import { messageOf } from "../../../../programs/service/process";
import type { StoreConfig } from "../settings";
import type { Ledger } from "./ledger";

const SILENCE_MS = 10_000;

const deliverySchema = z.object({
    troubles: z.array(z.string()),
    items: z.array(z.object({ run: z.string(), format: z.string(), state: z.string(), detail: z.string() })),
});

const verdictsSchema = z.record(
    z.string(),
    z.object({ state: z.enum(VERDICT_STATES), text: z.string().optional(), reference: z.string().optional() }),
);

const fetchJson = async (url: string): Promise<unknown> =>
    JSON.parse((await requestText(url, { headers: {} }, SILENCE_MS)).text);

/** @param pages addresses of the deliveries' pages, by name */
export async function readDeliveries(
    pages: StoreConfig["deliveries"] = {},
): Promise<{ byRun: Map<string, Delivered[]>; troubles: string[] }> {
    const answers = Object.entries(pages).map(async ([delivery, url]) => {
        try {
            return { delivery, url, ...deliverySchema.parse(await fetchJson(`${url}status.json`)) };
        } catch (error) {
            return { delivery, url, items: [], troubles: [`cannot read ${url}: ${messageOf(error)}`] };
        }
    });
    const byRun = new Map<string, Delivered[]>();
    const all: string[] = [];
    for (const { delivery, url, items, troubles } of await Promise.all(answers)) {
        all.push(...troubles.map((trouble) => `delivery ${delivery}: ${trouble}`));
        for (const { run, ...item } of items) byRun.set(run, [...(byRun.get(run) ?? []), { delivery, url, ...item }]);
    }
    return { byRun, troubles: all };
}

/** @returns the troubles */
export async function collectVerdicts(ledger: Ledger, chains: StoreConfig["chains"] = {}): Promise<string[]> {
    const collect = async (build: string, name: string, url: string): Promise<string[]> => {
        try {
            const verdicts = Object.entries(verdictsSchema.parse(await fetchJson(`${url}verdicts.json`)));
            const linked = verdicts.map(([run, verdict]) => [run, { ...verdict, url: `${url}runs/${run}/` }] as const);
            ledger.record(build, name, Object.fromEntries(linked));
            return [];
        } catch (error) {
            return [`validation ${name}: cannot collect its verdicts from ${url}: ${messageOf(error)}`];
        }
    };
    const lists = Object.entries(chains).flatMap(([build, { validations }]) =>
        Object.entries(validations).map(([name, url]) => collect(build, name, url)),
    );
    return (await Promise.all(lists)).flat();
}
