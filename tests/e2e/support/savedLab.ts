/** Copies of the whole lab: its hosts' disks and keys, the stack's state, and the working folder with the stack file. */
import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { localBackend } from "../../../clients/pulumiProject";
import { findBackendFolder } from "../../../stack/engine/backends";
import { copyDisk } from "./disks";
import { HOSTS, lab, listExtraHosts, powerOn } from "./hosts";
import { copyDir, LAB } from "./places";
import { must } from "./processes";
import { tell } from "./steps";

const SAVED = join(LAB, "saved");
const HOSTS_DIR = join(LAB, "hosts");

/** Where Pulumi's file backend keeps the project's states, their history and their locks. */
const STATE_FOLDERS = ["stacks/pulumi-mesos", "history/pulumi-mesos", "locks/organization/pulumi-mesos"];

/** Each run has a working folder with a new name, so it finds only its own copies. */
const folderOf = (name: string): string => join(SAVED, basename(copyDir()), name);

export const isSaved = (name: string): boolean => existsSync(folderOf(name));

export function removeSavedLabs(): void {
    rmSync(SAVED, { recursive: true, force: true });
}

/** The backend may have other stacks, too. @returns paths relative to its folder */
function listStateFiles(backend: string): string[] {
    return STATE_FOLDERS.filter((folder) => existsSync(join(backend, folder))).flatMap((folder) =>
        readdirSync(join(backend, folder))
            .filter((name) => /^lab(\.json.*)?$/.test(name))
            .map((name) => join(folder, name)),
    );
}

function findBackend(): string {
    const url = process.env["PULUMI_BACKEND_URL"] ?? localBackend();
    const folder = findBackendFolder(url, copyDir());
    if (folder === undefined) throw new Error("these suites need a local backend: unset PULUMI_BACKEND_URL");
    return folder;
}

function replaceState(from: string, to: string): void {
    const files = listStateFiles(from);
    if (!files.some((file) => file.startsWith("stacks/")))
        throw new Error(`${from} has no stack "lab": these suites need a lab whose state is in a local backend`);
    for (const file of listStateFiles(to)) rmSync(join(to, file), { recursive: true });
    for (const file of files) cpSync(join(from, file), join(to, file), { recursive: true });
}

async function copyTree(from: string, to: string): Promise<void> {
    mkdirSync(dirname(to), { recursive: true });
    await must("cp", ["--archive", "--reflink=auto", "--no-target-directory", from, to]);
}

async function copyHosts(from: string, to: string): Promise<void> {
    await Promise.all(readdirSync(from).map((host) => copyDisk(join(from, host), join(to, host))));
}

/** Shuts the hosts down, and leaves them off. */
export async function saveLab(name: string): Promise<void> {
    tell(`saves the lab as "${name}"`);
    const draft = `${folderOf(name)}.part`;
    rmSync(draft, { recursive: true, force: true });
    replaceState(findBackend(), join(draft, "state"));
    await lab("down");
    await copyHosts(HOSTS_DIR, join(draft, "hosts"));
    await copyTree(copyDir(), join(draft, "work"));
    renameSync(draft, folderOf(name));
}

/** Boots the hosts, and waits until they accept logins. This also writes `known_hosts` and `ssh_config` from their keys. */
export async function bootLab(): Promise<void> {
    await lab("up", String(HOSTS.length));
    await Promise.all(listExtraHosts().map(powerOn));
}

/** Deletes all hosts, whatever state they are in, and brings back the stack and the working folder of the copy. */
export async function restoreStack(name: string): Promise<void> {
    const saved = folderOf(name);
    await lab("down", "--purge");
    rmSync(copyDir(), { recursive: true, force: true });
    await copyTree(join(saved, "work"), copyDir());
    replaceState(join(saved, "state"), findBackend());
}

/** The same, and boots the hosts of the copy. */
export async function restoreLab(name: string): Promise<void> {
    tell(`restores the lab from "${name}"`);
    await restoreStack(name);
    await copyHosts(join(folderOf(name), "hosts"), HOSTS_DIR);
    await bootLab();
}
