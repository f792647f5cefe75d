/** `init --apps-of`: a stack for a team's apps on the Marathon of a site. */
import { stringify } from "yaml";
import { hasBastion } from "../../clients/ssh/connection";
import { UsageError } from "../../common/errors";
import { suggestName } from "../../common/nearest";
import { openSite } from "../../operations/observe/connect";
import { planBalancerAccess } from "../../site/plan/balancerAccess";
import { principalSecret } from "../../site/plan/principals";
import { routeToScheduler } from "../../site/plan/routes";
import { schedulerServer } from "../../site/plan/schedulers";
import { valuesIn } from "../../site/plan/secrets";
import type { SitePlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import { hasPlaceholder } from "../../site/unknownValues";
import { findOwnProgram } from "../../stack/program/inspect";
import { readStackSecrets } from "../../stack/stackSecrets";
import { stackHeader } from "./files";

const MARATHON_PASSWORD = "marathon-password";

export interface AppStack {
    readonly text: string;
    /** Of the definitions. */
    readonly folder: string;
    readonly advice: string;
}

interface Source {
    readonly stack: string;
    readonly site: SiteConfig;
    readonly plan: SitePlan;
}

/** @returns undefined if the site has no reader for the team */
function chooseReader(
    name: string,
    given: string | undefined,
    { stack, site: { readers } }: Source,
): string | undefined {
    if (given === undefined) return name in readers ? name : undefined;
    if (given in readers) return given;
    const fix = suggestName(given, Object.keys(readers)) ?? `declare it under \`readers\` in Pulumi.${stack}.yaml`;
    throw new UsageError(`--reader is "${given}", but the site has no such reader\n  fix: ${fix}`);
}

function declareStack(name: string, folder: string, reader: string | undefined, { site, plan }: Source): object {
    const { urls, ca, user, passwordSecret } = schedulerServer("marathon", site, plan);
    const { endpoints, tls } = plan.masters;
    const principal = site.marathon?.principal ?? "";
    const rights = site.frameworks[principal];
    return {
        cluster: name,
        distribution: { kind: "installed" },
        zookeeper: { existing: { servers: plan.zookeeper.connect.split(",") } },
        masters: {
            port: endpoints[0]?.port,
            existing: {
                addresses: Object.fromEntries(endpoints.map((one) => [one.name, one.address])),
                reader,
                ca: tls?.ca,
            },
        },
        // An app with another role would stop Marathon for everybody, so the stack checks that.
        frameworks: rights && { [principal]: { roles: rights.roles, users: rights.users } },
        marathon: {
            existing: {
                urls,
                ca,
                user,
                passwordSecret: passwordSecret && MARATHON_PASSWORD,
                loadBalancers: planBalancerAccess(site, plan)?.urls,
            },
        },
        apps: [folder],
    };
}

const adviseOwnProject = (name: string, stack: string): string =>
    `\nEvery stack of this project runs its program, so ${name} needs its own project. Move Pulumi.${name}.yaml and ${name}-apps\n` +
    `to a new folder, install the package there, and run "pulumi-mesos init" and every command with -s ${name} in it.\n` +
    `For the passwords, export the site's \`workloads\` and \`frameworks\` from the program (docs/teams.md), and run up -s ${stack}.\n`;

function advise(name: string, reader: string | undefined, source: Source): string {
    const { stack, site, plan } = source;
    const setSecret = (secret: string, output: string, field: string): string =>
        `  npx pulumi-mesos config set -s ${name} --secret ${secret}\n` +
        `    # ${field} in: npx pulumi-mesos stack output -s ${stack} --show-secrets ${output}\n`;
    const hasPassword = schedulerServer("marathon", site, plan).passwordSecret !== undefined;
    const secrets = [
        hasPassword ? setSecret(MARATHON_PASSWORD, "workloads", "marathon.password") : "",
        reader === undefined ? "" : setSecret(principalSecret(reader), "frameworks", `${reader}.secret`),
    ].join("");
    const users = site.frameworks[site.marathon?.principal ?? ""]?.users ?? ["nobody"];
    const seesOutput = (site.readers[reader ?? ""]?.sandboxes ?? []).length > 0;
    const logs =
        `\nFor \`logs\`, the team needs a reader that may open sandboxes. Add it to Pulumi.${stack}.yaml, and run up there:\n` +
        `  readers: {${reader ?? name}: {sandboxes: [${users.join(", ")}]}}\n` +
        (reader === undefined ? `Then write \`reader: ${name}\` under masters.existing in Pulumi.${name}.yaml.\n` : "");
    return [
        seesOutput || site.authentication.http === false ? "" : logs,
        site.firewall.clients.length === 0
            ? `\nThe site admits no client yet: add the team's network to firewall.clients in Pulumi.${stack}.yaml, and run up there.\n`
            : "",
        hasBastion(routeToScheduler(source, "marathon"))
            ? "\nThe site is behind a bastion: add `ssh.proxyJump` for it (docs/bastions.md).\n"
            : "",
        `\nThe site's passphrase opens all of its secrets, so give this stack its own: set PULUMI_CONFIG_PASSPHRASE\nto a new one for every command with -s ${name}. The first one creates the stack with it.\n`,
        `\nNext:\n${secrets}  # put the definitions into ${name}-apps\n  npx pulumi-mesos up -s ${name}\n`,
    ].join("");
}

/** @throws {UsageError} if the site has no Marathon, or has to be deployed first */
export async function proposeAppStack(
    name: string,
    stack: string,
    cwd: string,
    givenReader?: string,
): Promise<AppStack> {
    const open = await openSite({ stack, cwd });
    const { site } = open;
    if (site.marathon === undefined) throw new UsageError(`--apps-of is "${stack}", but that site has no Marathon`);
    const { plan } = open.plan.certificates === undefined ? open : await readStackSecrets(open.plan, open.state);
    const source = { stack, site, plan };
    const reader = chooseReader(name, givenReader, source);
    const folder = `${name}-apps`;
    const text = stringify(
        { config: { "pulumi-mesos:site": declareStack(name, folder, reader, source) } },
        { lineWidth: 0, aliasDuplicateObjects: false },
    );
    if (hasPlaceholder(text) || valuesIn(text).length > 0)
        throw new UsageError(
            `the addresses or certificates of ${stack} are not known yet\n  fix: run pulumi-mesos up -s ${stack} first, with access to its state`,
        );
    const move = findOwnProgram(open.folder) === undefined ? "" : adviseOwnProject(name, stack);
    return { text: `${stackHeader}${text}`, folder, advice: move + advise(name, reader, source) };
}
