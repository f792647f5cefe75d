/** `backup.programs`: stores the programs that the hosts run, unless an earlier backup has done so. */
import { randomInt } from "node:crypto";
import { readFile } from "node:fs/promises";
import { resolveLocalPath } from "../../clients/localPath";
import type { BackupStore } from "../../clients/backups/backupStore";
import { firstLine } from "../../common/errors";
import { groupBy } from "../../common/groupBy";
import { type KeptProgram, sha256 } from "../rescue/manifest";
import { requireBackup, type RescueContext } from "../rescue/site";
import { callHost, type ProgramOnHost, surveyPrograms } from "../rescue/programs/hosts";
import { describeProgram, programFolder, readProgramIndex, writeProgram } from "../rescue/programs/store";

type Release = Omit<KeptProgram, "sha256" | "folder" | "hosts">;

export interface KeptPrograms {
    readonly programs: KeptProgram[];
    /** About programs that a restore would lack. They must not prevent the backup of the data. */
    readonly problems: string[];
}

const releaseOn = ({ planned, state }: ProgramOnHost): Release => ({
    name: planned.name,
    artifact: planned.artifact?.sha256,
    package: state?.package,
    version: state?.version,
    system: state?.system ?? "",
});

const keyOf = (release: Release): string =>
    JSON.stringify([release.name, release.artifact, release.package, release.version, release.system]);

async function copyProgram({ site }: RescueContext, source: ProgramOnHost): Promise<Buffer> {
    const { artifact } = source.planned;
    if (artifact?.kind === "package" && !artifact.source.includes("://")) {
        const file = await readFile(resolveLocalPath(artifact.source, site.folder)).catch(() => undefined);
        if (file !== undefined && sha256(file) === artifact.sha256) return file;
    }
    return callHost(source, "send", source.planned);
}

/** @returns finds the first of the programs that a host has had under a name */
function indexByHost(programs: readonly KeptProgram[]): (one: ProgramOnHost) => KeptProgram | undefined {
    const index = new Map<string, KeptProgram>();
    for (const program of [...programs].reverse())
        for (const host of program.hosts) index.set(`${program.name} ${host}`, program);
    return ({ planned, host }) => index.get(`${planned.name} ${host}`);
}

const SAMPLED_AGENTS = 50;

/**
 * Agents of one pool that had the same release at the last backup are represented by a random sample. The others are asked only if one
 * of the sample has changed, or none answers; otherwise they have no state, and so keep their earlier copy.
 */
export async function surveyChanges(context: RescueContext, stored: readonly KeptProgram[]): Promise<ProgramOnHost[]> {
    const findStored = indexByHost(stored);
    const { masters, schedulers, pools } = context.site.plan;
    const poolOf = new Map(pools.flatMap(({ name, agents }) => agents.map(({ host }) => [host, name] as const)));
    for (const { host } of [masters, ...schedulers].flatMap(({ members }) => members)) poolOf.delete(host);
    const groupOf = (one: ProgramOnHost): string | undefined => {
        const [pool, last] = [poolOf.get(one.host), findStored(one)];
        return pool === undefined || last === undefined ? undefined : JSON.stringify([pool, one.planned, keyOf(last)]);
    };
    const skipped = new Set<string>();
    for (const [key, group] of groupBy(await surveyPrograms(context, () => false), groupOf)) {
        if (key === undefined) continue;
        const step = Math.ceil(group.length / SAMPLED_AGENTS);
        const offset = randomInt(step);
        for (const [index, { host }] of group.entries()) if (index % step !== offset) skipped.add(host);
    }
    const sampled = await surveyPrograms(context, (host) => !skipped.has(host));
    const isUnchanged = (one: ProgramOnHost): boolean => {
        const last = findStored(one);
        return one.state?.isInstalled === true && last !== undefined && keyOf(last) === keyOf(releaseOn(one));
    };
    const changed = [...groupBy(sampled, groupOf).values()].filter((group) => {
        const answers = group.filter(({ state }) => state !== undefined);
        return answers.length === 0 || !answers.every(isUnchanged);
    });
    const remaining = new Set(changed.flat().flatMap(({ host }) => (skipped.has(host) ? host : [])));
    const others = await surveyPrograms(context, (host) => remaining.has(host));
    return sampled.map((one, index) => ({ ...one, state: one.state ?? others[index]?.state }));
}

/** A host that is down or empty now is the one that will need a restore: its earlier programs must not expire. */
function carryOver(
    all: readonly ProgramOnHost[],
    kept: readonly KeptProgram[],
    earlier: readonly KeptProgram[],
): KeptProgram[] {
    const [findKept, findEarlier] = [indexByHost(kept), indexByHost(earlier)];
    const carried = all.flatMap((one) => {
        const last = findKept(one) === undefined ? findEarlier(one) : undefined;
        return last === undefined ? [] : [{ ...last, hosts: [one.host] }];
    });
    const groups = groupBy([...kept, ...carried], (program) => keyOf(program) + program.folder);
    return [...groups.values()].map((same) => ({ ...same[0], hosts: same.flatMap(({ hosts }) => hosts) }));
}

/** @param isDryRun only reports what would be copied */
export async function keepPrograms(
    context: RescueContext,
    store: BackupStore,
    isDryRun = false,
): Promise<KeptPrograms> {
    const { site, progress } = context;
    const { recipients } = requireBackup(site);
    const folderOf = (digest: string): string => programFolder(site.plan.cluster, recipients, digest);
    const backups = [...(await readProgramIndex(store, site.plan.cluster)).backups.values()];
    const earlier = backups.flat();
    const reusable = earlier.filter((program) => program.folder === folderOf(program.sha256));
    const all = await surveyChanges(
        context,
        (backups[0] ?? []).filter((program) => reusable.includes(program)),
    );
    const installed = all.filter(({ state }) => state?.isInstalled === true);
    const kept: KeptProgram[] = [];
    const problems: string[] = [];
    for (const [key, sources] of groupBy(installed, (one) => keyOf(releaseOn(one)))) {
        const [source] = sources;
        const release = { ...releaseOn(source), hosts: sources.map(({ host }) => host) };
        const title = describeProgram(release);
        const known = reusable.find((program) => keyOf(program) === key);
        if (known !== undefined) kept.push({ ...known, ...release });
        if (known !== undefined || isDryRun) {
            progress.log(`${title}: ${known === undefined ? `would copy from ${source.host}` : "already stored"}`);
            continue;
        }
        try {
            const file = await copyProgram(context, source);
            const digest = sha256(file);
            await writeProgram(store, folderOf(digest), recipients, file);
            kept.push({ ...release, sha256: digest, folder: folderOf(digest) });
            progress.log(`${title}: copied, ${Math.ceil(file.length / 2 ** 20)} MiB`);
        } catch (error) {
            problems.push(`${title}: ${firstLine(error)}`);
        }
    }
    const programs = carryOver(all, kept, earlier);
    for (const same of groupBy(all, ({ planned }) => JSON.stringify(planned)).values()) {
        const [{ planned, host }] = same;
        if (same.some((one) => installed.includes(one))) continue;
        const text = `${planned.name}, as declared for ${host}, is not installed on any reachable host`;
        if (programs.some(({ name, hosts }) => name === planned.name && hosts.includes(host)))
            progress.log(`warning: ${text}; the earlier copy is kept`);
        else problems.push(`${text}: run up, then back up again`);
    }
    return { programs, problems };
}

export async function removeUnusedPrograms({ site, progress }: RescueContext, store: BackupStore): Promise<void> {
    const { unused, errors } = await readProgramIndex(store, site.plan.cluster);
    for (const error of errors) progress.log(`warning: no program is removed while a backup is unreadable: ${error}`);
    for (const folder of unused) {
        await store.removeFolder(folder);
        progress.log(`removed ${folder}: no backup needs it`);
    }
}
