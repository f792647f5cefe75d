/** An app that says which version it is, behind the load balancers: what updates under a steady load are held against. */
import { addressOf, AGENTS, on } from "./hosts";
import { load, type Outcome, type Target } from "./load";
import { tellOutcome } from "./loadLog";
import { pause } from "./steps";
import { SERVERS } from "./work";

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
    user: "nobody",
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

/** Both load balancers. */
export const targets: readonly Target[] = SERVERS.map((host) => ({
    address: addressOf(host),
    port: HTTP_PORT,
    host: "web.example.org",
}));

/** Runs `work` under load, and some seconds longer. @returns what became of the requests */
export async function underLoad<T>(work: () => Promise<T>, loaded = targets): Promise<{ value: T; outcome: Outcome }> {
    const requests = load(loaded, PER_SECOND);
    let outcome: Outcome | undefined;
    try {
        const value = await work();
        await pause(4000);
        outcome = await requests.stop();
        await tellOutcome(outcome);
        return { value, outcome };
    } finally {
        if (outcome === undefined) {
            await requests.stop();
        }
    }
}
