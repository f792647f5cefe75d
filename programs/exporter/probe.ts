/** Reads the metrics of one server. */
import { readFileSync } from "node:fs";
import { authorizationHeader, type Credential } from "../../clients/credential";
import { readDiscoveryReport } from "../../clients/discoveryReport";
import { requestText } from "../../clients/http/request";
import { requestMesos } from "../../clients/mesos/request";
import { probeClient } from "../../clients/probe";
import { schedulerClient } from "../../clients/schedulerHealth";
import { fetchCertificateValidity } from "../../clients/x509/validity";
import { readMonitoringData } from "../../clients/zookeeper/client";
import { JOBS_PATH, JobWatch } from "./jobs";
import { appSamples, discoverySamples, mesosSamples, roleSamples, type Sample, zookeeperSamples } from "./metrics";
import type { Login, Target } from "./settings";

const TIMEOUT_MS = 5000;

const readCredential = ({ user, passwordFile }: Login): Credential => ({
    principal: user,
    secret: readFileSync(passwordFile, "utf8").trim(),
});

async function getJson(url: string, credential: Credential | undefined, ca: string | undefined): Promise<unknown> {
    const headers = { Accept: "application/json", ...authorizationHeader(credential) };
    const { response, text } = await requestText(url, { headers, ca }, TIMEOUT_MS);
    if (response.statusCode !== 200) throw new Error(`HTTP ${response.statusCode ?? 0}`);
    return JSON.parse(text);
}

async function readMesos(target: Extract<Target, { readonly kind: "mesos" }>): Promise<Sample[]> {
    const { login, tls } = target;
    const read = async (path: string): Promise<unknown> => {
        const { status, body } = await requestMesos(
            target,
            { path, credential: login && readCredential(login) },
            { answerMs: TIMEOUT_MS, tls: tls && { mode: tls.mode, ca: readFileSync(tls.caFile, "utf8") } },
        );
        if (status !== 200) throw new Error(`HTTP ${status}`);
        return JSON.parse(body);
    };
    const samples = mesosSamples(await read("/metrics/snapshot"));
    const isLeader = samples.some(({ name, value }) => name === "mesos_master_elected" && value === 1);
    // A leader that is still recovering has metrics, but no roles.
    return isLeader ? [...samples, ...(await read("/roles").then(roleSamples, () => []))] : samples;
}

async function readScheduler(
    target: Extract<Target, { readonly kind: "marathon" | "metronome" }>,
    jobs: JobWatch,
): Promise<Sample[]> {
    const { kind, host, address, port, login, tls } = target;
    const ca = tls?.caFile === undefined ? undefined : readFileSync(tls.caFile, "utf8");
    const url = `${tls === undefined ? "http" : "https"}://${address}:${port}`;
    const credential = login && readCredential(login);
    const health = await schedulerClient.getHealth({ kind, url, ca }, credential);
    if (health === undefined) throw new Error("no answer");
    const isLeader = health.leader === `${host}:${port}` || health.leader === `${address}:${port}`;
    const samples: Sample[] = [{ name: `${kind}_leads`, value: isLeader ? 1 : 0 }];
    // Other servers would only forward the request to the leader.
    if (isLeader && kind === "marathon")
        samples.push(...appSamples(await getJson(`${url}/v2/apps?embed=apps.counts`, credential, ca)));
    if (isLeader && kind === "metronome")
        samples.push(...jobs.listSamples(await getJson(`${url}${JOBS_PATH}`, credential, ca), Date.now()));
    return samples;
}

async function readMetrics(target: Target, jobs: JobWatch): Promise<Sample[]> {
    switch (target.kind) {
        case "mesos":
            return readMesos(target);
        case "zookeeper":
            return zookeeperSamples(await readMonitoringData(target.address, target.port));
        case "marathon":
        case "metronome":
            return readScheduler(target, jobs);
        case "access":
            if (await probeClient.isHealthy(target.service, target.address, {}))
                return discoverySamples(await readDiscoveryReport(target.service, target.address, {}));
            throw new Error("no answer");
    }
}

/** Members of ZooKeeper log an error for each connection without a certificate, so their certificates are read only this often. */
const MEMBER_CERTIFICATE_MS = 3_600_000;
const memberCertificates = new Map<string, { readonly readAt: number; readonly expiresAt: Date }>();

/** When a server's certificate expires; undefined without TLS, or if it cannot be read. */
async function readCertificateExpiry(target: Target): Promise<Date | undefined> {
    if (!("tls" in target) || target.tls === undefined) return undefined;
    const isMember = target.kind === "zookeeper";
    const url = `https://${target.address}:${isMember ? target.tls.port : target.port}`;
    const cached = memberCertificates.get(url);
    if (cached !== undefined && Date.now() - cached.readAt < MEMBER_CERTIFICATE_MS) return cached.expiresAt;
    const expiresAt = (await fetchCertificateValidity(url, TIMEOUT_MS).catch(() => undefined))?.until;
    if (isMember && expiresAt !== undefined) memberCertificates.set(url, { readAt: Date.now(), expiresAt });
    return expiresAt;
}

const expirySample = (expiresAt: Date, labels?: Sample["labels"]): Sample => ({
    name: "certificate_not_after_seconds",
    value: expiresAt.getTime() / 1000,
    labels,
});

/** Certificates that cannot be read are left out. */
async function readNamedCertificates(target: Target): Promise<Sample[]> {
    const certificates = target.kind === "access" ? (target.certificates ?? []) : [];
    const samples = certificates.map(({ name, port, serverName }) =>
        fetchCertificateValidity(`https://${target.address}:${port}`, TIMEOUT_MS, undefined, serverName).then(
            ({ until }) => [expirySample(until, { certificate: name })],
            () => [],
        ),
    );
    return (await Promise.all(samples)).flat();
}

/**
 * Never throws: a failure is a result.
 *
 * @returns `probe_success` (1 or 0), `probe_duration_seconds`, the expiry of the certificate, and the server's own metrics
 */
export async function probeTarget(
    target: Target,
    log: (line: string) => void,
    jobs = new JobWatch(),
): Promise<Sample[]> {
    const startedAt = Date.now();
    const metrics = await readMetrics(target, jobs).catch((error: unknown) => {
        log(`${target.host}: ${target.kind} at ${target.address}:${target.port}: ${(error as Error).message}`);
        return undefined;
    });
    const samples: Sample[] = [
        { name: "probe_success", value: metrics === undefined ? 0 : 1 },
        { name: "probe_duration_seconds", value: (Date.now() - startedAt) / 1000 },
    ];
    const expiresAt = await readCertificateExpiry(target);
    if (expiresAt !== undefined) samples.push(expirySample(expiresAt));
    return [...samples, ...(await readNamedCertificates(target)), ...(metrics ?? [])];
}
