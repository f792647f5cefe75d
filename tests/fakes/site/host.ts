/** A simulated host: its files, its services with the settings that they have loaded, and its work's data. */
import { dirname } from "node:path";
import type { FileState, HostRequest, Observation } from "../../../provider/host/inspect";

interface File extends FileState {
    readonly content: string;
}

/** One start of a service. */
export interface Process {
    /** The host's files at that time. */
    readonly files: ReadonlyMap<string, File>;
}

interface Unit {
    isEnabled: boolean;
    process: Process | undefined;
}

/** As `completeRequest` in provider/host/change.ts makes it. */
export interface ChangeRequest extends HostRequest {
    readonly contents: Readonly<Record<string, string>>;
}

/** A program on the host has failed. */
export class ProgramError extends Error {}

export const readSetting = (process: Process | undefined, path: string): string =>
    process?.files.get(path)?.content ?? "";

const mapValues = <T, U>(record: Readonly<Record<string, T>>, map: (name: string) => U | undefined) =>
    Object.fromEntries(
        Object.keys(record).flatMap((name) => {
            const value = map(name);
            return value === undefined ? [] : [[name, value] as const];
        }),
    );

export class SimulatedHost {
    public readonly files = new Map<string, File>();
    public readonly units = new Map<string, Unit>();
    /** The names of the files in each directory of a workload. */
    public readonly data = new Map<string, Set<string>>();
    /** What jobs have noted when they started. */
    public readonly starts: string[] = [];
    /** The ids of the tasks whose processes were ended on the host. */
    public readonly endedTasks = new Set<string>();
    public readonly packages = new Map<string, string>();
    public readonly artifacts = new Set<string>();
    public isReadOnly = false;
    public boots = 1;
    /** Its agent's checkpointed id. */
    public agentId: string | undefined;
    /** The record of `pulumi-mesos reboot`. */
    public reboot: { readonly run: unknown; readonly phase: unknown; readonly time: number } | undefined;
    private readonly directories = new Map<string, Omit<FileState, "sha256">>();
    private readonly users = new Set<string>();

    public constructor(
        public readonly name: string,
        public readonly address: string,
    ) {}

    /** @param name without `.service` */
    public findProcess(name: string): Process | undefined {
        return this.units.get(`${name}.service`)?.process;
    }

    public setUnit(name: string, isRunning: boolean, isEnabled = isRunning): void {
        const process = isRunning ? (this.units.get(name)?.process ?? { files: new Map(this.files) }) : undefined;
        this.units.set(name, { isEnabled, process });
    }

    /** @param whileDown lets the other servers notice */
    public restart(name: string, whileDown: () => void): void {
        const unit = this.units.get(name);
        if (unit?.process === undefined) return;
        unit.process = undefined;
        whileDown();
        unit.process = { files: new Map(this.files) };
    }

    public boot(): void {
        this.boots++;
        for (const unit of this.units.values())
            unit.process = unit.isEnabled ? { files: new Map(this.files) } : undefined;
    }

    private isStale(name: string, { units }: HostRequest): boolean {
        const loaded = this.units.get(name)?.process?.files;
        const hasChanged = (path: string): boolean => loaded?.get(path)?.sha256 !== this.files.get(path)?.sha256;
        return loaded !== undefined && (units[name]?.restartOn ?? []).some(hasChanged);
    }

    public inspect(request: HostRequest): Observation {
        const describeFile = (path: string): FileState | null => {
            const file = this.files.get(path);
            return file ? { sha256: file.sha256, mode: file.mode, owner: file.owner, group: file.group } : null;
        };
        const readChanged = (path: string): string | undefined => {
            const file = this.files.get(path);
            return file && file.sha256 !== request.files[path]?.sha256 ? btoa(file.content) : undefined;
        };
        const describeUnit = (name: string) => {
            const { isEnabled = false, process } = this.units.get(name) ?? {};
            const state = process ? "active (running)" : "inactive (dead)";
            return { enabled: isEnabled, active: process !== undefined, state, stale: this.isStale(name, request) };
        };
        return {
            os: "debian",
            osVersion: "12",
            osLike: [],
            osName: "a simulated host",
            packageManager: "apt",
            architecture: "x86_64",
            uid: 0,
            systemd: true,
            time: Date.now() / 1000,
            cgroup: "v1",
            freeMiB: mapValues(request.freeMiB, () => 1e6),
            packages: Object.fromEntries(this.packages),
            files: mapValues(request.files, describeFile),
            contents: mapValues(request.files, readChanged),
            directories: mapValues(request.directories, (path) => this.directories.get(path)),
            users: Object.fromEntries([...this.users].map((name) => [name, 900])),
            units: mapValues(request.units, describeUnit),
            artifacts: [...this.artifacts],
            present: request.probe.filter((path) =>
                path.endsWith("/latest") ? this.agentId !== undefined : this.directories.has(dirname(path)),
            ),
        };
    }

    private writeFiles({ files, contents, directories, users }: ChangeRequest): string[] {
        for (const { name } of users) this.users.add(name);
        for (const [path, state] of Object.entries(directories)) this.directories.set(path, state);
        const changed = Object.entries(files).filter(([path, { sha256 }]) => this.files.get(path)?.sha256 !== sha256);
        for (const [path, state] of changed) {
            this.requireWritable(path);
            const content = atob(contents[path] ?? "");
            this.files.set(path, { ...state, content });
        }
        return changed.map(([path]) => `wrote ${path}`);
    }

    private requireWritable(path: string): void {
        if (this.isReadOnly && /^\/etc\/(systemd|mesos)/.test(path))
            throw new ProgramError(`[Errno 30] Read-only file system: '${path}'`);
    }

    public remove(units: readonly string[], files: readonly string[]): string[] {
        const present = [
            ...units.filter((name) => this.units.delete(name)),
            ...files.filter((path) => this.files.has(path)),
        ];
        for (const path of files.filter((one) => this.files.has(one))) {
            this.requireWritable(path);
            this.files.delete(path);
        }
        return present.map((name) => `removed ${name}`);
    }

    /** As `converge` in host_state.py. @returns the changes */
    public converge(request: ChangeRequest, phase: string): string[] {
        const forgetsAgent = request.forget.some((path) => path.endsWith("/latest"));
        if (phase === "remove") {
            const removed = this.remove(Object.keys(request.units), Object.keys(request.files));
            if (forgetsAgent) this.agentId = undefined;
            return removed;
        }
        const changes = this.writeFiles(request);
        if (phase === "files") return changes;
        if (forgetsAgent) this.agentId = undefined;
        for (const [name, { enabled, active }] of Object.entries(request.units)) {
            const before = this.units.get(name)?.process;
            if (forgetsAgent || this.isStale(name, request)) this.setUnit(name, false);
            this.setUnit(name, active, enabled);
            if (this.units.get(name)?.process !== before) changes.push(`${active ? "started" : "stopped"} ${name}`);
        }
        return [...changes, ...this.remove(request.left?.units ?? [], request.left?.files ?? [])];
    }
}
