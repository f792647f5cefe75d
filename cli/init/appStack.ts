/** `init --apps-of`: a stack for a team's apps on the Marathon of a site. */
import { join, relative } from "node:path";
import { stringify } from "yaml";
import { hasBastion } from "../../clients/ssh/connection";
import { UsageError } from "../../common/errors";
import { suggestName } from "../../common/nearest";
import { quoteForShell } from "../../common/formats/shell";
import { PROJECT_DIR } from "../../common/project";
import { type OpenSite, openSite } from "../../operations/observe/connect";
import { planBalancerAccess } from "../../site/services/discovery/balancerAccess";
import { principalSecret } from "../../site/plan/principals";
import { routeToScheduler } from "../../site/plan/routes";
import { schedulerServer } from "../../site/plan/schedulers";
import { valuesIn } from "../../site/plan/secrets";
import { hasPlaceholder } from "../../site/unknownValues";
import type { ValidSite } from "../../stack/location";
import { findOwnProgram } from "../../stack/program/inspect";
import { readStackSecrets } from "../../stack/stackSecrets";
import { stackHeader } from "./files";
import { findPackageSource } from "./source";

const MARATHON_PASSWORD = "marathon-password";

export interface AppStack {
    readonly text: string;
    /** Of the definitions. */
    readonly folder: string;
    readonly advice: string;
}

/** Where the site is declared, for messages. */
const nameSource = ({ stack, recorded }: ValidSite): string =>
    recorded === undefined ? `Pulumi.${stack}.yaml` : "the program";

/** @returns undefined if the site has no reader for the team */
function chooseReader(name: string, given: string | undefined, source: ValidSite): string | undefined {
    const { readers } = source.site;
    if (given === undefined) return name in readers ? name : undefined;
    if (given in readers) return given;
    const fix = suggestName(given, Object.keys(readers)) ?? `declare it under \`readers\` in ${nameSource(source)}`;
    throw new UsageError(`--reader is "${given}", but the site has no such reader\n  fix: ${fix}`);
}

function declareStack(name: string, folder: string, reader: string | undefined, { site, plan }: ValidSite): object {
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

function explainOwnProject(name: string, { stack, resources, recorded }: OpenSite): string {
    const { outputs = {} } =
        (recorded?.resources ?? resources).find(({ type }) => type === "pulumi:pulumi:Stack") ?? {};
    const exports =
        "workloads" in outputs && "frameworks" in outputs
            ? ""
            : `The passwords are among the site's outputs. Add this line to the program, and run up -s ${stack}:\n` +
              "  export const { cluster, endpoints, operator, authorities, frameworks, workloads } = site.outputs;\n";
    return `\nEvery stack of this project runs the same program, so ${name} needs its own project.\n${exports}`;
}

/** A folder inside the site's project would belong to that. */
function listMoveSteps(name: string, siteFolder: string): string {
    const path = `${siteFolder}-${name}`;
    const folder = quoteForShell(relative(".", path));
    const files = [`Pulumi.${name}.yaml`, `${name}-apps`].map((file) =>
        quoteForShell(relative(".", join(siteFolder, file))),
    );
    return [
        `mkdir ${folder}`,
        `npx pulumi-mesos init -C ${folder}`,
        `mv ${files.join(" ")} ${folder}`,
        `cd ${folder}`,
        `npm install --prefix . ${quoteForShell(`pulumi-mesos@${findPackageSource(PROJECT_DIR, path)}`)}`,
    ]
        .map((step) => `  ${step}\n`)
        .join("");
}

function advise(name: string, reader: string | undefined, source: OpenSite): string {
    const { stack, site, plan } = source;
    const isMoved = findOwnProgram(source.folder) !== undefined;
    const siteOptions = `-s ${stack}${isMoved ? ` -C ${quoteForShell(source.folder)}` : ""}`;
    const setSecret = (secret: string, output: string, field: string): string =>
        `  npx pulumi-mesos config set -s ${name} --secret ${secret}\n` +
        `    # ${field} in: npx pulumi-mesos stack output ${siteOptions} --show-secrets ${output}\n`;
    const hasPassword = schedulerServer("marathon", site, plan).passwordSecret !== undefined;
    const secrets = [
        hasPassword ? setSecret(MARATHON_PASSWORD, "workloads", "marathon.password") : "",
        reader === undefined ? "" : setSecret(principalSecret(reader), "frameworks", `${reader}.secret`),
    ].join("");
    const users = site.frameworks[site.marathon?.principal ?? ""]?.users ?? ["nobody"];
    const seesOutput = (site.readers[reader ?? ""]?.sandboxes ?? []).length > 0;
    const logs =
        `\nFor \`logs\`, the team needs a reader that may open sandboxes. Add it to ${nameSource(source)}, and run up there:\n` +
        `  readers: {${reader ?? name}: {sandboxes: [${users.join(", ")}]}}\n` +
        (reader === undefined ? `Then write \`reader: ${name}\` under masters.existing in Pulumi.${name}.yaml.\n` : "");
    return [
        isMoved ? explainOwnProject(name, source) : "",
        seesOutput || site.authentication.http === false ? "" : logs,
        site.firewall.clients.length === 0
            ? `\nThe site admits no client yet: add the team's network to firewall.clients in ${nameSource(source)}, and run up there.\n`
            : "",
        hasBastion(routeToScheduler(source, "marathon"))
            ? "\nThe site is behind a bastion: add `ssh.proxyJump` for it (docs/bastions.md).\n"
            : "",
        `\nThe site's passphrase decrypts all of the site's secrets, so choose a different one for this stack.\nSet PULUMI_CONFIG_PASSPHRASE to it whenever you use -s ${name}. The first such command creates the stack.\n`,
        `\nNext:\n${isMoved ? listMoveSteps(name, source.folder) : ""}${secrets}  # put the definitions into ${name}-apps\n  npx pulumi-mesos up -s ${name}\n`,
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
    const source = { ...open, plan };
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
    return { text: `${stackHeader}${text}`, folder, advice: advise(name, reader, source) };
}
