/** What release builds, checks of pull requests and their store need on hosts. */
import { authoritiesValue } from "../../../site/plan/certificates";
import type { PlanContext } from "../../../site/plan/context";
import { jsonFile, managedDirectory, managedFile } from "../../../site/plan/files";
import { mesosClientTls } from "../../../site/plan/mesosTls";
import { principalSecret } from "../../../site/plan/principals";
import { secretMark, valueMark } from "../../../site/plan/secrets";
import type { HostSpec, SecretPlan } from "../../../site/plan/types";
import { zookeeperUrl } from "../../../site/plan/zookeeper";
import type { SiteConfig } from "../../../site/schema";
import { addEnvironment, addProgram } from "../../../site/workloads/hostProgram";
import type { LauncherText } from "../program/launcher/settings";
import { CHECK_LOGIN } from "../program/settings";
import hostProgram from "../program.json";
import type { BuildsConfig } from "../schema";
import { listChainParts, listProductions } from "./chains";
import { planJobs } from "./definitions";
import { listDeliveries, signingSecret, usesSigningSecret } from "./delivery";
import { FRAMEWORK_NAME, launchesBuilds, launcherPaths, launchTokenSecret, principalOf, roleOf } from "./launcher";
import {
    authoritiesFile,
    builderLogin,
    chainKeySecret,
    etc,
    keysDir,
    loginsFile,
    productionsFile,
    releaseTokenFile,
    zookeeperFile,
    zookeeperLogin,
} from "./logins";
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

export const passwordSecret = "builds-password";
export const releaseTokenSecret = "builds-release-token";

export function buildSecrets(site: SiteConfig): SecretPlan[] {
    if (site.workloads.builds === undefined) return [];
    const names = [
        passwordSecret,
        releaseTokenSecret,
        zookeeperLogin.secret,
        ...(listDeliveries(site).some(([, delivery]) => usesSigningSecret(delivery)) ? [signingSecret] : []),
        ...(launchesBuilds(site) ? [launchTokenSecret] : []),
    ];
    // Campaigns declare their own keys.
    const keys = listDeliveries(site).map(([name]) => chainKeySecret(`delivery-${name}`));
    return [...[...names, ...keys].map((name) => ({ name, length: 32 })), ...checkSecrets(site)];
}

// The group stays root: not every user has a group of the same name.
const directory = (owner: string, mode?: string): HostSpec["directories"][string] => ({
    ...managedDirectory("root", mode),
    owner,
});
const secretFile = (owner: string, content: string): HostSpec["files"][string] => ({ ...managedFile(content), owner });

/** @param address of the store */
function planLauncherFiles({ site, masters }: PlanContext, builds: BuildsConfig, address: string): HostSpec["files"] {
    const [owner, principal, tls] = [storeUserOf(builds), principalOf(builds), mesosClientTls(site)];
    const jobs = planJobs(builds, site, address).map(({ id, job }) => [id, job] as const);
    const settings: LauncherText = {
        name: FRAMEWORK_NAME,
        masters: masters.map((master) => `${master.address}:${master.port}`),
        tls: tls && { mode: tls.mode, authoritiesFile: launcherPaths.authorities },
        principal,
        secretFile: launcherPaths.secret,
        role: roleOf(site, builds),
        user: builds.user,
        address: `${address}:${builds.store.statusPort}`,
        jobs: Object.fromEntries(jobs),
    };
    return {
        [launcherPaths.settings]: jsonFile(settings),
        [launcherPaths.secret]: secretFile(owner, secretMark(principalSecret(principal))),
        [launcherPaths.token]: secretFile(owner, secretMark(launchTokenSecret)),
        ...(tls && { [launcherPaths.authorities]: managedFile(tls.ca) }),
    };
}

/** Adds what builds need on an agent of their pool, and what the store needs on its host. */
export function withBuildFiles(context: PlanContext, pool: string, spec: HostSpec): HostSpec {
    const { site } = context;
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
        if (site.pages?.tls !== undefined) files[authoritiesFile] = managedFile(valueMark(authoritiesValue));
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
        const login = `${zookeeperLogin.user}:${secretMark(zookeeperLogin.secret)}@`;
        files[zookeeperFile] = secretFile(owner, zookeeperUrl(context.servers, store.zkPath, login));
        const parts = listChainParts(site);
        if (parts.length > 0) {
            directories[keysDir] = managedDirectory();
            files[productionsFile] = jsonFile(listProductions(context));
        }
        for (const part of parts) files[`${keysDir}/${part}`] = secretFile(owner, secretMark(chainKeySecret(part)));
        for (const name of listGivenSecrets(site)) files[givenSecretFile(name)] = secretFile(owner, secretMark(name));
        if (launchesBuilds(site)) Object.assign(files, planLauncherFiles(context, builds, spec.connection.address));
    }
    const agent = addProgram({ ...spec, directories, files, preflight: { ...spec.preflight, freeMiB } }, hostProgram);
    return isBuilder ? addEnvironment(agent, hostProgram.environment, site) : agent;
}
