/** Runs the Python code of ansible-templates/library on a host. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { HostError } from "../../clients/errors";
import { TEMPLATES_DIR } from "../../clients/project";
import type { Connection } from "../../clients/ssh/connection";
import { pythonCommand } from "../../clients/ssh/python";
import type { RunOptions, Ssh } from "../../clients/ssh/ssh";

type Module = "host_install" | "host_repair" | "host_survey";

export interface HostProgram extends Omit<RunOptions, "stdin"> {
    /** Besides host_state.py and what it imports. @default - none */
    readonly modules?: readonly Module[];
    /** Prints one JSON value. */
    readonly code: string;
}

/** Each after those that it imports. */
const CORE = ["host_base", "host_packages", "host_units", "host_volume", "host_driver", "host_state"];

const texts = new Map<string, string>();

function readModule(name: string): string {
    const text = texts.get(name) ?? readFileSync(join(TEMPLATES_DIR, "library", `${name}.py`), "utf8");
    texts.set(name, text);
    return text;
}

/** The library as one program, to which a call can be appended. */
export function readLibrary(modules: readonly Module[]): string {
    const names = [...CORE, ...modules];
    // The modules arrive as one text, so they import from the program itself.
    const prelude = `import sys\nsys.modules.update(dict.fromkeys(${JSON.stringify(names)}, sys.modules[__name__]))`;
    return [prelude, ...names.map(readModule)].join("\n");
}

/** Runs the program in the first line of standard input, and leaves the rest to that program. */
const RUN_FIRST_LINE = "-c 'import json, sys; exec(json.loads(sys.stdin.buffer.readline()))'";

/** A Python expression for a JSON value. */
export const toPython = (value: unknown): string => `json.loads(${JSON.stringify(JSON.stringify(value))})`;

/** @throws {HostError} when the host is out of reach or has no Python */
export async function runOnHost(
    ssh: Ssh,
    host: string,
    connection: Connection,
    { modules = [], code, upload, step, timeoutSec }: HostProgram,
): Promise<unknown> {
    // On standard input, secrets reach neither the host's disk nor its process list.
    const program = `${readLibrary(modules)}\n${code}\n`;
    const [args, stdin] = upload === undefined ? ["-", program] : [RUN_FIRST_LINE, `${JSON.stringify(program)}\n`];
    const output = await ssh
        .runCommand(host, connection, `${pythonCommand} ${args}`, { step, stdin, upload, timeoutSec })
        .catch((error: unknown) => {
            if (!(error instanceof HostError && /python3.*not found/.test(error.message))) throw error;
            const fix = "install python3 on the host (apt-get install python3, or dnf install python3)";
            throw new HostError(host, step, "Python 3 is missing", fix);
        });
    try {
        return JSON.parse(output);
    } catch {
        throw new HostError(host, step, `the host's answer is not valid JSON: ${output.slice(0, 200)}`);
    }
}
