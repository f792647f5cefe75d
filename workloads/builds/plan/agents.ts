/** What release builds, checks of pull requests and their store need on hosts. */
import { managedDirectory, managedFile } from "../../../site/plan/files";
import { secretMark } from "../../../site/plan/secrets";
import type { HostSpec, SecretPlan } from "../../../site/plan/types";
import type { SiteConfig } from "../../../site/schema";
import { addEnvironment, addProgram } from "../../../site/workloads/hostProgram";
import { CHECK_LOGIN } from "../program/settings";
import hostProgram from "../program.json";
import {
    checkCopiesDir,
    checkPasswordFile,
    checkPasswordSecret,
    checkSecrets,
    givenSecretFile,
    hasChecks,
    listCheckPools,
    listGivenSecrets,
} from "./pullChecks";
import { checkUser, storeUserOf } from "./users";

const passwordSecret = "builds-password";
const etc = "/etc/mesos-builds";
/** The rsync user that may publish. */
export const builderLogin = { user: "builder", passwordFile: `${etc}/password` };
export const loginsFile = `${etc}/logins`;
export const releaseTokenSecret = "builds-release-token";
export const releaseTokenFile = `${etc}/release-token`;

export function buildSecrets(site: SiteConfig): SecretPlan[] {
    if (site.workloads.builds === undefined) return [];
    return [{ name: passwordSecret, length: 32 }, { name: releaseTokenSecret, length: 32 }, ...checkSecrets(site)];
}

// The group stays root: not every user has a group of the same name.
const directory = (owner: string, mode?: string): HostSpec["directories"][string] => ({
    ...managedDirectory("root", mode),
    owner,
});
const secretFile = (owner: string, content: string): HostSpec["files"][string] => ({ ...managedFile(content), owner });

/** Adds what builds need on an agent of their pool, and what the store needs on its host. */
export function withBuildFiles(site: SiteConfig, pool: string, spec: HostSpec): HostSpec {
    const { builds } = site.workloads;
    if (builds === undefined) return spec;
    const { user, store, mirror, builders } = builds;
    const isBuilder = Object.values(builders).some((builder) => builder.pool === pool);
    const isStore = spec.host === store.host;
    if (!isBuilder && !isStore) return spec;
    const directories: Record<string, HostSpec["directories"][string]> = {
        ...spec.directories,
        [etc]: managedDirectory(),
    };
    const files = { ...spec.files };
    const freeMiB = { ...spec.preflight.freeMiB };
    if (isBuilder) {
        // Sources may be private.
        directories[mirror.dir] = directory(user, "0700");
        files[builderLogin.passwordFile] = secretFile(user, secretMark(passwordSecret));
    }
    if (listCheckPools(builds).includes(pool)) {
        directories[checkCopiesDir(builds)] = directory(checkUser, "0700");
        files[checkPasswordFile] = secretFile(checkUser, secretMark(checkPasswordSecret));
    }
    if (isStore) {
        const owner = storeUserOf(builds);
        const checkLogin = hasChecks(builds) ? `${CHECK_LOGIN.user}:${secretMark(checkPasswordSecret)}\n` : "";
        directories[store.dir] = directory(owner);
        freeMiB[store.dir] = store.freeMiB;
        files[loginsFile] = secretFile(owner, `${builderLogin.user}:${secretMark(passwordSecret)}\n${checkLogin}`);
        files[releaseTokenFile] = secretFile(owner, secretMark(releaseTokenSecret));
        for (const name of listGivenSecrets(site)) files[givenSecretFile(name)] = secretFile(owner, secretMark(name));
    }
    const agent = addProgram({ ...spec, directories, files, preflight: { ...spec.preflight, freeMiB } }, hostProgram);
    return isBuilder ? addEnvironment(agent, hostProgram.environment, site) : agent;
}
