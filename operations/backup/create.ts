/** Creates backups. A backup is stored only after a real ZooKeeper server and a real master have started from its data. */
import { existsSync, readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { encryptFor } from "../../clients/age";
import type { BackupStore } from "../../clients/backups/backupStore";
import { manifestName } from "../../clients/backups/location";
import { hasOwnKey } from "../../clients/pulumiProject";
import { parseExport, type RecordedResource } from "../../clients/pulumiState";
import { formatCall, RUN_FIRST_LINE } from "../../clients/ssh/python";
import { openSsh } from "../../clients/ssh/ssh";
import { formatCommand } from "../../common/commandText";
import { firstLine, UserError } from "../../common/errors";
import ask from "../../programs/backup/mesos_ask.py";
import { listRecordedServices } from "../../site/deployed/resources";
import { loadStack } from "../../site/load";
import { timerPaths } from "../../site/services/backup/paths";
import { listIds, type StackState, type StateResource } from "../../stack/pulumiStack";
import { revealStack } from "../../stack/stackKey";
import { readFacts } from "../rescue/archive";
import { inspectMembers, packPart, runPython } from "../rescue/hosts";
import { type Member, parseOwnState, requireBackup, type RescueContext, type RescueSite } from "../rescue/site";
import { writeHostRecord } from "./records";
import {
    backupName,
    backupParts,
    describeFacts,
    type Facts,
    findExpired,
    hostParts,
    type HostPart,
    type Manifest,
    type BackupPart,
    partFile,
    partTitles,
    type PulumiPart,
    sha256,
} from "../rescue/manifest";
import { keepPrograms, removeUnusedPrograms } from "./keepPrograms";

interface EncryptedPart {
    readonly part: BackupPart;
    readonly file: Buffer;
    readonly host?: string;
    readonly facts: Facts;
}

async function findLeader(part: HostPart, members: readonly Member[]): Promise<Member> {
    const states = await inspectMembers(members);
    const leader = members.find(({ host }) => {
        const state = states.get(host);
        return state !== undefined && "leads" in state && state.leads;
    });
    if (leader !== undefined) return leader;
    const errors = [...states.values()]
        .flatMap((state) => ("error" in state ? state.error : (state.failedRequests ?? [])))
        .map((error) => `\n  ${error}`);
    throw new UserError(
        `${partTitles[part]}: no host is the leader, so no complete copy can be made${errors.join("")}`,
    );
}

const STORE_SEC = 60;

/**
 * A checkout from before a restore names the hosts that were given up. If they run again, their data must not become the latest backup.
 * The state may be as old as the checkout, so the host also asks the store, as its timer does. @throws {UserError}
 */
async function requireCurrentHost(site: RescueSite, member: Member, state: StackState | undefined): Promise<void> {
    const { host, connection } = member;
    const refuse = (reason: string): UserError =>
        new UserError(
            `nothing was stored: ${reason}\n  fix: update this checkout, and switch ${host} at ${connection.address} off`,
        );
    const recorded = state === undefined ? [] : listRecordedServices(parseOwnState(site, state.text));
    if (recorded.length > 0 && !recorded.some((one) => one.connection.address === connection.address))
        throw refuse(`the stack file names ${host}, but the deployed site has no host at ${connection.address}`);
    if (site.plan.services.backup.length === 0) return;
    const input = Buffer.from(formatCall({ mesos_ask: ask }, "explain_given_up", timerPaths));
    const answer = await runPython(member, "claims", RUN_FIRST_LINE, { input, timeoutSec: STORE_SEC }).catch(
        () => "null",
    );
    const reason = JSON.parse(answer.toString()) as string | null;
    if (reason !== null) throw refuse(reason);
}

/** @throws {UserError} also if the site has given that host up */
async function findSource(part: HostPart, site: RescueSite, state: StackState | undefined): Promise<Member> {
    const leader = await findLeader(part, site.members[part]);
    await requireCurrentHost(site, leader, state);
    return leader;
}

async function backUpHostPart(part: HostPart, leader: Member, recipients: readonly string[]): Promise<EncryptedPart> {
    const archive = await packPart(leader);
    return { part, file: await encryptFor(recipients, archive), host: leader.host, facts: readFacts(archive, part) };
}

/** Data volumes, including those of package stores. */
export const listVolumes = (resources: readonly StateResource[]): { name: string; id: string }[] =>
    listIds(resources, "openstack:blockstorage/volume:Volume");

/** The facts by which a state is recognized. */
export function identifyState(resources: readonly RecordedResource[]): { digest: string; origin: string | undefined } {
    const withoutCiphertext = (key: string, value: unknown): unknown => (key === "ciphertext" ? "" : value);
    const digests = resources.map(({ urn, id, modified, protect, inputs }) =>
        sha256(JSON.stringify([urn, id, modified, protect, inputs], withoutCiphertext)),
    );
    return {
        digest: sha256(digests.sort().join()),
        origin: resources.find(({ type }) => type === "pulumi:pulumi:Stack")?.created,
    };
}

export async function backUpState(
    { site, stack, progress }: RescueContext,
    recipients: readonly string[],
    { state, isOfDeployment }: { readonly state: StackState | undefined; readonly isOfDeployment?: true },
): Promise<EncryptedPart> {
    if (state === undefined)
        throw new UserError(`the stack ${site.stack} has no resources yet: run ${formatCommand("up")} first`);
    const stackFile = existsSync(site.file) ? readFileSync(site.file, "utf8") : "";
    // A scheduled job may not have the passphrase, and its backup is far better than none.
    const revealed = await revealStack(stack, stackFile).catch((error: unknown) => {
        if (!hasOwnKey(stackFile)) throw error;
        progress.log(`warning: this backup can only be restored with the stack's own key: ${firstLine(error)}`);
        return undefined;
    });
    const content: PulumiPart = {
        facts: {
            part: "pulumi",
            cluster: site.plan.cluster,
            time: Math.floor(Date.now() / 1000),
            stack: site.stack,
            resources: state.resources.length,
            volumes: listVolumes(state.resources),
            ...identifyState(state.resources),
            isOfDeployment,
        },
        state: state.text,
        hostFiles: existsSync(site.file) ? Object.fromEntries(loadStack(site.file).hostFiles) : {},
        stackFile,
        revealed,
    };
    const file = await encryptFor(recipients, gzipSync(JSON.stringify(content)));
    return { part: "pulumi", file, facts: content.facts };
}

function describePart({ facts, host, file }: EncryptedPart): string {
    const source = host === undefined ? "" : `, from ${host}`;
    return `${describeFacts(facts)}${source}, ${Math.ceil(file.length / 1024)} KiB`;
}

/** Stores a backup, and reads it back to compare the checksums. */
export async function storeParts(
    store: BackupStore,
    folder: string,
    manifest: Manifest,
    parts: readonly EncryptedPart[],
): Promise<void> {
    const files = Object.fromEntries(parts.map(({ part, file }) => [partFile(part), file]));
    const text = Buffer.from(`${JSON.stringify(manifest, undefined, 2)}\n`);
    await store.publishFolder(folder, { ...files, [manifestName]: text });
    for (const [name, file] of Object.entries(files))
        if (sha256(await store.readFile(folder, name)) !== sha256(file)) {
            // It would count as the latest.
            await store.removeFolder(folder).catch(() => undefined);
            throw new UserError(
                `${store.location}/${folder}/${name} does not have the content that was written: check the disk`,
            );
        }
}

const listHostParts = ({ members }: RescueSite): HostPart[] => hostParts.filter((part) => members[part].length > 0);

async function checkStore({ progress }: RescueContext, store: BackupStore, isDryRun: boolean): Promise<void> {
    try {
        await progress.runStep(
            "store checked",
            () => store.checkWritable(isDryRun),
            () => store.location,
        );
    } catch (error) {
        throw error instanceof UserError ? new UserError(`nothing was copied: ${error.message}`) : error;
    }
}

/** Records each part on the host that it came from, and the state on one of these. The backup is good even if this fails. */
async function recordBackup({ site, progress }: RescueContext, folder: string, manifest: Manifest): Promise<void> {
    const time = Math.floor(Date.parse(manifest.time) / 1000);
    for (const part of backupParts) {
        const copy = manifest.parts[part];
        const from = copy?.host ?? (manifest.parts.registry ?? manifest.parts.zookeeper)?.host;
        const source = Object.values(site.members)
            .flat()
            .find(({ host }) => host === from);
        if (copy === undefined || source === undefined) continue;
        await writeHostRecord(source, { part, time, folder, bytes: copy.bytes }, openSsh).catch((error: unknown) =>
            progress.log(`warning: alerts will not count this backup of ${part}: ${firstLine(error)}`),
        );
    }
}

/** A backup has the resources of all sites in the stack. */
async function exportWhole({ stack }: RescueContext): Promise<StackState | undefined> {
    const state = await stack.exportState();
    return state && { ...state, resources: parseExport(state.text) };
}

/** Reports what {@link createBackup} would do. Fails if the store, the state, the recipients or a leader would make it fail. */
export async function checkBackup(context: RescueContext, store: BackupStore): Promise<void> {
    const { site, progress } = context;
    const { recipients, keep, programs } = requireBackup(site);
    const { cluster } = site.plan;
    await checkStore(context, store, true);
    const state = await exportWhole(context);
    progress.log(`pulumi: would export ${describePart(await backUpState(context, recipients, { state }))}`);
    for (const part of listHostParts(site))
        progress.log(`${part}: would copy from ${(await findSource(part, site, state)).host}`);
    const problems = programs ? (await keepPrograms(context, store, true)).problems : [];
    if (problems.length > 0) throw new UserError(`the backup would lack programs:\n  ${problems.join("\n  ")}`);
    const folder = backupName(cluster, new Date());
    progress.log(`would store ${store.location}/${folder}`);
    for (const expired of findExpired([...(await store.listFolders()), folder], cluster, keep))
        progress.log(`would remove ${expired}: backup.keep is ${keep}`);
}

/** @returns the name of the new backup */
export async function createBackup(context: RescueContext, store: BackupStore): Promise<string> {
    const { site, progress } = context;
    const { recipients, keep, programs } = requireBackup(site);
    const { cluster } = site.plan;
    await checkStore(context, store, false);
    const time = new Date();
    // First, because it is quick and fails without a state or without age.
    const current = await exportWhole(context);
    const state = await progress.runStep(
        "pulumi: exported",
        () => backUpState(context, recipients, { state: current }),
        describePart,
    );
    const copies = await Promise.all(
        listHostParts(site).map((part) =>
            progress.runStep(
                `${part}: copied and verified`,
                async () => backUpHostPart(part, await findSource(part, site, current), recipients),
                describePart,
            ),
        ),
    );
    const kept = programs ? await keepPrograms(context, store) : undefined;
    const parts = [...copies, state];
    const manifest: Manifest = {
        format: 1,
        cluster,
        time: time.toISOString(),
        recipients: [...recipients],
        parts: Object.fromEntries(
            parts.map(({ part, file, host, facts }) => [
                part,
                { sha256: sha256(file), bytes: file.length, host, facts },
            ]),
        ),
        programs: kept?.programs,
    };
    const folder = backupName(cluster, time);
    await progress.runStep(
        "stored",
        () => storeParts(store, folder, manifest, parts),
        () => `${store.location}/${folder}`,
    );
    await recordBackup(context, folder, manifest);
    for (const expired of findExpired(await store.listFolders(), cluster, keep)) {
        await store.removeFolder(expired);
        progress.log(`removed ${expired}: backup.keep is ${keep}`);
    }
    await removeUnusedPrograms(context, store);
    if (kept !== undefined && kept.problems.length > 0)
        throw new UserError(`${folder} is stored with all data, but lacks programs:\n  ${kept.problems.join("\n  ")}`);
    return folder;
}
