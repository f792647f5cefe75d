/** `backup.programs`: stores the programs that the hosts run, unless an earlier backup has done so. */
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import type { BackupStore } from "../../../clients/backups/backupStore";
import { firstLine } from "../../../common/errors";
import { groupBy } from "../../../common/groupBy";
import { type KeptProgram, sha256 } from "../manifest";
import { requireBackup, type RescueContext } from "../site";
import { callHost, type ProgramOnHost, surveyPrograms } from "./hosts";
import { describeProgram, programFolder, readProgramIndex, writeProgram } from "./store";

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
        const file = await readFile(resolve(site.folder, artifact.source)).catch(() => undefined);
        if (file !== undefined && sha256(file) === artifact.sha256) return file;
    }
    return callHost(source, "send", source.planned);
}

/** A host that is down or empty now is the one that will need a restore: its earlier programs must not expire. */
function carryOver(
    all: readonly ProgramOnHost[],
    kept: readonly KeptProgram[],
    earlier: readonly KeptProgram[],
): KeptProgram[] {
    const carried = all.flatMap(({ host, planned }) => {
        const isOwn = ({ name, hosts }: KeptProgram): boolean => name === planned.name && hosts.includes(host);
        const last = kept.some(isOwn) ? undefined : earlier.find(isOwn);
        return last === undefined ? [] : [{ ...last, hosts: [host] }];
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
    const earlier = [...(await readProgramIndex(store, site.plan.cluster)).backups.values()].flat();
    const reusable = earlier.filter((program) => program.folder === folderOf(program.sha256));
    const all = await surveyPrograms(context);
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
        const text = `${planned.name}, as declared for ${host}, is on no host that answers`;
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
