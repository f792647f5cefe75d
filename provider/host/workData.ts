/** What the plugin does on the hosts of a directory that moves. */
import { randomUUID } from "node:crypto";
import { text } from "node:stream/consumers";
import type { RemoteCommand } from "../../clients/ssh/command";
import type { Connection } from "../../clients/ssh/connection";
import { formatCall, pythonCommand, RUN_FIRST_LINE } from "../../clients/ssh/python";
import { type Ssh, startCommand } from "../../clients/ssh/ssh";
import { HostError } from "../../common/errors";
import { failureReason } from "../../common/process";
import ask from "../../programs/backup/mesos_ask.py";
import directories from "../../programs/backup/mesos_directories.py";
import handOver from "../../programs/backup/mesos_hand_over.py";
import holds from "../../programs/backup/mesos_holds.py";
import mounts from "../../programs/backup/mesos_mounts.py";
import { dataPaths, timerPaths } from "../../site/services/backup/paths";
import { refuseOffline } from "./inspect";
import { runOnHost, toPython } from "./library";

export interface DataHost {
    readonly host: string;
    readonly connection: Connection;
    readonly offline?: true;
}

export interface Survey {
    readonly exists: boolean;
    readonly hasFiles: boolean;
}

export interface Contents {
    readonly files: number;
    readonly bytes: number;
}

export interface Arrival {
    readonly id: string;
    /** Of the snapshot, milliseconds since 1970. */
    readonly dateMs: number;
    /** Where the directory's former files are, or "". @default - nothing was restored */
    readonly former?: string;
    /** Files on the host that are newer than the snapshot. @default - there are none */
    readonly newerFiles?: number;
    /** The host has the unchanged files of an earlier restore, and keeps them. @default false */
    readonly isRestored?: boolean;
}

/** In the order of their imports. */
const HAND_OVER = {
    mesos_mounts: mounts,
    mesos_directories: directories,
    mesos_holds: holds,
    mesos_hand_over: handOver,
};
const COMMAND = `${pythonCommand} ${RUN_FIRST_LINE}`;
const QUICK_SEC = 150;
/** As the limit of the hosts' own backups. */
const TRANSFER_SEC = 48 * 3600;

/** One directory on one host. */
export class Directory {
    public constructor(
        private readonly ssh: Ssh,
        public readonly place: DataHost,
        private readonly path: string,
    ) {}

    private async run<T>(command: string, stdin: string, timeoutSec: number): Promise<T> {
        const step = `data in ${this.path}`;
        refuseOffline(this.place, step);
        const answer = await this.ssh.runCommand(this.place.host, this.place.connection, command, {
            step,
            stdin,
            timeoutSec,
        });
        return JSON.parse(answer.trim().split("\n").at(-1) || "null") as T;
    }

    private call<T>(name: string, request: object = {}, timeoutSec = QUICK_SEC): Promise<T> {
        return this.run(COMMAND, formatCall(HAND_OVER, name, { path: this.path, ...request }), timeoutSec);
    }

    /** @param backup its entry of `backup.data` */
    private callBackup<T>(backup: string, verb: string, request: object = {}): Promise<T> {
        const command = `${pythonCommand} ${dataPaths.program} ${verb} ${dataPaths.settings(backup)}`;
        return this.run(command, JSON.stringify(request), TRANSFER_SEC);
    }

    public readonly survey = (): Promise<Survey> => this.call("survey");
    public readonly measure = (users: readonly string[] = []): Promise<Contents> =>
        this.call("measure", { users }, TRANSFER_SEC);
    public readonly stopUnit = (unit: string): Promise<void> => this.call("stop", { unit });
    /** Does nothing if it is not installed. */
    public readonly startUnit = (unit: string): Promise<void> => this.call("start", { unit });

    /** Whether its files are the ones that the entry's snapshots continue. */
    public async continuesSeries(backup: string): Promise<boolean> {
        const places = await this.callBackup<{ hasData: boolean; isKnown: boolean }[]>(backup, "inspect");
        return places.some(({ hasData, isKnown }) => hasData && isKnown);
    }

    public readonly takeOverSeries = (backup: string, formerHost: string): Promise<void> =>
        this.callBackup(backup, "take-over", { formerHost });
    /** @returns null without a snapshot */
    public readonly restoreLatest = (backup: string): Promise<Arrival | null> => this.callBackup(backup, "arrive");
    /** Shuts the former host out of the backups. */
    public readonly claimSeries = (backup: string): Promise<void> =>
        this.callBackup(backup, "claim", { sources: [this.place.host] });

    public async isSameAs(other: Directory): Promise<boolean> {
        const probe = `.pulumi-mesos-${randomUUID()}`;
        await this.call("leave_probe", { probe });
        return other.call<boolean>("take_probe", { probe }).finally(() => this.call("take_probe", { probe }));
    }

    private async startCall(name: string, request: object): Promise<RemoteCommand> {
        const command = await startCommand(this.place.host, this.place.connection, COMMAND, name);
        command.stdin.write(formatCall(HAND_OVER, name, { path: this.path, ...request }));
        return command;
    }

    /**
     * @param user owns the files, and is created if the other host lacks it
     * @returns where the other directory's former files are, or ""
     * @throws {HostError} and leaves the other directory as it was
     */
    public async copyTo(other: Directory, user: string | undefined): Promise<string> {
        const { host, connection } = other.place;
        const users = user === undefined ? [] : [user];
        const code = `apply_users(${toPython(users.map((name) => ({ name })))}, [])\nprint("null")`;
        await runOnHost(this.ssh, host, connection, { code, step: "users", timeoutSec: QUICK_SEC });
        const receiver = await other.startCall("receive", { contents: await this.measure(users) });
        const sender = await this.startCall("send", {});
        sender.stdin.end();
        sender.stdout.pipe(receiver.stdin);
        const [answer, received] = await Promise.all([text(receiver.stdout), receiver.ended]);
        if (received.code !== 0) sender.kill();
        sender.stdout.unpipe().resume();
        if (received.code === 0) return JSON.parse(answer) as string;
        const reasons = [received, await sender.ended].filter(({ code }) => code).map(failureReason);
        throw new HostError(host, `copy of ${this.path} from ${this.place.host}`, reasons.join("; "));
    }
}

/** @returns when a host last saved an entry of `backup.data`; undefined if no witness can tell */
export async function findLastSave(
    ssh: Ssh,
    witnesses: readonly DataHost[],
    request: { readonly name: string; readonly host: string },
): Promise<number | undefined> {
    const stdin = formatCall({ mesos_ask: ask }, "find_last_save", { ...timerPaths, ...request });
    for (const { host, connection } of witnesses.filter((one) => one.host !== request.host && one.offline !== true)) {
        const options = { step: "backups", stdin, timeoutSec: 30 };
        const answer = await ssh.runCommand(host, connection, COMMAND, options).catch(() => undefined);
        if (answer !== undefined) return (JSON.parse(answer) as number | null) ?? undefined;
    }
    return undefined;
}
