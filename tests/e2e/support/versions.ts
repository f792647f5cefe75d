/** An app that says which version it is, behind the load balancers: what updates under a steady load are held against. */
import { addressOf, AGENTS, on } from "./hosts";
import { load, type Outcome, type Target } from "./load";
import { tellOutcome } from "./loadLog";
import type { Site } from "./stack";
import { eventually, pause } from "./steps";
import { balanced, balancersServe } from "./web";
import { appNow, declareServices, marathonPassword, SERVERS, write } from "./work";

export const HTTP_PORT = 8088;
const PER_SECOND = 60;

/** While this file is missing on its host, a gated version does not answer well. */
const GATE = "/run/e2e-gate";

/** What a version answers, as Python. A bad one never answers well. */
const STATUS: Readonly<Record<string, string>> = {
    bad: "503",
    v3: `200 if os.path.exists("${GATE}") else 503`,
};

/**
 * Answers with its version; as services should, it goes on serving for a while after it was told to end, for those who have not
 * yet heard. A response is written in one piece, so that the exit cannot cut it off: the real Marathon lists a task until it has ended.
 */
const program = (version: string): string =>
    `import http.server as h, os, signal, threading
class H(h.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1
    def do_GET(self):
        body = b"${version}"
        self.send_response(${STATUS[version] ?? "200"}); self.send_header("Content-Length", str(len(body))); self.end_headers(); self.wfile.write(body)
    def log_message(self, *a): pass
signal.signal(signal.SIGTERM, lambda *a: threading.Timer(2, os._exit, [0]).start())
h.ThreadingHTTPServer(("", int(os.environ["PORT0"])), H).serve_forever()
`;

export const gate = (verb: "touch" | "rm -f"): Promise<unknown> =>
    Promise.all(AGENTS.map((host) => on(host, `${verb} ${GATE}`)));

/** The app's definition. */
export const web = (version: string, more: object = {}): object => ({
    id: "/e2e/web",
    cmd: `exec python3 -c '${program(version)}'`,
    cpus: 0.05,
    mem: 32,
    instances: 4,
    portDefinitions: [{ port: 0 }],
    taskKillGracePeriodSeconds: 8,
    labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "web.example.org" },
    healthChecks: [
        {
            protocol: "HTTP",
            path: "/",
            gracePeriodSeconds: 10,
            intervalSeconds: 1,
            timeoutSeconds: 1,
            maxConsecutiveFailures: 0,
        },
    ],
    ...more,
});

/** Declares a version of the app, and a job beside it. */
export function writeServed(version: string): void {
    write("apps", "web", web(version));
    write("jobs", "tick", { id: "e2e-tick", run: { cmd: "true", cpus: 0.1, mem: 32, disk: 0 } });
}

/** Declares the site with Marathon, Metronome and both load balancers. */
export function declareServing(...changes: readonly ((site: Site) => unknown)[]): void {
    declareServices({}, (site) => {
        Object.assign(site, balanced);
        for (const change of changes) change(site);
    });
}

/** Waits until all instances of the app are healthy, and both balancers serve it. */
export async function waitUntilServing(): Promise<void> {
    await marathonPassword();
    await balancersServe();
    await eventually("all instances are healthy", async () => {
        const { instances, tasksHealthy, tasksRunning } = await appNow("e2e/web");
        return (tasksHealthy === instances && tasksRunning === instances) || undefined;
    });
}

/** Both load balancers. */
export const targets: readonly Target[] = SERVERS.map((host) => ({
    address: addressOf(host),
    port: HTTP_PORT,
    host: "web.example.org",
}));

/**
 * Runs `work` under load.
 * @param lingerMs how long the load goes on afterwards, for balancers that still list tasks which have ended
 * @returns what became of the requests
 */
export async function underLoad<T>(
    work: () => Promise<T>,
    loaded = targets,
    lingerMs = 4000,
): Promise<{ value: T; outcome: Outcome }> {
    const requests = load(loaded, PER_SECOND);
    let outcome: Outcome | undefined;
    try {
        const value = await work();
        await pause(lingerMs);
        outcome = await requests.stop();
        await tellOutcome(outcome);
        return { value, outcome };
    } finally {
        if (outcome === undefined) {
            await requests.stop();
        }
    }
}
