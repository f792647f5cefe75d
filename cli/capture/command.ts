/** `pulumi-mesos capture`: declares what runs on Marathon and Metronome. */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { stringify } from "yaml";
import { REFERENCE } from "../../clients/definitions/references";
import type { MarathonClient } from "../../clients/marathon/client";
import { factsFromInfo } from "../../clients/marathon/definitions";
import { UsageError, UserError } from "../../common/errors";
import { asObject, asString, type JsonObject, objectsIn } from "../../common/json";
import { suggestName } from "../../common/nearest";
import { formatCount } from "../../common/wording";
import { connectServers, type OpenSite, openSite } from "../../operations/observe/connect";
import type { SiteServers } from "../../operations/observe/servers";
import { loadStack } from "../../site/load";
import { listDeclaredIds } from "../../stack/declaredWork";
import { PulumiStack } from "../../stack/pulumiStack";
import { extractPasswords } from "./passwords";
import { type Tidied, tidyItem, tidyJob } from "./tidy";
import type { CaptureOptions } from "./verb";

interface Running {
    readonly kind: "app" | "pod" | "job";
    readonly id: string;
    readonly tidy: () => Tidied;
}

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const warn = (line: string): void => void process.stderr.write(`warning: ${line}\n`);
/** The field of the stack file that lists the folders. */
const fieldOf = ({ kind }: Running): "apps" | "jobs" => (kind === "job" ? "jobs" : "apps");

export const formatDefinition = (definition: JsonObject): string =>
    stringify(definition, { lineWidth: 0, compat: "yaml-1.1", aliasDuplicateObjects: false });

async function listItems(marathon: MarathonClient): Promise<Running[]> {
    const [info, apps, pods] = await Promise.all(
        ["info", "apps", "pods"].map((path) => marathon.readPath(`/v2/${path}`)),
    );
    const facts = factsFromInfo(info);
    const describe = (kind: "app" | "pod", list: unknown): Running[] =>
        objectsIn(list).map((live) => ({ kind, id: asString(live["id"]), tidy: () => tidyItem(kind, live, facts) }));
    return [...describe("app", asObject(apps)["apps"]), ...describe("pod", pods)];
}

/** @throws {UsageError} when nothing has one of the ids */
async function listRunning({ marathon, metronome }: SiteServers, ids: readonly string[]): Promise<Running[]> {
    const [items = [], jobs = []] = await Promise.all([
        marathon && listItems(marathon),
        metronome?.listJobsWithSchedules(),
    ]);
    const all = [
        ...items,
        ...jobs.map((live): Running => ({ kind: "job", id: asString(live["id"]), tidy: () => tidyJob(live) })),
    ];
    const isIn = ({ id }: Running, wanted: string): boolean => `${id}/`.startsWith(wanted.replace(/\/*$/, "/"));
    const unknown = ids.find((id) => !all.some((one) => isIn(one, id)));
    if (unknown !== undefined) {
        const advice =
            suggestName(
                unknown,
                all.map(({ id }) => id),
            ) ?? "--dry-run without an id lists what is not declared";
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

/** Secrets come before their file, so an interrupted run leaves a valid stack. @returns how many files were written */
async function writeFiles(all: readonly Running[], { location, site }: OpenSite, isDryRun: boolean): Promise<number> {
    const stack = new PulumiStack(location.folder, location.stack);
    const values = existsSync(location.file) ? loadStack(location.file).values : undefined;
    const added = new Set<string>();
    const isTaken = (name: string): boolean => added.has(name) || values?.hasSecret(name) === true;
    let written = 0;
    for (const running of all) {
        const { kind, id } = running;
        const path = join(site[fieldOf(running)][0] ?? fieldOf(running), `${id}.yaml`);
        const file = resolve(location.folder, path);
        const tidied = running.tidy();
        const obstacle = findObstacle(id, tidied.definition, file);
        if (obstacle !== undefined) {
            warn(`${kind} ${id} is skipped: ${obstacle}`);
            continue;
        }
        const { definition, secrets } = extractPasswords(tidied.definition, `${kind}-${id}`, isTaken);
        if (!isDryRun) {
            if (added.size === 0 && secrets.size > 0) await stack.selectOrCreate();
            // The engine drops one newline at the end.
            for (const [name, value] of secrets) await stack.setSecret(name, `${value}\n`);
            mkdirSync(dirname(file), { recursive: true });
            writeFileSync(file, formatDefinition(definition), { flag: "wx" });
        }
        for (const name of secrets.keys()) added.add(name);
        written++;
        print(secrets.size === 0 ? path : `${path} (secrets: ${[...secrets.keys()].join(", ")})`);
        if (tidied.unknown.length > 0)
            warn(`${kind} ${id} has unknown fields, which its next change removes: ${tidied.unknown.join(", ")}`);
    }
    return written;
}

/** @returns the exit status */
export async function captureWork(ids: readonly string[], options: CaptureOptions): Promise<number> {
    const open = await openSite(options);
    const { site, location } = open;
    if (site.marathon === undefined && site.metronome === undefined)
        throw new UserError(
            `${location.file} names neither Marathon nor Metronome\n  fix: add marathon: {existing: {urls: [URL]}}`,
        );
    const servers = await connectServers(open);
    const { work } = servers.access;
    if (work === undefined)
        throw new UserError("the stack's apps or jobs have errors\n  fix: pulumi-mesos check lists them");
    const declared = new Set(Object.values(listDeclaredIds(work)).flat());
    const running = await listRunning(servers, ids);
    const undeclared = running.filter(({ id }) => !declared.has(id));
    const written = await writeFiles(undeclared, open, options.dryRun === true);
    print(
        `${options.dryRun ? "would write" : "wrote"} ${formatCount(written, "file")}; ${running.length - undeclared.length} declared already`,
    );
    for (const field of new Set(undeclared.map(fieldOf)))
        if (site[field].length === 0) print(`add \`${field}: [${field}]\` to the site`);
    if (written > 0 && !options.dryRun) print("look for other passwords before you commit them; then run check and up");
    return written < undeclared.length ? 1 : 0;
}
