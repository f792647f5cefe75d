/** What a host needs to run a workload's program. `up` copies it from the installed version, to the paths that its package has. */
import { programDigest } from "../../common/programMark";
import { managedFile, programFile } from "../plan/files";
import type { HostSpec, ManagedFile, ManagedPackage } from "../plan/types";
import { renderTemplate } from "../render/templates";
import type { SiteConfig } from "../schema";

/** A Python environment in `/usr/lib/NAME`. toolchain/workloads.mjs has the fields that only its package needs. */
export interface PythonEnvironment {
    readonly name: string;
    /** Pins every wheel with its hashes. Relative to the package's folder. */
    readonly lockFile: string;
    /** The oldest version on which the lock file installs, e.g. "3.11". @default - any */
    readonly minPython?: string;
    /** Linked into /usr/bin. @default - none */
    readonly commands?: readonly string[];
}

/** The `program.json` of a workload. Its bundle is made from `program/main.ts` beside it. */
export interface HostProgram {
    /** Of its command, its bundle and its package. */
    readonly name: string;
    /** What it needs besides Node.js. @default - nothing */
    readonly packages?: readonly string[];
    /** Further files: by the path below `/usr/lib/NAME`, the path in the package. @default - none */
    readonly files?: Readonly<Record<string, string>>;
}

export const bundleOf = ({ name }: HostProgram): string => `bin/programs/${name}.js`;

type Software = Pick<HostSpec, "packages" | "files">;

/** @param declared a package that the stack file names instead */
export function planProgram(program: HostProgram, declared?: ManagedPackage): Software {
    if (declared !== undefined) return { packages: [declared], files: {} };
    const { name, packages = [], files = {} } = program;
    const all: Record<string, ManagedFile> = {
        [`/usr/bin/${name}`]: managedFile(renderTemplate("program-launch", { name }), "0755"),
        [`/usr/lib/${name}/${name}.js`]: programFile(bundleOf(program)),
    };
    for (const [path, source] of Object.entries(files)) all[`/usr/lib/${name}/${path}`] = programFile(source, "0755");
    return {
        packages: ["nodejs", ...packages].map((needed) => ({ name: needed })),
        files: Object.fromEntries(Object.entries(all).map(([path, file]) => [path, { ...file, isShared: true }])),
    };
}

/** Adds a program for tasks. The agent does not restart for a new version: new tasks use it. */
export function addProgram(agent: HostSpec, program: HostProgram, declared?: ManagedPackage): HostSpec {
    const { packages, files } = planProgram(program, declared);
    const added = packages.filter(({ name }) => agent.packages.every((present) => present.name !== name));
    return { ...agent, packages: [...agent.packages, ...added], files: { ...agent.files, ...files } };
}

function listPipOptions({ python }: SiteConfig): string[] | undefined {
    const source = python?.wheels ?? python?.index;
    if (source === undefined) return undefined;
    // pip asks for this before it uses plain HTTP. The lock file's hashes protect the wheels.
    const trust = source.startsWith("http:") ? ["--trusted-host", new URL(source).hostname] : [];
    return [...(python?.wheels === undefined ? ["--index-url"] : ["--no-index", "--find-links"]), source, ...trust];
}

export function addEnvironment(
    agent: HostSpec,
    { name, lockFile, minPython, commands }: PythonEnvironment,
    site: SiteConfig,
): HostSpec {
    const path = `/usr/local/lib/pulumi-mesos/${name}.txt`;
    const environment = {
        kind: "python",
        source: `file://${path}`,
        sha256: programDigest(lockFile),
        prefix: `/usr/lib/${name}`,
        minPython,
        commands,
        pipOptions: listPipOptions(site),
    } as const;
    return {
        ...agent,
        files: { ...agent.files, [path]: programFile(lockFile) },
        artifacts: [...agent.artifacts, environment],
    };
}
