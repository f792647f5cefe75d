/** What the front page reads, on loopback: a real store, the pages of the other programs, and fixed answers of the schedulers. */
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { startHttpServer } from "../../../../programs/service/httpServer";
import { createRoutes, type Routes } from "../../../../programs/service/routes";
import type { Delivery } from "../../../../workloads/builds/program/delivery/delivery";
import { deliveryRoutes } from "../../../../workloads/builds/program/delivery/serve";
import type { LauncherStatus } from "../../../../workloads/builds/program/launcher/storeLauncher";
import { startPageServer } from "../../../../workloads/builds/program/serve";
import { formatCampaignPage } from "../../../../workloads/campaigns/program/page";
import { formatWorkQueuePage } from "../../../../workloads/workQueue/program/report";
import { completeAnswer } from "../../../fakes/completeAnswers";
import { BUILD, makeRun, openHistory } from "../../../support/releaseHistory";
import { campaignStatus } from "../../../support/releaseSite";

export const SECRETS = { "principal-front-page": 'a "secret" for Mesos', "marathon-http": "a secret for Marathon" };
export const [GOOD, BAD, HELD] = [makeRun(1), makeRun(3), makeRun(4)];

export const portOf = (server: Server): number => (server.address() as AddressInfo).port;
const urlOf = (server: Server): string => `http://127.0.0.1:${portOf(server)}/`;
const listen = (routes: Routes): Promise<Server> => startHttpServer({ host: "127.0.0.1", port: 0 }, routes);

const serveApi = (answers: Readonly<Record<string, object>>, password = ""): Promise<Server> =>
    listen(
        createRoutes().all("*", (c) =>
            atob(c.req.header("authorization")?.slice("Basic ".length) ?? "").endsWith(password)
                ? c.json<object>(completeAnswer(c.req.path, answers[c.req.path]) ?? [])
                : c.text("", 401),
        ),
    );

const servePage = <T extends object>(status: T, format: (status: T) => string): Promise<Server> =>
    listen(
        createRoutes().get("*", (c) =>
            c.req.path === "/status.json" ? c.json<object>(status) : c.html(format(status)),
        ),
    );

const ROLES = [
    { name: "montecarlo", weight: 1, allocated: { cpus: 104, mem: 208_000 } },
    {
        name: "services",
        weight: 2,
        allocated: { cpus: 3, mem: 4096 },
        quota: { limit: { cpus: 8 }, consumed: { cpus: 3 } },
    },
];
const JOBS = [
    {
        id: "certificate",
        run: { cpus: 1, mem: 64 },
        activeRuns: [{ tasks: [] }],
        historySummary: { lastSuccessAt: "2026-12-04T02:00:07.000+0000" },
    },
];
const VERDICTS = [
    { run: HELD.run, version: "O2 v1.4-1", state: "running", reference: GOOD.run },
    {
        run: BAD.run,
        version: "O2 v1.3-1",
        state: "differs",
        reference: GOOD.run,
        text: "<pT> differs from the reference",
    },
    { run: GOOD.run, version: "O2 v1.1-1", state: "passed" },
] as const;

/** @returns the servers by the path of their ports in the stack file */
export async function startSources(dir: string): Promise<Record<string, Server>> {
    const items = VERDICTS.map(
        ({ run, version }) =>
            ({
                build: BUILD,
                run,
                version,
                format: "cvmfs",
                state: "delivered",
                detail: `/cvmfs/sw.test/${run}`,
            }) as const,
    );
    const status = () => ({ items: items.map((item) => ({ ...item, standing: "released" })), troubles: [] });
    const delivery = await listen(
        deliveryRoutes({ status, listReleases: () => [], config: {} } as unknown as Delivery),
    );
    const release = { ...VERDICTS[0], format: "cvmfs", location: `/cvmfs/sw.test/${HELD.run}` } as const;
    const validation = await servePage(campaignStatus({ release, verdicts: VERDICTS }), formatCampaignPage);
    const failed = makeRun(2, {
        state: "failed",
        stage: "qa",
        message: "QA has failed",
        packages: [],
        tags: { O2: "v1.2" },
    });
    const store = openHistory(join(dir, "store"), [GOOD, failed, BAD, HELD], urlOf(validation));
    for (const verdict of VERDICTS)
        store.ledger.record(BUILD, "physics", {
            [verdict.run]: { ...verdict, url: `${urlOf(validation)}runs/${verdict.run}/` },
        });
    store.ledger.deliveries = new Map(
        items.map((item) => [item.run, [{ ...item, delivery: "public", url: urlOf(delivery) }]]),
    );
    const launches: LauncherStatus = { leads: true, runs: [], mishaps: [], schedules: [], troubles: [] };
    Object.assign(store, { launcher: { status: () => launches } });
    const shares = [{ role: "montecarlo", project: "validation-physics", cpus: 8, lostCoreSec: 0 }];
    const apps = [{ id: "/builds/store", instances: 1, tasksRunning: 1, tasks: [{ state: "TASK_RUNNING" }] }];
    return {
        "masters port": await serveApi(
            { "/slaves": { slaves: [] }, "/roles": { roles: ROLES } },
            SECRETS["principal-front-page"],
        ),
        "marathon port": await serveApi({ "/v2/apps": { apps }, "/v2/queue": { queue: [] } }, SECRETS["marathon-http"]),
        "metronome port": await serveApi({ "/v1/jobs": JOBS }),
        "workloads workQueue port": await servePage(
            { name: "workqueue", version: "test", leader: "", leads: true, master: "bm1:5050", troubles: [], shares },
            formatWorkQueuePage,
        ),
        "workloads validations physics statusPort": validation,
        "workloads builds deliveries public statusPort": delivery,
        "workloads builds store statusPort": await startPageServer(0, store),
    };
}
