/** Work that changes between a backup and the loss of the masters. */
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { AGENTS, on } from "./hosts";
import { copyDir } from "./places";
import { must } from "./processes";
import { askMarathon, askMetronome, removeDefinition, write } from "./work";

const STORE = "rebuild-backups";

export const keyFile = (): string => join(copyDir(), "rebuild.key");

/** @returns the section `backup` of the stack file, with a new key */
export async function setUpBackups(): Promise<object> {
    for (const path of [keyFile(), join(copyDir(), STORE)]) rmSync(path, { recursive: true, force: true });
    await must("age-keygen", ["-o", keyFile()]);
    return { recipients: [/age1\w+/.exec(readFileSync(keyFile(), "utf8"))?.[0]], to: STORE };
}

/** Leaves only the state in the full backup, as if plain `pulumi` had made all later changes. */
export function removeStateBackups(): void {
    const store = join(copyDir(), STORE);
    for (const name of readdirSync(store)) if (name.endsWith("-pulumi")) rmSync(join(store, name), { recursive: true });
}

const small = { cpus: 0.05, mem: 32 };

export const sleeper = (name: string): object => ({ id: `/e2e/${name}`, cmd: "exec sleep 86400", ...small });

/** An app that adds its version to a file on its volume whenever it starts. */
export const database = (name: string, version: string, host: string): object => ({
    ...sleeper(name),
    cmd: `echo ${version} >>data/starts; exec sleep 86400`,
    constraints: [["hostname", "IS", host]],
    container: { type: "MESOS", volumes: [{ containerPath: "data", mode: "RW", persistent: { size: 10 } }] },
});

export const job = (name: string, cmd: string): object => ({ id: `e2e-${name}`, run: { cmd, disk: 0, ...small } });

export function writeBeforeBackup(): void {
    write("apps", "db", database("db", "v1", AGENTS[0]));
    write("apps", "gone", sleeper("gone"));
    write("jobs", "gone", job("gone", "true"));
}

export function writeAfterBackup(): void {
    write("apps", "db", database("db", "v2", AGENTS[0]));
    write("apps", "late", database("late", "v1", AGENTS[1]));
    write("jobs", "late", job("late", "exec sleep 86399"));
    removeDefinition("apps", "gone");
    removeDefinition("jobs", "gone");
}

/** What is on the volumes, e.g. "db: v1 v2". */
export async function readVolumes(hosts: readonly string[] = AGENTS): Promise<string[]> {
    const script =
        'for v in /var/lib/mesos/agent/volumes/roles/*/e2e_*; do [ ! -d "$v" ] || { n=${v##*/e2e_}; echo ${n%%#*}: $(cat "$v/starts"); }; done';
    const listings = await Promise.all(hosts.map((host) => on(host, script)));
    return listings.join("").split("\n").filter(Boolean).sort();
}

/** The processes of the apps and jobs in this file, as "HOST PID". */
export async function listSleepers(hosts: readonly string[] = AGENTS): Promise<string[]> {
    const list = (host: string) => on(host, `pgrep -u task-marathon -x sleep | sed 's/^/${host} /'`);
    return (await Promise.all(hosts.map(list))).join("").split("\n").filter(Boolean).sort();
}

export async function listRuns(name: string): Promise<{ id: string; status: string }[]> {
    const runs = (await askMetronome(`/v1/jobs/e2e-${name}/runs`)).body as { id: string; status: string }[];
    return runs.map(({ id, status }) => ({ id, status }));
}

export async function stopRuns(name: string): Promise<void> {
    for (const { id } of await listRuns(name))
        await askMetronome(`/v1/jobs/e2e-${name}/runs/${id}/actions/stop`, "POST");
}

export async function expectRemovedToStayRemoved(): Promise<void> {
    expect((await askMarathon("/v2/apps/e2e/gone")).status).toBe(404);
    expect((await askMetronome("/v1/jobs/e2e-gone")).status).toBe(404);
}
