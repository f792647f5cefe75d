/** The stack file's site and the apps of a declaration. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { schedulerSource } from "../../../lab/schedulers";
import { type Declaration, listHosts, listMarathons, listMasters, numberOf, WEB } from "./edits";

/** On each agent. Jobs note their starts in its file `starts`, and builds wait while it has a file `hold`. */
export const NOTES = "/srv/weeks";
export const PRODUCTION_DIR = "/srv/production";
export const STORE_DIR = "/srv/builds";
/** Few, so that a client can try them all. */
export const TASK_PORTS = [31000, 31001, 31002, 31003, 31004, 31005];
export const WEB_INSTANCES = 2;

const APPS = "weeks-apps";
const PROGRAM = readFileSync(join(__dirname, "app.py"), "utf8");

function defineApp(name: string, version: number): object {
    const volumes = [{ containerPath: "data", mode: "RW", persistent: { size: 10 } }];
    return {
        id: `/${name}`,
        cmd: 'exec python3 -c "$PROGRAM"',
        env: { PROGRAM, APP: name, VERSION: String(version) },
        cpus: 0.05,
        mem: 48,
        portDefinitions: [{ port: 0 }],
        healthChecks: [{ protocol: "MESOS_HTTP", path: "/", delaySeconds: 1, intervalSeconds: 10, timeoutSeconds: 9 }],
        ...(name === WEB ? { instances: WEB_INSTANCES } : { container: { type: "MESOS", volumes } }),
    };
}

export function writeApps(folder: string, { apps }: Declaration): void {
    rmSync(join(folder, APPS), { recursive: true, force: true });
    mkdirSync(join(folder, APPS));
    for (const [name, version] of Object.entries(apps))
        writeFileSync(join(folder, APPS, `${name}.json`), JSON.stringify(defineApp(name, version)));
}

function describeWorkloads({ servers, hostOf }: Declaration, upstream: string): object {
    // A build that holds up a drain ends by itself, well within `drainGraceSec`.
    const wait = `for i in $(seq 100); do test -e ${NOTES}/hold || break; sleep 1; done`;
    return {
        workQueue: {
            catalog: { hosts: servers.slice(2, 3) },
            members: servers.slice(1, 2),
            sizes: [{ name: "small", cores: 1, cpus: 0.2, memMiB: 80, diskMiB: 200 }],
            ceiling: { workers: 2 },
        },
        productions: {
            mc: {
                host: hostOf.production,
                dir: PRODUCTION_DIR,
                jobs: 20_000,
                eventsPerJob: 1,
                seed: 1,
                command: `echo {seed} >>${NOTES}/starts; sleep 5; echo {seed} >{output}`,
                resources: { memMiB: 80, diskMiB: 200 },
            },
        },
        builds: {
            store: { host: hostOf.store, dir: STORE_DIR, freeMiB: 50, memMiB: 160 },
            mirror: { sources: { alidist: `file://${upstream}/alidist`, greeting: `file://${upstream}/greeting` } },
            builders: {
                here: {
                    pool: "build",
                    architecture: "slc9_x86-64",
                    sizes: { small: { cpus: 0.5, memMiB: 256, diskMiB: 300 } },
                },
            },
            releases: {
                nightly: {
                    builders: ["here"],
                    size: "small",
                    recipes: { source: "alidist", ref: "daily-1" },
                    packages: ["top"],
                    qa: { command: `echo build >>${NOTES}/starts; ${wait}` },
                },
            },
        },
    };
}

/**
 * @param upstream the folder with the builds' repositories, on each agent
 * @returns the sections that replace those of the lab's site
 */
export function describeSite(site: Declaration, addressOf: (host: string) => string, upstream: string) {
    const { servers, agents, drained, formerServers } = site;
    const { all, ...generations } = site.generations;
    return {
        hosts: Object.fromEntries(
            listHosts(site).map((host) => [host, { kind: "bareMetal", address: addressOf(host) }]),
        ),
        zookeeper: {
            members: Object.fromEntries(servers.map((host) => [host, numberOf(host)])),
            retiredIds: formerServers.map(numberOf),
            allowEven: servers.length === 4,
            heapMiB: 128,
        },
        masters: { members: listMasters(site) },
        marathon: { members: listMarathons(site), ...schedulerSource("marathon") },
        pools: {
            build: {
                hosts: agents,
                resources: { cpus: 2, memMiB: 1024, diskMiB: 2048, ports: [`${TASK_PORTS[0]}-${TASK_PORTS.at(-1)}`] },
                packages: ["coop-computing-tools"],
                systemdSupport: false,
                overrides: Object.fromEntries(drained.map((host) => [host, { state: "drained" }])),
            },
        },
        frameworks: { marathon: { roles: ["services"] }, workqueue: { roles: ["workqueue"] } },
        secrets: { generation: all ?? 1, generations },
        apps: [APPS],
        workloads: describeWorkloads(site, upstream),
    };
}
