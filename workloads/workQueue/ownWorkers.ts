/**
 * Workers that serve one of the site's own managers, with a password and a system user that no others have.
 *
 * The masters restart for each change of the users that a framework may run as. So their rules name a block of users once, from which
 * the projects take theirs.
 */
import { createHash } from "node:crypto";
import type { Choices } from "../../site/deployed/choices";
import { managedDirectory, managedFile } from "../../site/plan/files";
import { secretMark } from "../../site/plan/secrets";
import type { HostSpec, ManagedDirectory, ManagedFile } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import { frameworkPaths } from "../../site/workloads/frameworkHosts";
import { listNeeds } from "../../site/workloads/workload";
import { PASSWORD_DIR } from "./agentFiles";
import { HOST_CACHE } from "./hostCache";
import type { OwnWorkers } from "./program/records";
import hostProgram from "./program.json";

const BLOCK = 64;
const USER = "task-campaign-";
const CACHES = `${HOST_CACHE}.d`;
const RECORD = /^user of (\S+)=(\S+)$/;

/** The whole blocks that contain so many users. */
const listUsers = (count: number): string[] =>
    Array.from({ length: BLOCK * Math.max(1, Math.ceil(count / BLOCK)) }, (_, index) => `${USER}${index + 1}`);

const numberOf = (user: string): number => Number(user.slice(USER.length));

/** Those that the masters must allow. */
export const listAllowedUsers = ({ chosenUsers = {} }: SiteConfig): string[] =>
    listUsers(Math.max(0, ...Object.values(chosenUsers).map(numberOf)));

/** By project, including removed ones. */
const readRecordedUsers = (choices: Choices): Map<string, string> =>
    new Map(
        choices.toRecord().flatMap((name) => {
            const [, project, user = ""] = RECORD.exec(name) ?? [];
            return project === undefined ? [] : [[project, user] as const];
        }),
    );

/**
 * Gives each project a user that it then keeps. That of a removed project still owns its sandboxes, so it is the last to be taken again.
 * @param choices its users are replaced by the chosen ones
 */
export function chooseUsers(projects: readonly string[], choices: Choices): Record<string, string> {
    const recorded = readRecordedUsers(choices);
    const owners = new Map(Array.from(recorded, ([project, user]) => [user, project]));
    const chosen = new Map([...recorded].filter(([project]) => projects.includes(project)));
    const users = listUsers(Math.max(projects.length, ...Array.from(chosen.values(), numberOf)));
    for (const project of projects.filter((one) => !chosen.has(one))) {
        // A site without its state mostly gets the same users.
        const start = createHash("sha256").update(project).digest().readUInt32BE() % users.length;
        const candidates = [...users.slice(start), ...users.slice(0, start)];
        const user =
            candidates.find((one) => !owners.has(one)) ?? candidates.find((one) => !chosen.has(owners.get(one) ?? ""));
        if (user === undefined) throw new Error(`no user is left for ${project}`);
        choices.set(`user of ${owners.get(user)}=${user}`, false);
        choices.set(`user of ${project}=${user}`, true);
        owners.set(user, project);
        chosen.set(project, user);
    }
    return Object.fromEntries(chosen);
}

export const describeOwnWorkers = ({ chosenUsers }: SiteConfig, project: string): OwnWorkers => ({
    user: chosenUsers?.[project] ?? "",
    passwordFile: `${frameworkPaths(hostProgram.name).etc}/${project}.password`,
    passwordFileOnAgents: `${PASSWORD_DIR}/${project}.password`,
    hostCache: `${CACHES}/${project}`,
});

type AgentParts = Pick<HostSpec, "users" | "directories" | "files">;

function planAgentParts(site: SiteConfig): AgentParts {
    const users: { name: string }[] = [];
    const directories: Record<string, ManagedDirectory> = {};
    const files: Record<string, ManagedFile> = {};
    for (const { project, passwordSecret } of listNeeds(site, "managers")) {
        if (passwordSecret === undefined) continue;
        const { user, passwordFileOnAgents, hostCache } = describeOwnWorkers(site, project);
        users.push({ name: user });
        directories[PASSWORD_DIR] = directories[CACHES] = managedDirectory();
        directories[hostCache] = managedDirectory(user, "0700");
        files[passwordFileOnAgents] = managedFile(secretMark(passwordSecret), "0600", user);
        files["/etc/tmpfiles.d/mesos-workers.d.conf"] = managedFile(`e ${CACHES}/* - - - 1d\n`);
    }
    return { users, directories, files };
}

/** All agents share them. */
const agentParts = new WeakMap<SiteConfig, AgentParts>();

/** Adds their users, passwords and caches on an agent that may run workers. None of these restarts the agent. */
export function withOwnWorkers(site: SiteConfig, pool: string, spec: HostSpec): HostSpec {
    const { workQueue: config } = site.workloads;
    if (config === undefined || config.pools?.includes(pool) === false) return spec;
    const parts = agentParts.get(site) ?? planAgentParts(site);
    agentParts.set(site, parts);
    return {
        ...spec,
        users: [...spec.users, ...parts.users.filter(({ name }) => spec.users.every((user) => user.name !== name))],
        directories: { ...spec.directories, ...parts.directories },
        files: { ...spec.files, ...parts.files },
    };
}
