/** One run of programs/lock/mesos_lock.py on a host. */
import { createInterface } from "node:readline";
import type { RemoteCommand } from "../../clients/ssh/command";
import type { Connection, SshFailure } from "../../clients/ssh/connection";
import { explainFailure } from "../../clients/ssh/failure";
import { pythonCommand, RUN_FIRST_LINE } from "../../clients/ssh/python";
import { startCommand } from "../../clients/ssh/ssh";
import { firstLine } from "../../common/errors";
import { asObject, type Json, objectsIn } from "../../common/json";
import program from "../../programs/lock/mesos_lock.py";
import { toPython } from "../host/library";
import { type Holder, parseHolder } from "./holder";

export interface LockHost {
    readonly host: string;
    readonly connection: Connection;
}

/** `owner` is the last holder that has gone on to change the site, since the host's boot. */
export type ShareState =
    | { readonly kind: "connecting" }
    | { readonly kind: "granted"; readonly owner: Holder | undefined }
    | { readonly kind: "busy"; readonly owner: Holder | undefined; readonly rival: Holder }
    /** With `refusal`, the host or its bastion answers, but does not accept this user. */
    | { readonly kind: "unknown"; readonly reason: string; readonly refusal?: SshFailure };

type Action = "take" | "read" | "revoke";

/** A host frees its share after this much silence. */
export const LEASE_SEC = 60;
const ANSWER_SEC = 30;
const CLOSE_MS = 2000;
const ANSWER = "pulumi-mesos lock: ";

function parseAnswer(text: string): Pick<Share, "state" | "history"> {
    try {
        const answer = asObject(JSON.parse(text) as Json);
        const [owner, rival] = [parseHolder(answer["owner"]), parseHolder(answer["rival"])];
        return {
            state: rival === undefined ? { kind: "granted", owner } : { kind: "busy", owner, rival },
            history: objectsIn(answer["history"]).flatMap((entry) => parseHolder(entry) ?? []),
        };
    } catch {
        return { state: { kind: "unknown", reason: "its answer is not valid JSON" }, history: [] };
    }
}

function explainEnd(connection: Connection, errors: string): ShareState {
    const reason = errors.trim().split("\n").at(-1) || "no answer";
    if (/^sudo: .*password is required|is not in the sudoers/.test(reason))
        return { kind: "unknown", reason, refusal: { reason, fix: "give the user passwordless sudo" } };
    const isRefused = /permission denied \(|too many authentication failures/i.test(errors);
    return { kind: "unknown", reason, refusal: isRefused ? explainFailure(connection, errors) : undefined };
}

export class Share {
    public state: ShareState = { kind: "connecting" };
    /** The latest owners since the host's boot. */
    public history: readonly Pick<Holder, "verb" | "user">[] = [];
    public readonly startedMs = Date.now();
    /** Never rejects. */
    public readonly ended: Promise<void>;
    private command: RemoteCommand | undefined;
    private isClosed = false;
    private isOwned = false;

    public constructor(
        public readonly target: LockHost,
        action: Action,
        holder: Holder,
        leaseSec = LEASE_SEC,
    ) {
        this.ended = this.run(`serve("${action}", ${toPython(holder)}, ${leaseSec})`)
            .catch(firstLine)
            .then((errors) => {
                const { kind } = this.state;
                if (kind === "connecting" || (kind === "granted" && action === "take"))
                    this.state = explainEnd(target.connection, errors);
            });
    }

    /** @returns why it has ended */
    private async run(call: string): Promise<string> {
        const { host, connection } = this.target;
        const command = await startCommand(host, connection, `${pythonCommand} ${RUN_FIRST_LINE}`, "lock");
        this.command = command;
        const timer = setTimeout(() => command.kill(), ANSWER_SEC * 1000);
        createInterface({ input: command.stdout }).on("line", (line) => {
            if (!line.startsWith(ANSWER)) return;
            clearTimeout(timer);
            const { state, history } = parseAnswer(line.slice(ANSWER.length));
            this.state = state;
            this.history = history;
        });
        if (this.isClosed) command.kill();
        else command.stdin.write(`${JSON.stringify(`${program}\n${call}\n`)}\n`);
        const { stderr } = await command.ended;
        clearTimeout(timer);
        return stderr;
    }

    public renew(): void {
        if (this.state.kind === "granted") this.command?.stdin.write("\n");
    }

    /** Tells the host that its holder goes on to change the site. */
    public own(holder: Holder): void {
        if (!this.isOwned) this.command?.stdin.write("own\n");
        this.isOwned = true;
        this.state = { kind: "granted", owner: holder };
    }

    /** Waits for the host, so that the next command finds the share free. */
    public async close(): Promise<void> {
        this.isClosed = true;
        const { command } = this;
        if (command === undefined) return;
        command.stdin.end();
        const timer = setTimeout(() => command.kill(), this.state.kind === "granted" ? CLOSE_MS : 0);
        await this.ended;
        clearTimeout(timer);
    }
}
