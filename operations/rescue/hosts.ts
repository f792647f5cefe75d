/** Runs `mesos_rescue.py` on hosts through SSH. The program is sent with each call: nothing needs to be installed there. */
import { deflateSync } from "node:zlib";
import pLimit from "p-limit";
import { SSH_FAILED, type SshResult } from "../../clients/ssh/command";
import { diagnoseFailure } from "../../clients/ssh/login";
import { pythonCommand } from "../../clients/ssh/python";
import { runInSession } from "../../clients/ssh/pythonSession";
import { startCommand } from "../../clients/ssh/ssh";
import { UserError } from "../../common/errors";
import { askTwice } from "../../common/lookup";
import { failureReason } from "../../common/process";
import copies from "../../programs/backup/mesos_copies.py";
import holds from "../../programs/backup/mesos_holds.py";
import mounts from "../../programs/backup/mesos_mounts.py";
import program from "../../programs/backup/mesos_rescue.py";
import type { HostState } from "./decide";
import type { Member } from "./site";

/** In the order of their imports. */
const modules = { mesos_mounts: mounts, mesos_copies: copies, mesos_holds: holds, __main__: program };
const packedModules = deflateSync(JSON.stringify(modules)).toString("base64");
const starter = `import base64, json, sys, types, zlib
for name, text in json.loads(zlib.decompress(base64.b64decode(sys.argv.pop(1)))).items():
    sys.modules[name] = types.ModuleType(name)
    exec(text, sys.modules[name].__dict__)`;

/** A host does not answer at all. One that only refuses the connection or the login is up. */
export class HostDownError extends UserError {}

/** By default, sshd starts to refuse logins when ten are under way. */
const MAX_CONNECTIONS = 8;
const QUICK_SEC = 30;
/** For a copy that is made and verified, or installed. */
export const COPY_SEC = 1800;

type Verb =
    | "inspect"
    | "pack"
    | "dump"
    | "install"
    | "finish"
    | "files"
    | "agent"
    | "stop"
    | "restart"
    | "administrator"
    | "inventory"
    | "held"
    | "hold"
    | "release"
    | "start";

interface CallOptions {
    readonly input?: Buffer;
    readonly timeoutSec?: number;
}

/** They send or receive an archive, which a shared session cannot carry. */
const ARCHIVE_VERBS: readonly Verb[] = ["pack", "dump", "install"];

/** @returns what the program writes to standard output */
export async function runOnHost(
    target: Pick<Member, "host" | "connection">,
    verb: Verb,
    settings: object,
    options: CallOptions = {},
): Promise<Buffer> {
    const argument = Buffer.from(JSON.stringify(settings)).toString("base64");
    if (ARCHIVE_VERBS.includes(verb))
        return runPython(target, verb, `-c '${starter}' ${packedModules} ${verb} ${argument}`, options);
    const { timeoutSec = QUICK_SEC } = options;
    const code = `import sys\nsys.argv[1:] = ${JSON.stringify([packedModules, verb, argument])}\n${starter}`;
    const result = await runInSession(target.host, target.connection, { modules: [], code, step: verb, timeoutSec });
    return readAnswer(target, verb, result, timeoutSec);
}

/** Runs Python as root. @param verb names the action in messages */
export async function runPython(
    { host, connection }: Pick<Member, "host" | "connection">,
    verb: string,
    pythonArguments: string,
    { input = Buffer.alloc(0), timeoutSec = QUICK_SEC }: CallOptions,
): Promise<Buffer> {
    const command = await startCommand(host, connection, `${pythonCommand} ${pythonArguments}`, verb);
    return readAnswer({ host, connection }, verb, await command.finish(input, timeoutSec), timeoutSec);
}

async function readAnswer(
    { host, connection }: Pick<Member, "host" | "connection">,
    verb: string,
    result: SshResult,
    timeoutSec: number,
): Promise<Buffer> {
    if (result.code === 0) return result.stdout;
    if (result.isOverdue) throw new UserError(`${host}: ${verb}: not finished within ${timeoutSec} s`);
    if (result.code === SSH_FAILED) {
        const { reason, fix, isSilent } = await diagnoseFailure(connection, result.stderr);
        const message = `${host}: ${reason}${fix === undefined ? "" : `\n  fix: ${fix}`}`;
        throw isSilent === true ? new HostDownError(message) : new UserError(message);
    }
    throw new UserError(`${host}: ${verb}: ${failureReason(result)}`);
}

/** Works on many hosts, a few at a time. */
export function runOnEach<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
    const limit = pLimit(MAX_CONNECTIONS);
    return Promise.all(items.map((item) => limit(() => work(item))));
}

async function inspectMember(member: Member): Promise<[string, HostState]> {
    try {
        const output = await askTwice(() => runOnHost(member, "inspect", member.settings));
        return [member.host, JSON.parse(output.toString()) as HostState];
    } catch (error) {
        return [member.host, { error: (error as Error).message }];
    }
}

/** The state of a part on each of its hosts. */
export const inspectMembers = async (members: readonly Member[]): Promise<ReadonlyMap<string, HostState>> =>
    new Map(await Promise.all(members.map(inspectMember)));

/**
 * Copies a part and verifies the copy with a real server.
 *
 * @param isSurvivor copies the data although there is no quorum
 * @returns a tar.gz archive that begins with the facts of the copy
 */
export const packPart = (member: Member, isSurvivor = false): Promise<Buffer> =>
    runOnHost(member, "pack", { ...member.settings, survivor: isSurvivor }, { timeoutSec: COPY_SEC });

/** @param options `id` of the copy: it is not installed a second time; `replace` moves existing data aside */
export async function installCopy(
    member: Member,
    archive: Buffer,
    options: { readonly id: string; readonly replace: boolean },
): Promise<void> {
    await runOnHost(member, "install", { ...member.settings, ...options }, { input: archive, timeoutSec: COPY_SEC });
}

/** Forgets that a copy was installed. */
export async function finishRestore(member: Member): Promise<void> {
    await runOnHost(member, "finish", member.settings);
}

/** Stops or restarts the part's service, if it is installed. */
export async function controlService(member: Member, verb: "stop" | "restart"): Promise<void> {
    await runOnHost(member, verb, member.settings);
}

/** Restarts ZooKeeper with an administrator. @param digest `super:DIGEST`; "" removes the administrator */
export async function setAdministrator(member: Member, digest: string): Promise<void> {
    await runOnHost(member, "administrator", { ...member.settings, digest });
}

/** @returns the texts of the existing files by path */
export async function readFiles(
    host: Pick<Member, "host" | "connection">,
    paths: readonly string[],
): Promise<Readonly<Record<string, string>>> {
    return JSON.parse((await runOnHost(host, "files", { paths })).toString()) as Record<string, string>;
}

/** @returns the id with which a host's agent will register again, "" if it will get a new one; undefined if the host is unreachable */
export async function readAgentId(
    host: Pick<Member, "host" | "connection">,
    workDir: string,
): Promise<string | undefined> {
    try {
        return JSON.parse((await askTwice(() => runOnHost(host, "agent", { workDir }))).toString()) as string;
    } catch {
        return undefined;
    }
}
