/** One run of programs/lock/mesos_lock.py on a host. */
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { createInterface } from "node:readline";
import type { Connection, SshFailure } from "../../clients/ssh/connection";
import { explainFailure } from "../../clients/ssh/failure";
import { pythonCommand, RUN_FIRST_LINE } from "../../clients/ssh/python";
import { commandArguments, startSsh } from "../../clients/ssh/ssh";
import { firstLine } from "../../common/errors";
import { asObject, type Json, objectsIn } from "../../common/json";
import { endGroup } from "../../common/process";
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
    private child: ChildProcessWithoutNullStreams | undefined;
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
        const args = await commandArguments(host, connection, `${pythonCommand} ${RUN_FIRST_LINE}`, "lock");
        if (this.isClosed) return "closed";
        const child = startSsh(args);
        this.child = child;
        const timer = setTimeout(() => endGroup(child.pid), ANSWER_SEC * 1000);
        let stderr = "";
        child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
        child.on("error", ({ message }) => (stderr += message));
        createInterface({ input: child.stdout }).on("line", (line) => {
            if (!line.startsWith(ANSWER)) return;
            clearTimeout(timer);
            const { state, history } = parseAnswer(line.slice(ANSWER.length));
            this.state = state;
            this.history = history;
        });
        child.stdin.write(`${JSON.stringify(`${program}\n${call}\n`)}\n`);
        await new Promise((resolve) => child.on("close", resolve));
        clearTimeout(timer);
        return stderr;
    }

    public renew(): void {
        if (this.state.kind === "granted") this.child?.stdin.write("\n");
    }

    /** Tells the host that its holder goes on to change the site. */
    public own(holder: Holder): void {
        if (!this.isOwned) this.child?.stdin.write("own\n");
        this.isOwned = true;
        this.state = { kind: "granted", owner: holder };
    }

    /** Waits for the host, so that the next command finds the share free. */
    public async close(): Promise<void> {
        this.isClosed = true;
        const { child } = this;
        if (child === undefined) return;
        child.stdin.end();
        const timer = setTimeout(() => endGroup(child.pid), this.state.kind === "granted" ? CLOSE_MS : 0);
        await this.ended;
        clearTimeout(timer);
    }
}
