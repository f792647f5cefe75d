/**
 * Lists the agents that have joined a session, with DDS' own `dds-info`. Mesos cannot tell: an agent that hangs is a running task, and one
 * that was killed has finished successfully.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "../../../programs/service/command";
import type { Session } from "./workerPackage";

export interface JoinedAgent {
    readonly slots: number;
    readonly idle: number;
    /** Contains the id of the agent's Mesos task. */
    readonly workDir: string;
}

/** Reads the output of `dds-info -l`. */
export function parseAgents(output: string): JoinedAgent[] {
    const pattern = /^\s*Agent \d+: .*\bslots total\/executing\/idle \((\d+)\/\d+\/(\d+)\).*\bwrkDir \("?([^")]*)"?\)/;
    return output.split("\n").flatMap((line): JoinedAgent[] => {
        const [, slots, idle, workDir] = pattern.exec(line) ?? [];
        return workDir === undefined ? [] : [{ slots: Number(slots), idle: Number(idle), workDir }];
    });
}

/**
 * Creates a home directory in which DDS' tools find the session and its commander. Only this process' user can read it.
 * @param host address of the commander
 */
export function createHome(dir: string, { id, agentPort, uiPort }: Session, host: string): string {
    const sessionDir = join(dir, ".DDS", "sessions", id);
    mkdirSync(sessionDir, { recursive: true, mode: 0o700 });
    const formatServer = (name: string, port: number): string => `[${name}]\nhost=${host}\nuser=\nport=${port}\n`;
    const info = formatServer("server", agentPort) + formatServer("ui", uiPort);
    writeFileSync(join(sessionDir, "server_info.cfg"), info, { mode: 0o600 });
    writeFileSync(join(sessionDir, "dds.sid"), `${id}\n`, { mode: 0o600 });
    // Hides the installation's DDS.cfg, which may name other directories.
    writeFileSync(join(dir, ".DDS", "DDS.cfg"), "");
    // Each run of dds-info logs 4 kB, and DDS never removes them.
    rmSync(join(dir, ".DDS", "log"), { recursive: true, force: true });
    return dir;
}

const SCRIPT = `if [ -n "$1" ]; then . "$1" >/dev/null || exit 69; fi
exec dds-info -l`;

export interface Tools {
    /** DDS' script `DDS_env.sh`. @default the tools are on PATH */
    readonly setup?: string | undefined;
    readonly timeoutSec: number;
}

/** @throws {Error} when `dds-info` fails or does not end in time */
export async function listAgents(
    session: Session,
    home: string,
    { setup = "", timeoutSec }: Tools,
): Promise<JoinedAgent[]> {
    let output = "";
    const { code, text } = await runCommand("/bin/bash", ["-c", SCRIPT, "dds-info", setup], {
        env: {
            PATH: process.env["PATH"] ?? "/usr/bin:/bin",
            HOME: home,
            LC_ALL: "C",
            // Other users could read an argument.
            DDS_SESSION_ID: session.id,
        },
        cwd: "/",
        timeoutSec,
        onStdout: (data) => (output += data.toString()),
    });
    switch (code) {
        case 0:
            return parseAgents(output);
        case "timeout":
            throw new Error(`dds-info has not answered within ${timeoutSec} s`);
        case 127:
            throw new Error("dds-info is not installed: install DDS on the framework's hosts, or name its DDS_env.sh");
        default: {
            const lastLine = text.replaceAll(session.id, "…").trim().split("\n").at(-1) ?? "";
            throw new Error(`dds-info has failed (status ${code}): ${lastLine}`);
        }
    }
}
