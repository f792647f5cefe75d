/** An app that answers behind the load balancers, under a steady load: what changes of a site are held against. */
import { addressOf } from "./hosts";
import { load, type Outcome, type Target } from "./load";
import { tellOutcome } from "./loadLog";
import { eventually } from "./steps";
import { METRONOME_HOST, SERVERS, write } from "./work";

const HTTP_PORT = 8088;
const PROMETHEUS_PORT = 9090;
/** Requests. */
const PER_SECOND = 20;

/** The load balancers, as part of a site. */
export const balanced = { loadBalancer: { hosts: [...SERVERS], httpPort: HTTP_PORT } };
/** Who watches, likewise. */
export const watched = {
    monitoring: { hosts: [METRONOME_HOST], port: PROMETHEUS_PORT, everySec: 10 },
};

/**
 * The command of a task that serves its sandbox and exits at once on SIGTERM. It writes each response in one piece, because no balancer
 * can repeat one that has broken off halfway.
 */
export const SERVE_FILES =
    "exec python3 -c 'import http.server as h, sys; H = h.SimpleHTTPRequestHandler; H.wbufsize = -1; h.test(H, port=int(sys.argv[1]))' $PORT0";

/** Declares the app, and a job beside it. */
export function writeWeb(instances = 4, fields: object = {}): void {
    write("apps", "web", {
        id: "/e2e/web",
        cmd: `echo here | tee index.html; ${SERVE_FILES}`,
        cpus: 0.05,
        mem: 32,
        instances,
        portDefinitions: [{ port: 0 }],
        labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "web.example.org" },
        healthChecks: [{ protocol: "HTTP", path: "/", gracePeriodSeconds: 10, intervalSeconds: 2, timeoutSeconds: 2 }],
        ...fields,
    });
    write("jobs", "tick", { id: "e2e-tick", run: { cmd: "echo tick", cpus: 0.1, mem: 32, disk: 0 } });
}

const targets: readonly Target[] = SERVERS.map((host) => ({
    address: addressOf(host),
    port: HTTP_PORT,
    host: "web.example.org",
}));

export const startLoad = (): ReturnType<typeof load> => load(targets, PER_SECOND);

/** What became of the requests while `work` was done. */
export async function underLoad(work: () => Promise<unknown>): Promise<Outcome> {
    const requests = startLoad();
    try {
        await work();
    } finally {
        await tellOutcome(await requests.stop());
    }
    return requests.stop();
}

export const balancersServe = (): Promise<unknown> =>
    eventually("the load balancers serve", async () => {
        const requests = startLoad();
        await new Promise((resolve) => setTimeout(resolve, 500));
        return Object.keys((await requests.stop()).failed).length === 0 ? true : undefined;
    });

/** Everything that Prometheus looks at answers it. */
export async function expectWatched(host = METRONOME_HOST): Promise<void> {
    let last = "";
    await eventually(
        "Prometheus reaches everything",
        async () => {
            const url = `http://${addressOf(host)}:${PROMETHEUS_PORT}/api/v1/query?query=up or probe_success`;
            last = await fetch(url, { signal: AbortSignal.timeout(5000) }).then((answer) => answer.text());
            const { data } = JSON.parse(last) as { data: { result: { value: [number, string] }[] } };
            const isAll = data.result.every(({ value: [, value] }) => value === "1");
            return data.result.length > 10 && isAll ? true : undefined;
        },
        { timeoutSec: 60, everyMs: 1000 },
        () => last,
    );
}
