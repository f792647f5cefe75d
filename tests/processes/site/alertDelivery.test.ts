/** The planned files in a real Prometheus, and what `status` makes of its rules. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:https";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { describeAlerts } from "../../../operations/observe/work/alerts";
import { fillSecrets } from "../../../site";
import { hostTest } from "../../support/hostTest";
import { reservePort } from "../../support/ports";
import { until } from "../../support/until";
import { changed, planOf } from "../../unit/site/sites";

const withPrometheus = hostTest("prometheus", "openssl");
let dir: string;
let prometheus: ChildProcess | undefined;
let receiver: Server | undefined;
let received: string;

jest.setTimeout(120_000);
beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), "alert-delivery-"));
    received = "";
});
afterEach(async () => {
    receiver?.close().closeAllConnections();
    if (prometheus?.exitCode === null) await new Promise((resolve) => prometheus?.on("exit", resolve).kill("SIGKILL"));
    rmSync(dir, { recursive: true });
});

/** Stands in for an Alertmanager behind a proxy with TLS, a path and a login. */
async function startReceiver(authorization: string): Promise<{ url: string; ca: string }> {
    const request = "req -x509 -newkey ed25519 -nodes -keyout key -out cert -days 400 -subj /CN=alerts";
    execFileSync("openssl", [...request.split(" "), "-addext", "subjectAltName=IP:127.0.0.1"], {
        cwd: dir,
        stdio: "pipe",
    });
    const [key, cert] = [readFileSync(join(dir, "key")), readFileSync(join(dir, "cert"), "utf8")];
    const port = await reservePort();
    receiver = createServer({ key, cert }, (incoming, response) => {
        const isKnown = ["/am/api/v2/alerts", "/am/metrics"].includes(incoming.url ?? "");
        const isAdmitted = isKnown && incoming.headers.authorization === authorization;
        incoming.on("data", (chunk: Buffer) => (received += isAdmitted ? chunk.toString() : ""));
        incoming.on("end", () => response.writeHead(isAdmitted ? 200 : 401, { "content-type": "text/plain" }).end());
    }).listen(port, "127.0.0.1");
    return { url: `https://127.0.0.1:${port}/am/`, ca: cert };
}

/** @returns a function that reads the alerts by name, each as its state and text */
async function startPrometheus(settings: object): Promise<() => Promise<Record<string, string>>> {
    const [port, exporterPort, nodeExporterPort] = [await reservePort(), await reservePort(), await reservePort()];
    const usual = { hosts: ["bm3"], port, exporterPort, nodeExporterPort, everySec: 1, alerts: { forSec: 1 } };
    const { files = {} } = planOf(changed({ monitoring: { ...usual, ...settings } })).services.monitoring[0] ?? {};
    for (const [path, { content = "" }] of Object.entries(files).filter(([name]) =>
        name.startsWith("/etc/prometheus/"),
    )) {
        const text = fillSecrets(content, { am: "right" }).replaceAll("/etc/prometheus", dir);
        writeFileSync(join(dir, basename(path)), text.replace(/\b10\.0\.0\.\d+\b/g, "127.0.0.1"));
    }
    prometheus = spawn(
        "prometheus",
        [
            "--config.file=prometheus.yml",
            `--web.listen-address=127.0.0.1:${port}`,
            "--storage.tsdb.path=data",
            "--rules.alert.resend-delay=1s",
        ],
        {
            cwd: dir,
            stdio: "ignore",
        },
    );
    return async () => {
        const answer = await fetch(`http://127.0.0.1:${port}/api/v1/rules?type=alert`).catch(() => undefined);
        const alerts = answer?.ok === true ? describeAlerts([await answer.json()]) : [];
        return Object.fromEntries(alerts.map(({ name, state, text }) => [name, `${state}: ${text}`]));
    };
}

withPrometheus("a refused login and a rule that fails on real data are problems", async () => {
    const { url, ca } = await startReceiver("Bearer another");
    const read = await startPrometheus({
        alertmanagers: [url],
        alertmanagerAccess: { tokenSecret: "am", ca },
        rules: {
            Join: { expr: "up * on (instance) up == 0", summary: "a target is down" },
        },
    });
    const names = ["AlertmanagerDown", "AlertsUndelivered", "RuleFailing", "Join"];
    await until(async () => {
        const alerts = await read();
        return names.every((name) => alerts[name]?.startsWith("failing"));
    }, 100_000);
    expect(await read()).toMatchObject({
        AlertsUndelivered: `failing: Prometheus on bm3 fails to send alerts to the Alertmanager ${url}api/v2/alerts`,
        RuleFailing: "failing: Prometheus on bm3 cannot evaluate a rule of the group monitoring.rules",
        Join: "failing: its rule cannot be evaluated",
    });
});

withPrometheus.each([
    ["a password", { user: "ann", passwordSecret: "am" }, `Basic ${btoa("ann:right")}`, false],
    ["a token", { tokenSecret: "am" }, "Bearer right", true],
])("alerts arrive with %s, and alerting reports no problem", async (_, login, authorization, heartbeat) => {
    const { url, ca } = await startReceiver(authorization);
    const read = await startPrometheus({
        alertmanagers: [url],
        alertmanagerAccess: { ...login, ca },
        heartbeat,
        rules: { Reachable: { expr: 'up{job="alertmanager"} == 1', summary: "its metrics are read" } },
    });
    await until(() => received.includes(heartbeat ? "Heartbeat" : "Reachable"), 100_000);
    expect(await read()).toMatchObject({
        [heartbeat ? "Heartbeat" : "AlertmanagerDown"]: expect.stringMatching(/^ok/) as string,
        AlertsUndelivered: "ok: does not fire",
        RuleFailing: "ok: does not fire",
    });
});
