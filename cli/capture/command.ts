/** `pulumi-mesos capture`: declares what runs on Marathon and Metronome. */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { stringify } from "yaml";
import * as z from "zod";
import { REFERENCE } from "../../definitions/references";
import type { MarathonClient } from "../../clients/marathon/client";
import { factsFromInfo } from "../../definitions/marathon";
import { dependenciesOf } from "../../definitions/marathon/paths";
import { dependenciesOf as listJobDependencies } from "../../definitions/metronome/dependents";
import { findPulumiProject } from "../../clients/pulumiProject";
import { firstLine, UsageError, UserError } from "../../common/errors";
import type { JsonObject } from "../../common/json";
import { suggestName } from "../../common/nearest";
import { formatCount } from "../../common/wording";
import { warn } from "../../common/warn";
import { connectServers, type OpenSite, openSite } from "../../operations/observe/connect";
import type { SiteServers } from "../../operations/observe/servers";
import { formatIssues, planSiteWork, type WorkPlan } from "../../site";
import { keepImageUser } from "../../site/plan/dockerUsers";
import { listConfigKeys } from "../../site/load";
import { listDeclaredIds, listProgramIds } from "../../stack/declaredWork";
import { loadProgramStack, loadSite, type StackLocation } from "../../stack/location";
import { PulumiStack } from "../../stack/pulumiStack";
import { Passwords } from "./passwords";
import { type Tidied, tidyItem, tidyJob } from "./tidy";
import type { CaptureOptions } from "./verb";

interface Running {
    readonly kind: "app" | "pod" | "job";
    readonly id: string;
    readonly live: JsonObject;
    readonly tidy: () => Tidied;
}

const print = (line: string): void => void process.stdout.write(`${line}\n`);
/** The field of the stack file that lists the folders. */
const fieldOf = ({ kind }: Running): "apps" | "jobs" => (kind === "job" ? "jobs" : "apps");

export const formatDefinition = (definition: JsonObject): string =>
    stringify(definition, { lineWidth: 0, compat: "yaml-1.1", aliasDuplicateObjects: false });

async function listItems(marathon: MarathonClient): Promise<Running[]> {
    const facts = factsFromInfo(await marathon.readPath("/v2/info"));
    const list = async (kind: "app" | "pod"): Promise<Running[]> =>
        (await marathon.listDefinitions(kind)).map((live) => ({
            kind,
            id: live.id,
            live,
            tidy: () => tidyItem(kind, live, facts),
        }));
    return (await Promise.all([list("app"), list("pod")])).flat();
}

async function listRunning({ marathon, metronome }: SiteServers): Promise<Running[]> {
    const [items = [], jobs = []] = await Promise.all([
        marathon && listItems(marathon),
        metronome?.listJobsWithSchedules(),
    ]);
    return [...items, ...jobs.map((live): Running => ({ kind: "job", id: live.id, live, tidy: () => tidyJob(live) }))];
}

const isIn = ({ id }: Running, wanted: string): boolean => `${id}/`.startsWith(wanted.replace(/\/*$/, "/"));

/** Adds what they depend on, directly or not: a stack with an undeclared dependency is invalid. */
function addDependencies(
    chosen: readonly Running[],
    all: readonly Running[],
    declared: ReadonlySet<string>,
): Running[] {
    const found = new Set(chosen);
    for (const { kind, id, live } of found)
        for (const dependency of kind === "job" ? listJobDependencies(live) : dependenciesOf(live, id)) {
            const members = all.filter((one) => isIn(one, dependency));
            if (members.some((one) => declared.has(one.id) || found.has(one))) continue;
            if (members.length > 0) print(`${id} depends on ${dependency}, so that is captured too`);
            for (const member of members) found.add(member);
        }
    return [...found];
}

/** @throws {UsageError} when nothing has one of the ids */
function selectRunning(all: readonly Running[], ids: readonly string[]): readonly Running[] {
    const unknown = ids.find((id) => !all.some((one) => isIn(one, id)));
    if (unknown !== undefined) {
        const advice =
            suggestName(
                unknown,
                all.map(({ id }) => id),
            ) ?? "--dry-run without an id lists the undeclared ones";
        throw new UsageError(`no app, pod, group or job has the id "${unknown}"; ${advice}`);
    }
    return ids.length === 0 ? all : all.filter((one) => ids.some((id) => isIn(one, id)));
}

function findObstacle(id: string, definition: JsonObject, file: string): string | undefined {
    if (!/^\/?\w[\w.-]*(\/\w[\w.-]*)*$/.test(id)) return "its id cannot be the name of a file";
    if (existsSync(file)) return `${file} exists`;
    const reference = JSON.stringify(definition).match(REFERENCE)?.[0];
    return reference && `its text ${reference} would be read as a reference`;
}

/** The exact values, with one run of the engine for all of them. */
async function readStoredSecrets(
    { folder, stack }: StackLocation,
    names: readonly string[],
): Promise<Map<string, string>> {
    const stored = new Map<string, string>();
    if (names.length === 0) return stored;
    const { code, stdout, stderr } = await new PulumiStack(folder, stack).tryCommand([
        "config",
        "--show-secrets",
        "--json",
    ]);
    if (code !== 0) {
        warn(`the stack's secrets cannot be read, so their values may remain in the files: ${firstLine(stderr)}`);
        return stored;
    }
    const config = z
        .record(z.string(), z.object({ value: z.string().optional() }))
        .parse(JSON.parse(stdout.toString()));
    const project = findPulumiProject(folder)?.name ?? "";
    for (const name of names) {
        const key = listConfigKeys(name, project).find((one) => one in config);
        const value = config[key ?? ""]?.value;
        if (value !== undefined) stored.set(name, value);
    }
    return stored;
}

/** Those of everything that runs, and the secrets that declared apps and jobs use. */
async function collectPasswords(all: readonly Running[], location: OpenSite, work: WorkPlan): Promise<Passwords> {
    const { values } = loadProgramStack(location);
    const stored = await readStoredSecrets(
        location,
        work.secrets.filter((name) => values.hasSecret(name)),
    );
    return new Passwords(
        all.map(({ live }) => live),
        (name) => values.hasSecret(name),
        stored,
    );
}

/** Secrets come before their file, so an interrupted run leaves a valid stack. @returns how many files were written */
async function writeFiles(
    all: readonly Running[],
    open: OpenSite,
    passwords: Passwords,
    isDryRun: boolean,
): Promise<number> {
    const { site, folder } = open;
    const stack = new PulumiStack(folder, open.stack);
    let hasSecrets = false;
    let written = 0;
    for (const running of all) {
        const { kind, id } = running;
        const path = join(site[fieldOf(running)][0] ?? fieldOf(running), `${id}.yaml`);
        const file = resolve(folder, path);
        const tidied = running.tidy();
        const obstacle = findObstacle(id, tidied.definition, file);
        if (obstacle !== undefined) {
            warn(`${kind} ${id} is skipped: ${obstacle}`);
            continue;
        }
        const { definition, secrets, isExposed } = passwords.extract(tidied.definition, `${kind}-${id}`);
        if (!isDryRun) {
            if (!hasSecrets && secrets.size > 0) await stack.selectOrCreate();
            // The engine drops one newline at the end.
            for (const [name, value] of secrets) await stack.setSecret(name, `${value}\n`);
            mkdirSync(dirname(file), { recursive: true });
            writeFileSync(file, formatDefinition(keepImageUser(site, definition)), { flag: "wx" });
        }
        hasSecrets ||= secrets.size > 0;
        written++;
        print(secrets.size === 0 ? path : `${path} (secrets: ${[...secrets.keys()].join(", ")})`);
        if (isExposed) warn(`${path} still shows a password, in a field that cannot be secret: change the password`);
        if (tidied.unknown.length > 0)
            warn(`${kind} ${id} has unknown fields, which its next change removes: ${tidied.unknown.join(", ")}`);
    }
    return written;
}

/** The servers accept more than `check` does, such as two apps with one service port. */
function warnOfErrors(open: OpenSite): void {
    const { folder, file, site, declared } = open;
    const foldersOf = (field: "apps" | "jobs"): string[] =>
        site[field].length === 0 && existsSync(join(folder, field)) ? [field] : site[field];
    const stack = loadSite(open);
    const result = planSiteWork({ ...site, apps: foldersOf("apps"), jobs: foldersOf("jobs") }, declared, folder, {
        ...stack.values,
        program: open.program,
    });
    const issues = [...("issues" in result ? result.issues : []), ...(stack.sizeError ? [stack.sizeError] : [])];
    if (issues.length === 0) return;
    process.stderr.write(`${formatIssues(stack.locate(issues, file))}\n`);
    warn(
        `check and up refuse the stack with ${formatCount(issues.length, "error")}\n  fix: correct the new files, or delete them: apps and jobs that were never declared keep running`,
    );
}

/** @returns the exit status */
export async function captureWork(ids: readonly string[], options: CaptureOptions): Promise<number> {
    const open = await openSite(options);
    const { site } = open;
    if (site.marathon === undefined && site.metronome === undefined)
        throw new UserError(
            `${open.file} names neither Marathon nor Metronome\n  fix: add marathon: {existing: {urls: [URL]}}`,
        );
    const servers = await connectServers(open);
    const { work } = servers.access;
    if (work === undefined)
        throw new UserError("the stack's apps or jobs have errors\n  fix: pulumi-mesos check lists them");
    const declared = new Set([...Object.values(listDeclaredIds(work)).flat(), ...listProgramIds(open)]);
    const all = await listRunning(servers);
    const running = selectRunning(all, ids);
    const chosen = running.filter(({ id }) => !declared.has(id));
    const undeclared = addDependencies(chosen, all, declared);
    const written =
        undeclared.length === 0
            ? 0
            : await writeFiles(undeclared, open, await collectPasswords(all, open, work), options.dryRun === true);
    print(
        `${options.dryRun ? "would write" : "wrote"} ${formatCount(written, "file")}; ${running.length - chosen.length} declared already`,
    );
    for (const field of new Set(undeclared.map(fieldOf)))
        if (site[field].length === 0) print(`add \`${field}: [${field}]\` to the site`);
    if (written > 0 && !options.dryRun) {
        print("look for other passwords before you commit the files; then run check and up");
        warnOfErrors(open);
    }
    return written < undeclared.length ? 1 : 0;
}
