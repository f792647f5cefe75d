/** A site of three zones with two of every server, on default settings, and its work. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { addressOf, on, PREFIX, QUORUM } from "./hosts";
import type { Site } from "./stack";
import { siteFetch } from "./siteFetch";
import { declareServices, METRONOME_PORT, write } from "./work";
import { addWork } from "./workqueue";

const [A, B, C] = QUORUM;
export const BALANCERS = [B, C];
export const NAME_SERVERS = [A, C];
const METRONOMES = [B, C];
export const SHARED_ADDRESS = addressOf(`${PREFIX}240`);
/** Joins zone-a, so that three agents are left when any one is lost. */
export const NEW_AGENT = `${PREFIX}7`;
export const JOBS = 150;
/** The production lasts for the whole suite, and hurries once the agents have this file. */
export const HURRY = "/var/tmp/e2e-hurry";

export function defineApp(name: string, version: string, fields: object = {}, warmSec = 0): object {
    return {
        id: `/${name}`,
        cmd: 'exec python3 -c "$CODE"',
        env: {
            CODE: readFileSync(join(__dirname, "webApp.py"), "utf8"),
            VERSION: version,
            WARM_SEC: String(warmSec),
            TOKEN: "first line\n${secret:principal-tester}",
        },
        instances: 3,
        cpus: 0.1,
        mem: 48,
        constraints: [["hostname", "GROUP_BY", "3"]],
        taskKillGracePeriodSeconds: 15,
        portDefinitions: [{ name: "http", port: 0 }],
        labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: `${name}.test` },
        healthChecks: [
            {
                protocol: "MESOS_HTTP",
                portIndex: 0,
                path: "/health",
                delaySeconds: 2,
                intervalSeconds: 5,
                timeoutSeconds: 4,
            },
        ],
        readinessChecks: [{ portName: "http", path: "/", intervalSeconds: 3, timeoutSeconds: 2 }],
        ...fields,
    };
}

export const writeApp = (name: string, version: string, fields?: object, warmSec?: number): void =>
    write("apps", name, defineApp(name, version, fields, warmSec));

export function declareRedundantSite(changes: readonly ((site: Site) => unknown)[]): void {
    write("jobs", "tick", {
        id: "tick",
        run: { cmd: "true", cpus: 0.05, mem: 32, disk: 0 },
        schedules: [{ id: "often", cron: "* * * * *" }],
    });
    declareServices({}, (site) => {
        addWork(site, JOBS, 1);
        const { workQueue, productions } = site["workloads"] as {
            workQueue: Record<string, unknown>;
            productions: { e2e: object };
        };
        const { sizes, ceiling } = workQueue;
        const command = `test -e ${HURRY} || sleep 40; python3 simulate.py {seed} {events} {output}`;
        Object.assign(site, {
            metronome: { ...(site["metronome"] as object), members: METRONOMES },
            loadBalancer: { hosts: BALANCERS, sharedAddress: SHARED_ADDRESS },
            quotas: {},
            discovery: { hosts: NAME_SERVERS },
            workloads: {
                workQueue: { catalog: { hosts: [A, C] }, members: [A, B], sizes, ceiling },
                productions: { e2e: { ...productions.e2e, command } },
            },
        });
        for (const change of changes) change(site);
    });
}

export async function findAddressOwners(): Promise<string[]> {
    const addresses = await Promise.all(BALANCERS.map((host) => on(host, "ip -o -4 address")));
    return BALANCERS.filter((_, index) => addresses[index]?.includes(` ${SHARED_ADDRESS}/`));
}

/** When the job last succeeded, in milliseconds since 1970; 0 while no Metronome answers. */
export function readLastRun(): Promise<number> {
    const answers = METRONOMES.map(async (host) => {
        const answer = await siteFetch(
            `https://${addressOf(host)}:${METRONOME_PORT}/v1/jobs/tick?embed=historySummary`,
            {
                signal: AbortSignal.timeout(5000),
            },
        );
        const { historySummary } = (await answer.json()) as { historySummary: { lastSuccessAt: string } };
        return Date.parse(historySummary.lastSuccessAt);
    });
    return Promise.any(answers).catch(() => 0);
}
