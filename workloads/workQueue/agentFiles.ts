/** What workers read on their agent. It gets there by SSH: Mesos and Docker would show a variable in the process list. */
import { authoritiesValue } from "../../site/plan/certificates";
import { managedDirectory, managedFile } from "../../site/plan/files";
import { schedulerUser } from "../../site/plan/schedulers";
import { secretMark, valueMark } from "../../site/plan/secrets";
import type { HostSpec } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import { listNeeds } from "../../site/workloads/workload";

type WorkQueueConfig = NonNullable<SiteConfig["workloads"]["workQueue"]>;

/** Shared by managers and workers. */
export const workQueuePasswordSecret = "workqueue-password";

export const PASSWORD_DIR = "/etc/mesos-workers";
/** Images mount the whole folder, because a mounted file would not follow a new authority. */
const AUTHORITIES_DIR = `${PASSWORD_DIR}/authorities`;

export const hasOnlyOwnAgents = ({ masters }: SiteConfig, { pools }: WorkQueueConfig): boolean =>
    masters.existing === undefined || pools !== undefined;

/** @returns undefined if workers need no password, or if the stack file must say where other stacks' agents have it */
export const passwordFileOnAgents = (site: SiteConfig, config: WorkQueueConfig): string | undefined =>
    config.passwordFileOnAgents ??
    (config.authentication && hasOnlyOwnAgents(site, config) ? `${PASSWORD_DIR}/password` : undefined);

/** @returns undefined if no campaign has HTTPS, or if agents may lack the file */
export function authoritiesFileOnAgents(site: SiteConfig, config: WorkQueueConfig): string | undefined {
    const hasHttps = site.pages?.tls !== undefined || listNeeds(site, "managers").some((one) => one.hasCredentials);
    return hasHttps && config.authentication && hasOnlyOwnAgents(site, config)
        ? `${AUTHORITIES_DIR}/site.pem`
        : undefined;
}

/** Adds the files on an agent that may run workers. None of them restarts the agent. */
export function withAgentFiles(site: SiteConfig, pool: string, spec: HostSpec): HostSpec {
    const { workQueue: config } = site.workloads;
    if (config?.authentication !== true || config.pools?.includes(pool) === false) return spec;
    const [password, authorities] = [passwordFileOnAgents(site, config), authoritiesFileOnAgents(site, config)];
    if (password === undefined) return spec;
    const owner = schedulerUser(site, config);
    const directories = { ...spec.directories, [PASSWORD_DIR]: managedDirectory() };
    // The group stays root: not every user has a group of the same name.
    const files = { ...spec.files, [password]: { ...managedFile(secretMark(workQueuePasswordSecret)), owner } };
    if (authorities !== undefined) {
        Object.assign(directories, { [AUTHORITIES_DIR]: managedDirectory() });
        files[authorities] = managedFile(valueMark(authoritiesValue));
    }
    const hasOwner = ["root", "nobody", ...spec.users.map(({ name }) => name)].includes(owner);
    return { ...spec, users: hasOwner ? spec.users : [...spec.users, { name: owner }], directories, files };
}
