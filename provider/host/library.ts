/** Runs the Python code of ansible-templates/library on a host. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Connection } from "../../clients/ssh/connection";
import { pythonCommand, RUN_FIRST_LINE } from "../../clients/ssh/python";
import type { PythonProgram, RunOptions, Ssh } from "../../clients/ssh/ssh";
import { HostError } from "../../common/errors";
import { TEMPLATES_DIR } from "../../common/project";

type Module =
    | "host_docker"
    | "host_former"
    | "host_image"
    | "host_install"
    | "host_keys"
    | "host_programs"
    | "host_reboot"
    | "host_repair"
    | "host_simulate"
    | "host_survey"
    | "host_system"
    | "host_tasks";

export interface HostProgram extends Omit<RunOptions, "stdin">, Pick<PythonProgram, "isBrief"> {
    /** Besides host_state.py and what it imports. @default - none */
    readonly modules?: readonly Module[];
    /** Prints one JSON value. */
    readonly code: string;
}

/** Each after those that it imports. */
const CORE = [
    "host_base",
    "host_intact",
    "host_mounts",
    "host_packages",
    "host_restored",
    "host_holds",
    "host_needrestart",
    "host_units",
    "host_volume",
    "host_driver",
    "host_daemon",
    "host_state",
];
const NEEDS: Partial<Record<Module, readonly string[]>> = {
    host_install: ["host_apt", "host_image", "host_interrupted", "host_python", "host_repack", "host_replace"],
    host_simulate: ["host_sources"],
};

const texts = new Map<string, string>();

function readModule(name: string): string {
    const text = texts.get(name) ?? readFileSync(join(TEMPLATES_DIR, "library", `${name}.py`), "utf8");
    texts.set(name, text);
    return text;
}

function listTexts(modules: readonly Module[]): string[] {
    const names = [...CORE, ...modules.flatMap((name) => [...(NEEDS[name] ?? []), name])];
    // The modules share the program's namespace, so they import from the program itself.
    const prelude = `import sys\nsys.modules.update(dict.fromkeys(${JSON.stringify(names)}, sys.modules[__name__]))`;
    return [prelude, ...names.map(readModule)];
}

/** The library as one program, to which a call can be appended. */
export const readLibrary = (modules: readonly Module[]): string => listTexts(modules).join("\n");

/** The program travels on standard input, so its secrets reach neither the host's disk nor its process list. */
function sendProgram(ssh: Ssh, host: string, connection: Connection, program: HostProgram): Promise<string> {
    const { modules = [], code, upload, step, timeoutSec, isBrief } = program;
    if (ssh.runPython !== undefined && upload === undefined)
        return ssh.runPython(host, connection, { modules: listTexts(modules), code, step, timeoutSec, isBrief });
    const text = `${readLibrary(modules)}\n${code}\n`;
    const [args, stdin] = upload === undefined ? ["-", text] : [RUN_FIRST_LINE, `${JSON.stringify(text)}\n`];
    return ssh.runCommand(host, connection, `${pythonCommand} ${args}`, { step, stdin, upload, timeoutSec });
}

/** A Python expression for a JSON value. */
export const toPython = (value: unknown): string => `json.loads(${JSON.stringify(JSON.stringify(value))})`;

/** @throws {HostError} when the host is out of reach or has no Python */
export async function runOnHost(
    ssh: Ssh,
    host: string,
    connection: Connection,
    program: HostProgram,
): Promise<unknown> {
    const { step } = program;
    const output = await sendProgram(ssh, host, connection, program).catch((error: unknown) => {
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
