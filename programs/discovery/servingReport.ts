/** Reports how apps are served: what the loaded configuration gives them, and what HAProxy's checks of their tasks have found. */
import { type AppServing, listBlocking, type Obstacle } from "../../clients/marathon/serving";
import { SharedReads } from "../../common/sharedReads";
import { formatCount } from "../../common/wording";
import type { Backend, RoutedApp } from "./backends";
import { askWorker } from "./haproxyMaster";

/** What each server's last check has found, by `BACKEND/TASK`: "" if it has passed. A server that was not checked yet is missing. */
type CheckResults = ReadonlyMap<string, string>;

/** `check_status` in HAProxy's management guide, section 9.1. */
const FAILURES: Readonly<Record<string, string>> = {
    L4CON: "no connection",
    L4TOUT: "no connection in time",
    L7TOUT: "no answer in time",
    L7RSP: "an invalid answer",
    HANA: "no connection",
};

/** @param csv the answer to `show stat` */
function parseCheckResults(csv: string): CheckResults {
    const [columns = [], ...rows] = csv.split("\n").map((line) => line.split(","));
    const [status, backup, check, code] = ["status", "bck", "check_status", "check_code"].map((name) =>
        columns.indexOf(name),
    );
    const results = new Map<string, string>();
    for (const row of rows) {
        const read = (index = -1): string => row[index] ?? "";
        // A star marks a check that is running.
        const result = read(check).replace(/^\* /, "");
        if (read(backup) === "1" || read(status).startsWith("MAINT") || ["", "INI", "UNK"].includes(result)) continue;
        const failure = result === "L7STS" ? `HTTP ${read(code)}` : (FAILURES[result] ?? result);
        // A server that was added at run time has a number after its task's name.
        results.set(`${read(0)}/${read(1).replace(/:\d+$/, "")}`, /^L\dOK/.test(result) ? "" : failure);
    }
    return results;
}

function judgeBackend(
    { name, index, servers }: Backend,
    results: CheckResults,
): { served: number; failing?: Obstacle } {
    const found = servers.filter(({ isOld }) => !isOld).map((server) => results.get(`${name}/${server.name}`));
    const served = found.filter((result) => result === "").length;
    const failures = found.filter(Boolean);
    // After a reload, the first result would otherwise stand for all tasks.
    if (failures.length === 0 || found.includes(undefined)) return { served };
    const tasks = `${failures.length} of ${formatCount(found.length, "ready task")}`;
    const text = `HAProxy's check of the port with the index ${index} fails for ${tasks}: ${[...new Set(failures)].join(", ")}`;
    return { served, failing: { kind: "failing", text, portIndex: index } };
}

function describeApp({ app, changedAt, obstacles, backends }: RoutedApp, results: CheckResults): AppServing {
    const judged = backends.filter(({ isWanted }) => isWanted).map((backend) => judgeBackend(backend, results));
    return {
        app,
        changedAt,
        served: judged.length === 0 ? undefined : Math.min(...judged.map(({ served }) => served)),
        obstacles: [...obstacles, ...judged.flatMap(({ failing }) => failing ?? [])],
    };
}

export class ServingReport {
    private readonly reads = new SharedReads<CheckResults>();

    public constructor(private readonly socket: string) {}

    /** @param wanted an app's id. @default - the apps that are not served: the report needs no password, so it does not list the others */
    public async describe(apps: readonly RoutedApp[], wanted?: string): Promise<AppServing[]> {
        // Only servers. HAProxy does not answer while it reloads.
        const results = await this.reads.read("", async () =>
            parseCheckResults(await askWorker(this.socket, "show stat -1 4 -1").catch(() => "")),
        );
        if (wanted !== undefined)
            return apps.filter(({ app }) => app === wanted).map((one) => describeApp(one, results));
        return apps.map((one) => describeApp(one, results)).filter((serving) => listBlocking(serving).length > 0);
    }
}
