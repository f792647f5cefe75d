/** What the product's Python programs answer on a simulated host. An unknown program fails, and the error shows its code. */
import type { HostRequest } from "../../../provider/host/inspect";
import { type ChangeRequest, ProgramError, type SimulatedHost } from "./host";

/** The values that `toPython` has written into the code. */
const readValues = (code: string): unknown[] =>
    Array.from(code.matchAll(/json\.loads\(("(?:[^"\\]+|\\.)*")\)/g), ([, text = ""]): unknown =>
        JSON.parse(JSON.parse(text) as string),
    );

interface Installation {
    readonly packages?: readonly { readonly name: string; readonly version?: string }[];
    readonly artifact?: { readonly sha256: string } | null;
    readonly request?: ChangeRequest;
    readonly phase?: string;
}

function change(host: SimulatedHost, { packages = [], artifact, request, phase = "" }: Installation): object {
    for (const { name, version } of packages) host.packages.set(name, version ?? "1.0");
    if (artifact) host.artifacts.add(artifact.sha256);
    try {
        return { changes: request === undefined ? ["installed software"] : host.converge(request, phase) };
    } catch (error) {
        if (error instanceof ProgramError) return { error: error.message };
        throw error;
    }
}

function visitFormer(host: SimulatedHost, service: unknown, removes: boolean): string {
    const { units, files } = service as Readonly<Record<"units" | "files", readonly string[]>>;
    if (!files.some((path) => host.files.has(path))) return "gone";
    const state = units.some((unit) => host.units.get(unit)?.process) ? "running" : "stopped";
    if (removes) host.remove(units, files);
    return state;
}

function setPhase(host: SimulatedHost, run: unknown, phase: unknown): null {
    host.reboot = { run, phase, time: Date.now() / 1000 };
    return null;
}

/** By the name of the function in ansible-templates/library that the code calls. */
const LIBRARY: Readonly<Record<string, (host: SimulatedHost, values: readonly unknown[]) => unknown>> = {
    inspect: (host, [request]) => host.inspect(request as HostRequest),
    report_changes: (host, [args]) => change(host, args as Installation),
    report_simulation: () => ({ system: "debian 12", kind: "possible", unmatched: [] }),
    identify_machine: ({ name, address, units }) => ({
        id: name,
        isSetUp: units.size > 0,
        addresses: { all: [address], lacksOwn: false },
    }),
    apply_users: () => null,
    end_tasks: (host, [ids]) => ((ids as string[]).forEach((id) => host.endedTasks.add(id)), null),
    survey_former: (host, [service]) => visitFormer(host, service, false),
    remove_former: (host, [service]) => visitFormer(host, service, true),
    read_progress: ({ reboot }, [run]) => (reboot?.run === run ? reboot : null),
    begin_reboot: (host, [run]) => setPhase(host, run, "begun"),
    write_phase: (host, [run, phase]) => setPhase(host, run, phase),
    start_reboot: (host, [run]) => (host.boot(), setPhase(host, run, "rebooting")),
    has_rebooted: () => true,
    record_restarts: () => null,
    forget_progress: (host) => setPhase(host, undefined, undefined),
};

/** @param code what follows the library's modules. @returns its output */
export function callLibrary(host: SimulatedHost, code: string): string {
    const name = /^(?:print\(json\.dumps\(|seen = )?(\w+)\(/.exec(code)?.[1] ?? "";
    const call = LIBRARY[name];
    if (call === undefined) throw new Error(`simulated hosts lack the program ${code.slice(0, 200)}`);
    return `${JSON.stringify(call(host, readValues(code)))}\n`;
}

/**
 * A function of programs/backup/mesos_hand_over.py.
 * @param readInput the rest of standard input
 */
export async function callHandOver(
    host: SimulatedHost,
    code: string,
    readInput: () => Promise<string>,
): Promise<string> {
    const [, name, { path, unit }] = readValues(code)[0] as [unknown, string, Record<"path" | "unit", string>];
    const files = [...(host.data.get(path) ?? [])];
    const setRunning = (isRunning: boolean): null => {
        // Enabling and disabling write into /etc/systemd.
        if (host.isReadOnly && !isRunning) host.setUnit(unit, false, true);
        if (host.isReadOnly) throw new ProgramError(`systemctl ${name} ${unit}: Read-only file system`);
        if (host.units.has(unit)) host.setUnit(unit, isRunning);
        return null;
    };
    const calls: Readonly<Record<string, () => unknown>> = {
        survey: () => ({ exists: host.data.has(path), hasFiles: files.length > 0 }),
        measure: () => ({ files: files.length, bytes: files.length }),
        stop: () => setRunning(false),
        start: () => setRunning(true),
        leave_probe: () => null,
        take_probe: () => false,
        send: () => files,
        async receive() {
            host.data.set(path, new Set(JSON.parse(await readInput()) as string[]));
            return files.length > 0 ? `${path}/.pulumi-mesos-restore` : "";
        },
    };
    const call = calls[name];
    if (call === undefined) throw new Error(`simulated hosts lack the program ${name}`);
    return `${JSON.stringify(await call())}\n`;
}
