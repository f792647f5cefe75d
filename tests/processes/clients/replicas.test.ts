/** Every HTTP client of a replicated server, with one working member in each place and the others gone in each way. */
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { EventStream } from "../../../clients/http/eventStream";
import { HttpGroup } from "../../../clients/http/group";
import { MarathonClient } from "../../../clients/marathon/client";
import { HttpMesosClient } from "../../../clients/mesos/client";
import { MetronomeClient } from "../../../clients/metronome/client";
import { followMarathon } from "../../../programs/discovery/followMarathon";
import { probeTarget } from "../../../programs/exporter/probe";
import { startServer, stopServer } from "../../fakes/httpFake";
import { type Fault, FAULTS, startBrokenServer } from "../../support/brokenServer";
import { countRuns } from "../../support/searches";
import { until } from "../../support/until";

const server = createServer(({ url = "" }, response) => {
    if (url.startsWith("/v2/events")) response.flushHeaders();
    else response.end(JSON.stringify(/^\/v.\/(deployments|jobs)/.test(url) ? [] : { apps: [], get_agents: {} }));
});
/** As in `status`, the time for a failover is over before the first attempt fails. */
const timeouts = { answerMs: 8000, failoverMs: 0, retryMs: 10 };
const address = "127.0.0.1";
const endpointOf = (ports: number[]) => ({ urls: ports.map((port) => `http://${address}:${port}`) });
const LAYOUTS = [
    [0, 1],
    [1, 0, 0],
    [0, 0, 1],
    [1, 0],
    [0, 1, 0],
];
/** A client waits many seconds for each server that does not answer at all. */
const listLayouts = (fault: Fault): number[][] =>
    LAYOUTS.slice(0, countRuns(fault === "silent" || fault === "unreachable" ? 2 : 3));
let working: number;

beforeAll(async () => {
    working = Number(new URL(await startServer(server)).port);
});
afterAll(() => stopServer(server));

/** With as many requests as servers, a shared counter would return to the dead one. */
async function askTogether<T>(connect: () => T, ask: (client: T) => Promise<unknown>): Promise<void> {
    const rounds = [1, 2, 3, 6].flatMap((count) => Array<T>(count).fill(connect()).map(ask));
    expect(await Promise.all(rounds)).toEqual(Array(12).fill([]));
}

const clients: Record<string, (ports: number[]) => Promise<unknown>> = {
    Marathon: (ports) =>
        askTogether(
            () => new MarathonClient(endpointOf(ports), timeouts),
            (client) => client.listDeployments(),
        ),
    Metronome: (ports) =>
        askTogether(
            () => new MetronomeClient(endpointOf(ports), timeouts),
            (client) => client.listJobs(),
        ),
    masters: (ports) =>
        askTogether(
            () =>
                new HttpMesosClient(
                    ports.map((port) => ({ name: `m${port}`, address, port })),
                    undefined,
                    timeouts,
                ),
            (client) => client.listAgents(),
        ),
    async events(ports) {
        const events = new EventStream(new HttpGroup("Marathon", endpointOf(ports)), 3000);
        await until(() => events.isOpen).finally(events.addListener(() => undefined));
    },
    async discovery(ports) {
        const onServices = jest.fn();
        const stop = followMarathon({
            endpoint: endpointOf(ports),
            everyMs: 1000,
            gatherMs: 0,
            onServices,
            log: () => undefined,
        });
        await until(() => onServices.mock.calls.length > 1, 50_000).finally(stop);
    },
    async exporter(ports) {
        const kinds = ["mesos", "marathon", "metronome"] as const;
        const probes = kinds.flatMap((kind) =>
            ports.map(async (port) => {
                const [success] = await probeTarget({ kind, host: "a", address, port }, () => undefined);
                expect(success).toEqual({ name: "probe_success", value: Number(port === working) });
            }),
        );
        await Promise.all(probes);
    },
};

test.concurrent.each(FAULTS)(
    "all clients find the working server when the others are %s",
    async (fault) => {
        const broken = await startBrokenServer(fault);
        const failures: Promise<string[]>[] = [];
        for (const [name, run] of Object.entries(clients))
            for (const layout of listLayouts(fault)) {
                const ports = layout.map((works) => (works ? working : broken.port));
                failures.push(
                    run(ports).then(
                        () => [],
                        (error: unknown) => [`${name} ${layout.join()}: ${String(error)}`],
                    ),
                );
                // The cases wait side by side, but must not flood the working server.
                await (await fetch(`http://${address}:${working}`, { headers: { Connection: "close" } })).text();
                await sleep(100);
            }
        expect((await Promise.all(failures).finally(() => broken.stop())).flat()).toEqual([]);
    },
    90_000,
);
