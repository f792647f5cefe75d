/**
 * `login.js FILE` keeps oauth2-proxy running, and reports on it. oauth2-proxy cannot start while its issuer is down. That is no fault of
 * this host and must not stop a rollout, so `/health` fails only if the issuer answers and oauth2-proxy does not.
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { RequestError, requestText } from "../../clients/http/request";
import { firstLine } from "../../common/errors";
import { asObject } from "../../common/json";
import { readJson } from "../service/files";
import { startHttpServer } from "../service/httpServer";
import { exitWith, logLine, messageOf } from "../service/process";
import { createMetric, formatMetrics } from "../service/prometheus";
import { createRoutes, type Routes, say } from "../service/routes";
import { answerMetrics } from "../service/statusServer";
import { findOldProxy, type LoginFile, OLDEST_PROXY } from "./settings";

const RESTART_MS = 2000;
const ASK_ISSUER_MS = 10_000;
const ISSUER_SILENCE_MS = 5000;
/** Debian's and EL's. Node.js has a list of its own, which lacks what an administrator has added. */
const SYSTEM_AUTHORITIES = ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"];

/** @returns why nobody can log in there; undefined if it answers as it should */
async function findIssuerTrouble({ issuer, caFile }: LoginFile): Promise<string | undefined> {
    const url = `${issuer.replace(/\/$/, "")}/.well-known/openid-configuration`;
    try {
        const file = caFile ?? SYSTEM_AUTHORITIES.find((path) => existsSync(path));
        const ca = file === undefined ? undefined : readFileSync(file, "utf8");
        const { response, text } = await requestText(url, { headers: {}, ca }, ISSUER_SILENCE_MS);
        if (response.statusCode !== 200) return `${url} answers HTTP ${response.statusCode}`;
        const own = asObject(JSON.parse(text))["issuer"];
        return own === issuer
            ? undefined
            : `the issuer reports its URL as ${JSON.stringify(own)}; correct pages.login.issuer`;
    } catch (error) {
        if (error instanceof RequestError && error.hasBadCertificate)
            return `the certificate of the issuer ${issuer} is refused (${firstLine(error)}); if it is valid, put its authority into pages.login.ca`;
        return `the issuer ${issuer} does not answer: ${firstLine(error)}`;
    }
}

async function isListening(socket: string): Promise<boolean> {
    const connection = connect(socket);
    return once(connection, "connect")
        .then(
            () => true,
            () => false,
        )
        .finally(() => connection.destroy());
}

async function keepProxyRunning({ command: [program, ...args], socket }: LoginFile): Promise<never> {
    for (;;) {
        rmSync(socket, { force: true });
        const proxy = spawn(program, args, { stdio: ["ignore", "inherit", "inherit"] });
        const stop = (): boolean => proxy.kill();
        process.once("exit", stop);
        await once(proxy, "exit").catch((error: unknown) => logLine(messageOf(error)));
        process.off("exit", stop);
        await sleep(RESTART_MS);
    }
}

const reportRoutes = (socket: string, issuerTrouble: () => string | undefined): Routes =>
    createRoutes()
        .get("/health", async () =>
            issuerTrouble() !== undefined || (await isListening(socket))
                ? say(200, issuerTrouble() ?? "ok")
                : say(503, "oauth2-proxy does not run; see its log"),
        )
        .get("/metrics", async () => {
            const metrics = [
                createMetric(
                    "gauge",
                    "proxy_up",
                    "Whether oauth2-proxy accepts connections.",
                    await isListening(socket),
                ),
                createMetric(
                    "gauge",
                    "issuer_up",
                    "Whether the issuer is reachable and reports the configured URL.",
                    issuerTrouble() === undefined,
                ),
            ];
            return answerMetrics(formatMetrics("login_", metrics));
        });

async function supervise(file: string | undefined): Promise<void> {
    if (file === undefined) exitWith(2, "usage: login.js FILE");
    const settings = readJson(file) as LoginFile;
    const old = findOldProxy(execFileSync(settings.command[0], ["--version"], { encoding: "utf8" }));
    if (old !== undefined)
        exitWith(1, `oauth2-proxy ${old} is not safe to use; set pages.login.tarball to ${OLDEST_PROXY} or newer`);
    void keepProxyRunning(settings);
    let issuerTrouble = await findIssuerTrouble(settings);
    await startHttpServer(
        { port: settings.port },
        reportRoutes(settings.socket, () => issuerTrouble),
    );
    for (;;) {
        await sleep(issuerTrouble === undefined ? ASK_ISSUER_MS : RESTART_MS);
        issuerTrouble = await findIssuerTrouble(settings);
    }
}

process.on("SIGTERM", () => process.exit(0));
supervise(process.argv[2]).catch((error: unknown) => exitWith(1, messageOf(error)));
