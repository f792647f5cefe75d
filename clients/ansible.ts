/** Runs an Ansible playbook on several hosts and reports the result of each. */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { HostError, UserError } from "./errors";
import { quoteForShell } from "./formats/shell";
import type { Connection } from "./ssh/connection";
import { endGroup } from "./process";
import { loginUser, sshOptions } from "./ssh/arguments";
import { privateFolder } from "./ssh/privateFolder";

export interface Playbook {
    /** Holds the playbook and an `ansible.cfg` that selects the callback plugin `json_lines`. */
    readonly folder: string;
    readonly file: string;
    /** Longest time for the run. @default 1800: the first run on a host downloads some hundred MB of packages */
    readonly timeoutSec?: number;
}

export type HostVariables = Readonly<Record<string, unknown>>;

/** What was changed on the host, or why it was not. */
export type HostResult = { readonly changes: readonly string[] } | { readonly error: HostError };

const TIMEOUT_SEC = 1800;
const MAX_FORKS = 32;
/** Ansible's last lines may arrive after its exit, milliseconds. */
const LAST_LINES_MS = 50;

/** How Ansible reaches a host. */
export function connectionVariables(connection: Connection): HostVariables {
    const user = loginUser(connection);
    return {
        ansible_host: connection.address,
        ansible_port: connection.port ?? 22,
        ansible_user: user,
        ansible_become: user !== "root",
        ansible_ssh_common_args: sshOptions(connection).map(quoteForShell).join(" "),
    };
}

/** A result line of the callback plugin `json_lines`. */
interface ResultLine {
    readonly host: string;
    readonly task: string;
    readonly status: "ok" | "failed" | "unreachable";
    readonly changed: boolean;
    readonly changes: readonly string[];
    readonly message: string;
}

/** Ansible prefixes a task with its role: "host : Debian packages". */
const taskName = ({ task }: ResultLine): string => task.replace(/^.* : /, "").toLowerCase();

function createError(line: ResultLine): HostError {
    const { host, status } = line;
    const message = line.message.trim();
    if (status === "unreachable")
        return new HostError(
            host,
            taskName(line),
            `lost the connection (${message.split("\n").pop() ?? ""})`,
            "check power, network and disk of the host, then run again",
        );
    const isFull = /no space left on device/i.test(message);
    const fix = isFull ? "free some space on the host, then run again" : undefined;
    return new HostError(host, taskName(line), message || "failed without a message", fix);
}

/** Collects the output of one run. */
class Results {
    private readonly changes = new Map<string, string[]>();
    private readonly errors = new Map<string, HostError>();
    /** Everything that is not a result. It explains why a host has none. */
    public output = "";

    public constructor(private readonly onChange: (host: string, changes: readonly string[]) => void) {}

    public readLine(text: string): void {
        let line: ResultLine;
        try {
            line = JSON.parse(text) as ResultLine;
        } catch {
            this.output += `${text}\n`;
            return;
        }
        const { host, status, changed } = line;
        const changes = this.changes.get(host) ?? [];
        this.changes.set(host, changes);
        if (status !== "ok") {
            this.errors.set(host, createError(line));
        } else if (changed) {
            const added = line.changes.length > 0 ? line.changes : [`${taskName(line)}: done`];
            changes.push(...added);
            this.onChange(host, added);
        }
    }

    public resultOf(host: string): HostResult {
        const error = this.errors.get(host);
        if (error !== undefined) return { error };
        const changes = this.changes.get(host);
        if (changes !== undefined) return { changes };
        const reason = this.output.trim().slice(-1500) || "Ansible ended without a result";
        return { error: new HostError(host, "configure", reason) };
    }
}

/** Ansible evaluates Jinja expressions in variables, unless a text is marked like this. */
function keepLiteral(key: string, value: unknown): unknown {
    const mark = "__ansible_unsafe";
    return key !== mark && typeof value === "string" && /\{[{%#]/.test(value) ? { [mark]: value } : value;
}

/** Process ids of the running playbooks. */
const running = new Set<number>();

export function endPlaybooks(): void {
    running.forEach(endGroup);
}

/** @throws {UserError} when Ansible cannot be started */
function runAnsible(
    { folder, file, timeoutSec = TIMEOUT_SEC }: Playbook,
    args: readonly string[],
    tempFolder: string,
    results: Results,
): Promise<void> {
    const program = process.env["PULUMI_MESOS_ANSIBLE_PLAYBOOK"] ?? "ansible-playbook";
    return new Promise((resolve, reject) => {
        const child = spawn(program, [...args, file], {
            cwd: folder,
            detached: true,
            stdio: ["ignore", "pipe", "pipe"],
            env: {
                ...process.env,
                ANSIBLE_CONFIG: join(folder, "ansible.cfg"),
                ANSIBLE_LOCAL_TEMP: tempFolder,
                ANSIBLE_SSH_CONTROL_PATH_DIR: join(privateFolder(), "cp"),
                ANSIBLE_SSH_ARGS: "-o ControlMaster=auto -o ControlPersist=30s",
                ANSIBLE_NOCOLOR: "1",
            },
        });
        const { pid } = child;
        if (pid !== undefined) running.add(pid);
        const timer = setTimeout(() => {
            results.output = `Ansible was stopped after ${timeoutSec} s`;
            endGroup(pid);
        }, timeoutSec * 1000);
        createInterface(child.stdout).on("line", (line) => results.readLine(line));
        child.stderr.setEncoding("utf8").on("data", (text: string) => (results.output += text));
        child.on("error", (error) => {
            clearTimeout(timer);
            reject(
                new UserError(
                    `cannot run ${program}: ${error.message}\n  fix: install ansible-core, or run Pulumi by \`npm run pulumi\`, which installs it`,
                ),
            );
        });
        // Not "close": ssh's ControlPersist process keeps the pipes open for a while.
        child.on("exit", () => {
            clearTimeout(timer);
            if (pid !== undefined) running.delete(pid);
            setTimeout(resolve, LAST_LINES_MS);
        });
    });
}

/**
 * @param onChange called for each change as it happens
 * @returns one result per host, in their order
 * @throws {UserError} when Ansible cannot be started
 */
export async function runPlaybook(
    playbook: Playbook,
    hosts: ReadonlyMap<string, HostVariables>,
    onChange: (host: string, changes: readonly string[]) => void,
): Promise<HostResult[]> {
    const tempFolder = mkdtempSync(join(privateFolder(), "run-"));
    try {
        const inventory = join(tempFolder, "inventory.json");
        const content = JSON.stringify({ all: { hosts: Object.fromEntries(hosts) } }, keepLiteral);
        writeFileSync(inventory, content, { mode: 0o600 });
        const forks = String(Math.min(hosts.size, MAX_FORKS));
        const results = new Results(onChange);
        await runAnsible(playbook, ["-i", inventory, "--forks", forks], tempFolder, results);
        return [...hosts.keys()].map((host) => results.resultOf(host));
    } finally {
        rmSync(tempFolder, { recursive: true, force: true });
    }
}
