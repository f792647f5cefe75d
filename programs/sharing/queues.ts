/** Asks the site's other schedulers what waits for room. */
import { readFileSync } from "node:fs";
import { type Endpoint, HttpGroup, type HttpTimeouts } from "../../clients/http/group";
import { MarathonClient } from "../../clients/marathon/client";
import { isResident } from "../../clients/marathon/definitions/defaults";
import { listInstances } from "../../clients/marathon/instances";
import { MetronomeClient } from "../../clients/metronome/client";
import { readSecretFile } from "../../clients/scheduler";
import { asObject, asString, type JsonObject } from "../../common/json";
import type { QueueSettings } from "./settings";
import { findWaitingRuns, findWaitingTasks, listQueueEntries, parseQueueEntry, type Waiting } from "./waiting";

/** The next survey asks again. */
const TIMEOUTS: HttpTimeouts = { answerMs: 5000, failoverMs: 1000, retryMs: 300 };

export interface Queue {
    readonly title: string;
    readonly read: () => Promise<Waiting[]>;
}

async function readEntry(client: MarathonClient, entry: JsonObject): Promise<Waiting> {
    const work = parseQueueEntry(entry);
    const { count, demand } = work;
    // The masters do not say which of an agent's disks could take the volume.
    if (count === 0 || (demand.disks ?? []).length > 0) return { ...work, count: 0 };
    const definition = asObject(entry["app"] ?? entry["pod"]);
    const instances = await listInstances(client, "app" in entry ? "app" : "pod", asString(definition["id"]));
    const placedOn = instances.flatMap(({ isCurrent, host }) => (isCurrent ? (host ?? []) : []));
    // An instance that already has a volume waits for its own reservation, which no worker uses.
    return {
        ...work,
        placedOn,
        count: isResident(definition) ? Math.min(count, demand.instances - instances.length) : count,
    };
}

async function readLeader(members: readonly HttpGroup[]): Promise<Waiting[]> {
    const answers = await Promise.all(members.map((member) => member.tryGet("/status.json", TIMEOUTS.answerMs)));
    const leader = answers.find((status) => asObject(status)["master"] !== undefined);
    if (leader === undefined) throw new Error("no leader answers");
    return findWaitingTasks(leader);
}

export function connectQueue({
    title,
    kind,
    urls,
    role = "*",
    user,
    passwordFile,
    authoritiesFile,
}: QueueSettings): Queue {
    const endpoint: Endpoint = {
        urls,
        username: user,
        password: passwordFile && readSecretFile(passwordFile, `the password of ${title}`),
        ca: authoritiesFile && readFileSync(authoritiesFile, "utf8"),
    };
    switch (kind) {
        case "marathon": {
            const client = new MarathonClient(endpoint, TIMEOUTS);
            const read = async (): Promise<Waiting[]> =>
                Promise.all(
                    listQueueEntries(await client.readPath("/v2/queue")).map((entry) => readEntry(client, entry)),
                );
            return { title, read };
        }
        case "metronome": {
            const client = new MetronomeClient(endpoint, TIMEOUTS);
            return { title, read: async () => findWaitingRuns(await client.listJobsWithRuns(), role) };
        }
        case "framework": {
            const members = urls.map((url) => new HttpGroup(title, { urls: [url] }, TIMEOUTS));
            return { title, read: () => readLeader(members) };
        }
    }
}
