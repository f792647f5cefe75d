/** Lets the store show the problems of its deliveries. */
import * as z from "zod";
import { readText, sendRequest } from "../../../../clients/http/request";
import { messageOf } from "../../../../programs/service/process";

const TIMEOUT_MS = 10_000;
const statusSchema = z.object({ troubles: z.array(z.string()) });

async function readTroubles(url: string): Promise<string[]> {
    try {
        const response = await sendRequest(`${url}status.json`, {
            headers: {},
            signal: AbortSignal.timeout(TIMEOUT_MS),
        });
        return statusSchema.parse(JSON.parse(await readText(response))).troubles;
    } catch (error) {
        return [`cannot read ${url}: ${messageOf(error)}`];
    }
}

/** @param pages addresses of the deliveries' pages, by name */
export async function readDeliveryTroubles(pages: Readonly<Record<string, string>> = {}): Promise<string[]> {
    const lists = Object.entries(pages).map(async ([name, url]) =>
        (await readTroubles(url)).map((trouble) => `delivery ${name}: ${trouble}`),
    );
    return (await Promise.all(lists)).flat();
}
