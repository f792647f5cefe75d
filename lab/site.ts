/** The files of the lab's site in the user's project: its stack file, and those of the examples. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { stringify } from "yaml";
import { asObject, asString } from "../common/json";
import { listTree } from "../common/listTree";
import { PROJECT_DIR } from "../common/project";
import { describeExamples, type Example, examples, FIRST_EXAMPLES, WORK_FOLDER } from "./examples";
import { declareRealSchedulers, schedulerSource } from "./schedulers";
import { LabStackFile } from "./stackFile";

export { deployProgram, findServers } from "./programs";

export interface Lab {
    /** The folder of the user's project. */
    readonly siteDir: string;
    /** Of the host names. */
    readonly prefix: string;
    /** Replaces the default directory, network and host names in a text with those of this lab. */
    readonly localize: (text: string) => string;
    /** Whether the machine has the cgroups with which the lab's Mesos limits tasks. */
    readonly hasCgroupV1: boolean;
    readonly say: (line: string) => void;
}

export interface SiteOptions {
    /** A new stack file gets no examples but those that are named. */
    readonly bare?: boolean;
    readonly example?: readonly string[];
}

const SCHEDULERS = { marathon: "Marathon", metronome: "Metronome" } as const;
const PART_FILE = "site.yaml";

const forBothPools = (fields: string): string => `pools:\n  build:\n${fields}\n  relval:\n${fields}\n`;
/** These are only offers: the hosts share all that the machine has. */
const ROOM_FOR_WORK = forBothPools("    resources: {cpus: 4, memMiB: 4096, diskMiB: 8192}");
const POSIX_ISOLATION = forBothPools(
    "    launcher: posix # this machine lacks cgroup v1, so nothing limits a task\n    isolation: [posix/cpu, posix/mem, disk/du]",
);

const sourceOf = (name: string): string => join(PROJECT_DIR, "examples", name);
const isPart = (name: string): boolean => examples[name]?.ownHosts === undefined;

/** `distribution` in a stack file. The lab's repository serves the package. */
interface MesosDistribution {
    readonly kind: "apt";
    readonly package: string;
    readonly version?: string;
    readonly flavour?: "clusterd";
}

/** The file that the user has named, which lab/settings.mjs checks; undefined for the lab's own Mesos. */
export function realMesos(env = process.env): string | undefined {
    const file = env["PULUMI_MESOS_LAB_MESOS"];
    return file === "" ? undefined : file;
}

export function mesosDistribution(env = process.env): MesosDistribution {
    const file = realMesos(env);
    if (file === undefined) return { kind: "apt", package: "mesos" };
    const readField = (field: string): string =>
        execFileSync("dpkg-deb", ["--field", file, field], { encoding: "utf8" }).trim();
    const name = readField("Package");
    if (/aventer|clusterd/.test(name)) return { kind: "apt", package: name, flavour: "clusterd" };
    // The lab's own package may have the same name.
    return { kind: "apt", package: name, version: readField("Version") };
}

/** Puts the distribution into the text of the bare site. */
export function declareDistribution(text: string, env = process.env): string {
    const fields = Object.entries(mesosDistribution(env)).map(
        ([name, value]) => `${name}: ${name === "version" ? JSON.stringify(value) : String(value)}`,
    );
    return text.replace("{kind: apt, package: mesos}", `{${fields.join(", ")}}`);
}

export class LabSite {
    private readonly file: string;
    private readonly bareText: string;

    public constructor(private readonly lab: Lab) {
        this.file = join(lab.siteDir, "Pulumi.lab.yaml");
        const schema = relative(lab.siteDir, join(PROJECT_DIR, "schema"));
        const text = readFileSync(join(PROJECT_DIR, "lab", "Pulumi.lab.yaml"), "utf8");
        this.bareText = declareDistribution(lab.localize(text)).replace("$schema=../schema", `$schema=./${schema}`);
    }

    private readStackFile(): LabStackFile {
        return new LabStackFile(existsSync(this.file) ? readFileSync(this.file, "utf8") : this.bareText, this.bareText);
    }

    private readPart(name: string): string {
        return this.lab.localize(readFileSync(join(sourceOf(name), PART_FILE), "utf8"));
    }

    /** Files that exist belong to the user. Those in an example's folder `lab` come first. */
    private copyFiles(name: string): void {
        const source = sourceOf(name);
        const folder = join(this.lab.siteDir, WORK_FOLDER, name);
        const files = listTree(source).filter(
            (file) => file !== PART_FILE && !file.includes("node_modules") && statSync(join(source, file)).isFile(),
        );
        for (const file of [...files.filter((one) => one.startsWith("lab/")), ...files]) {
            const copy = join(folder, file.replace(/^lab\//, ""));
            if (existsSync(copy)) continue;
            const text = this.lab
                .localize(readFileSync(join(source, file), "utf8"))
                .replace("../../bin/plugin", relative(folder, join(PROJECT_DIR, "bin", "plugin")))
                .replace(/"pulumi-mesos": "[^"]*"/, `"pulumi-mesos": "file:${relative(folder, PROJECT_DIR)}"`);
            mkdirSync(dirname(copy), { recursive: true });
            writeFileSync(copy, text);
        }
    }

    private addParts(stackFile: LabStackFile, names: readonly string[]): void {
        const before = stackFile.declaration;
        stackFile.add(ROOM_FOR_WORK);
        for (const name of names) stackFile.add(this.readPart(name));
        for (const kind of ["marathon", "metronome"] as const)
            if (kind in stackFile.declaration && !(kind in before))
                stackFile.add(stringify({ [kind]: schedulerSource(kind) }));
    }

    /** Creates the stack file, and adds the examples that are asked for. Otherwise an existing one is left alone. */
    public write({ bare = false, example = [] }: SiteOptions): void {
        const { prefix, hasCgroupV1, say } = this.lab;
        const distribution = mesosDistribution();
        const isNew = !existsSync(this.file);
        const asked = example.flatMap((name) => [...(examples[name]?.after ?? []), name]);
        const names = [...(isNew && !bare ? FIRST_EXAMPLES : []), ...asked];
        const parts = names.filter(isPart);
        const before = isNew ? undefined : readFileSync(this.file, "utf8");
        let text = before ?? this.bareText;
        if (isNew || parts.length > 0) {
            const stackFile = this.readStackFile();
            if (isNew && !hasCgroupV1 && distribution.flavour !== "clusterd") {
                stackFile.add(POSIX_ISOLATION);
                say(
                    "note: Mesos 1.11 needs cgroup v1 to limit tasks, and this machine lacks it. The agents use POSIX isolation",
                );
            }
            if (parts.length > 0) this.addParts(stackFile, parts);
            text = stackFile.text;
        }
        if (realMesos() !== undefined && !text.includes(distribution.version ?? distribution.package))
            say(`warning: the stack file declares another Mesos; to run yours, use ${JSON.stringify(distribution)}`);
        const real = declareRealSchedulers(text, prefix);
        for (const note of real.notes) say(`warning: ${note}`);
        for (const name of names) this.copyFiles(name);
        if (real.text === before) return;
        writeFileSync(this.file, real.text);
        say(`wrote ${this.file}: the lab's site, yours to change`);
    }

    /** The names of the sections under `workloads`; none if the stack file has errors, which `up` reports. */
    public listWorkloads(): string[] {
        try {
            return Object.keys(asObject(this.readStackFile().declaration["workloads"]));
        } catch {
            return [];
        }
    }

    /** The examples among these that are Pulumi projects of their own. */
    public listPrograms(
        names: readonly string[] = Object.keys(examples),
    ): { name: string; folder: string; hosts: string[] }[] {
        return names
            .filter((name) => !isPart(name))
            .map((name) => ({
                name,
                folder: join(this.lab.siteDir, WORK_FOLDER, name),
                hosts: (examples[name]?.ownHosts ?? []).map(this.lab.localize),
            }))
            .filter(({ folder }) => existsSync(folder));
    }

    /** What to look at and to try: of the examples that are named, or else of all that the site has. */
    public describe(named: readonly string[]): string {
        const stackFile = this.readStackFile();
        const present = Object.keys(examples).filter((name) => isPart(name) && stackFile.has(this.readPart(name)));
        const shown = (named.length > 0 ? named : present).flatMap((name): Example | [] => examples[name] ?? []);
        const standIns = Object.entries(SCHEDULERS).flatMap(([kind, title]) =>
            asString(asObject(stackFile.declaration[kind])["program"]).endsWith("-stand-in") ? [title] : [],
        );
        return this.lab.localize(describeExamples(shown, present.includes("dds") ? [...standIns, "DDS"] : standIns));
    }
}
