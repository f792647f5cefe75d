/** A stack of the real engine in a folder of its own: file backend, the program's bundle, the plugin over fake hosts. */
import { spawnSync } from "node:child_process";
import {
    chmodSync,
    cpSync,
    existsSync,
    mkdirSync,
    mkdtempSync,
    readFileSync,
    rmSync,
    symlinkSync,
    writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { parse, stringify } from "yaml";
import { nameOf } from "../../clients/pulumiUrn";
import { memoryEnv } from "../../stack/engine/checkpoints";
import { applyChanges } from "../support/changes";
import { shared } from "./shared";

const root = join(__dirname, "..", "..");

export type Site = Record<string, unknown>;

/** The site of a stack file of this project. */
export function siteOf(file: string): Site {
    const stack = parse(readFileSync(join(root, file), "utf8")) as { config: Record<string, Site> };
    return stack.config["pulumi-mesos:site"] ?? {};
}

export const LAB = siteOf("lab/Pulumi.lab.yaml");

/** A copy of {@link LAB} with changes, as for {@link applyChanges}. */
export const labWith = (changes: Site): Site => applyChanges(changes, structuredClone(LAB));

/** The value of the secret `token` in {@link Stack.deployedLab}. */
export const TOKEN = "geheim-und-lang";

/** The generated secrets of {@link Stack.deployedLab}, by name. */
export const readLabSecrets = (): Record<string, string> =>
    JSON.parse(readFileSync(join(shared().dir, "secrets.json"), "utf8")) as Record<string, string>;

/** Those of the lab's secrets that stand in a text. */
export const findLabSecrets = (text: string): string[] =>
    [TOKEN, ...Object.values(readLabSecrets())].filter((secret) => text.includes(secret));

/** What a deployment leaves in a stack's folder. */
const DEPLOYED = ["state", "hosts", "Pulumi.test.yaml"];

export interface Result {
    readonly ok: boolean;
    /** Standard output and error, without colours. */
    readonly text: string;
}

export interface ToolResult {
    readonly status: number | null;
    readonly stdout: string;
    readonly stderr: string;
}

interface DecryptedState {
    readonly deployment: {
        readonly resources: readonly {
            readonly urn: string;
            readonly outputs?: Partial<Record<"value" | "key", { readonly plaintext?: string }>>;
        }[];
    };
}

interface FakeFiles {
    readonly files: Readonly<Record<string, { content: string }>>;
}

/** What users have, and most suites save for the time that it takes. */
export interface StackOptions {
    /** The stack's key is made from a passphrase. */
    readonly hasPassphrase?: boolean;
    /** Of keys that are made from one. */
    readonly passphrase?: string;
    /** `npm run pulumi` in front of the engine, and a plugin that is a process of its own: for engines that are killed. */
    readonly hasOwnProcesses?: boolean;
}

/** One life of the plugin in the process of `tests/fakes/warm.ts`: to the engine it is this process, with its port and its end. */
const lifeAt = (port: number): string => `#!/bin/bash
exec 3<>/dev/tcp/127.0.0.1/${port}
{ env -0; printf '\\0'; } >&3
IFS= read -r port <&3
echo "$port"
read -r _ <&3
`;

export class Stack {
    public readonly dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-engine-"));
    public readonly hosts = join(this.dir, "hosts");
    /** Programs that take the place of this machine's own. */
    public readonly tools = join(this.dir, "tools");
    private readonly shared = shared();
    private readonly hasOwnProcesses: boolean;
    private moreEnv: Readonly<Record<string, string>> = {};

    private readonly passphrase: string;

    public constructor(site: Site, options: StackOptions = {}) {
        const { hasPassphrase = false, hasOwnProcesses = false, passphrase = "only for the tests" } = options;
        this.hasOwnProcesses = hasOwnProcesses;
        this.passphrase = passphrase;
        mkdirSync(this.hosts);
        symlinkSync(join(root, "node_modules"), join(this.dir, "node_modules"));
        this.plugins("mesos");
        this.plugin("mesos", hasOwnProcesses ? this.processOf("plugin") : lifeAt(this.shared.pluginPort));
        if (hasPassphrase) {
            mkdirSync(join(this.dir, "state"));
            this.declare(site);
            this.pulumi("stack", "init", "test");
        } else {
            cpSync(this.shared.begun, this.dir, {
                recursive: true,
                filter: (file) => !file.endsWith("Pulumi.yaml"),
            });
            this.declare(site);
        }
    }

    /** A copy of the stack on which `setup.ts` has deployed {@link LAB}. */
    public static deployedLab(): Stack {
        const stack = new Stack(LAB);
        for (const name of DEPLOYED)
            cpSync(join(stack.shared.dir, "lab", name), join(stack.dir, name), { recursive: true });
        return stack;
    }

    /** Makes this stack the one that {@link Stack.deployedLab} copies. */
    public saveAsLab(): void {
        for (const name of DEPLOYED)
            cpSync(join(this.dir, name), join(this.shared.dir, "lab", name), { recursive: true });
    }

    /** Says which plugins are fakes; the others are the engine's own. */
    private plugins(...names: string[]): void {
        const project = parse(readFileSync(join(root, "Pulumi.yaml"), "utf8")) as Record<string, unknown>;
        const plugins = { providers: names.map((name) => ({ name, path: `./${name}-plugin` })) };
        writeFileSync(
            join(this.dir, "Pulumi.yaml"),
            stringify({ ...project, main: join(root, "bin", "index.js"), plugins }),
        );
    }

    private plugin(name: string, program: string): void {
        const dir = join(this.dir, `${name}-plugin`);
        const file = join(dir, `pulumi-resource-${name}`);
        mkdirSync(dir);
        writeFileSync(file, program);
        chmodSync(file, 0o755);
    }

    /** @param fake of tests/fakes */
    private processOf(fake: string): string {
        return `#!/bin/sh\nexec node ${join(this.shared.dir, `${fake}.js`)} "$@"\n`;
    }

    /** An `up` in a cloud that makes whatever it is asked for; afterwards the real plugin says what a change is to it. */
    public upInCloud(): Result {
        this.plugin("openstack", this.processOf("openstackPlugin"));
        this.plugins("mesos", "openstack");
        // To write the state of so many resources at every step would be half of the work. As previews, this run can do without.
        this.moreEnv = this.shared.previewEnv;
        const result = this.up();
        this.moreEnv = {};
        this.plugins("mesos");
        return result;
    }

    /** Sets a plain value. The rest of the stack file stays. */
    public setValue(name: string, value: unknown): void {
        const file = join(this.dir, "Pulumi.test.yaml");
        const present = existsSync(file) ? (parse(readFileSync(file, "utf8")) as { config?: object }) : {};
        writeFileSync(file, stringify({ ...present, config: { ...present.config, [`pulumi-mesos:${name}`]: value } }));
    }

    public declare(site: Site): void {
        this.setValue("site", site);
    }

    /** Writes a file of apps or jobs. @param path in the stack's folder */
    public writeDefinition(path: string, definition: object): void {
        mkdirSync(dirname(join(this.dir, path)), { recursive: true });
        writeFileSync(join(this.dir, path), JSON.stringify(definition));
    }

    /** Replaces the project's program with JavaScript that has the package as `mesos`, and the SDK as `pulumi`. */
    public useProgram(code: string): void {
        this.replaceProgram(`const mesos = require(${JSON.stringify(join(root, "bin", "api.js"))});\n${code}`, {});
    }

    /** The same without the package. It starts a second sooner, with the SDK's bundle. */
    public useBareProgram(code: string): void {
        // With other options of V8 than in Pulumi.yaml, the bundle's code cache would be written again.
        this.replaceProgram(code, { nodeargs: `--min-semi-space-size=16 --require ${join(root, "bin", "start.js")}` });
    }

    private replaceProgram(code: string, options: object): void {
        writeFileSync(join(this.dir, "program.js"), `const pulumi = require("@pulumi/pulumi");\n${code}\n`);
        const file = join(this.dir, "Pulumi.yaml");
        const runtime = { name: "nodejs", options: { typescript: false, ...options } };
        writeFileSync(
            file,
            stringify({ ...(parse(readFileSync(file, "utf8")) as object), runtime, main: "program.js" }),
        );
    }

    private run(program: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): ToolResult {
        const { status, stdout, stderr } = spawnSync(program, args, {
            encoding: "utf8",
            timeout: 300_000,
            maxBuffer: 1 << 28,
            env: { ...this.env(), ...env },
        });
        return { status, stdout, stderr };
    }

    /** What a program needs to work on this stack. */
    public env(): NodeJS.ProcessEnv {
        const env = { ...process.env, ...this.shared.env, ...this.moreEnv };
        const clouds = join(this.dir, "clouds.yaml");
        return {
            ...env,
            PATH: `${this.tools}:${env.PATH ?? ""}`,
            PULUMI_BACKEND_URL: `file://${join(this.dir, "state")}`,
            PULUMI_CONFIG_PASSPHRASE: this.passphrase,
            FAKE_HOSTS: this.hosts,
            // Never asked: a preview of virtual machines needs no OpenStack.
            OS_AUTH_URL: "http://127.0.0.1:1/v3",
            ...(existsSync(clouds) && { OS_CLIENT_CONFIG_FILE: clouds }),
            // The OpenStack plugin only warns of an input of the wrong type, for now.
            PULUMI_ERROR_TYPE_CHECKER: "true",
        };
    }

    public pulumi(...args: string[]): Result {
        const all = ["-C", this.dir, ...args, "--color", "never", "--non-interactive"];
        const { status, stdout, stderr } = this.hasOwnProcesses
            ? this.run(process.execPath, [join(root, "toolchain", "pulumi.mjs"), ...all])
            : this.run(this.shared.pulumi, all, args[0] === "preview" ? this.shared.previewEnv : memoryEnv(0));
        return { ok: status === 0, text: `${stdout}${stderr}` };
    }

    /** A verb of `pulumi-mesos`, on this stack. */
    public tool(name: string, ...args: string[]): ToolResult {
        return this.run(process.execPath, [
            join(root, "cli", "pulumi-mesos.mjs"),
            name,
            "-s",
            "test",
            "-C",
            this.dir,
            ...args,
        ]);
    }

    public preview(...args: string[]): Result {
        return this.pulumi("preview", "-s", "test", "--diff", ...args);
    }

    public up(...args: string[]): Result {
        return this.pulumi("up", "-s", "test", "--yes", "--skip-preview", ...args);
    }

    /** An `up` that must succeed. @returns its output */
    public deploy(...args: string[]): string {
        const { ok, text } = this.up(...args);
        if (!ok) throw new Error(text);
        return text;
    }

    /** The text of the state, as the backend keeps it. */
    public readState(): string {
        return readFileSync(join(this.dir, "state", ".pulumi", "stacks", "pulumi-mesos", "test.json"), "utf8");
    }

    /** The generated secrets and the certificates' keys, by the names of their resources. */
    public readSecrets(): Record<string, string> {
        const { text } = this.pulumi("stack", "export", "-s", "test", "--show-secrets");
        return Object.fromEntries(
            (JSON.parse(text) as DecryptedState).deployment.resources.flatMap(({ urn, outputs }) => {
                const plaintext = (outputs?.value ?? outputs?.key)?.plaintext;
                return plaintext === undefined ? [] : [[nameOf(urn), JSON.parse(plaintext) as string] as const];
            }),
        );
    }

    /** What was done to the hosts since the last call, in order. */
    public done(): string[] {
        const log = join(this.hosts, "log");
        const lines = existsSync(log) ? readFileSync(log, "utf8").trim().split("\n") : [];
        rmSync(log, { force: true });
        return lines;
    }

    public readFile(host: string, path: string): string {
        const there = JSON.parse(readFileSync(join(this.hosts, `${host}.json`), "utf8")) as FakeFiles;
        return there.files[path]?.content ?? "";
    }

    public editFile(host: string, path: string, content: string): void {
        const file = join(this.hosts, `${host}.json`);
        const there = JSON.parse(readFileSync(file, "utf8")) as FakeFiles;
        const edited = there.files[path];
        if (edited === undefined) {
            throw new Error(`${host} has no ${path}`);
        }
        edited.content = content;
        writeFileSync(file, JSON.stringify(there));
    }

    /** The clock of what makes certificates. */
    public setDays(days: number): void {
        writeFileSync(join(this.hosts, "days"), String(days));
    }

    /** The host's agent starts, but never registers. */
    public setIll(host: string, ill: boolean): void {
        const mark = join(this.hosts, `${host}.json.ill`);
        if (ill) {
            writeFileSync(mark, "");
        } else {
            rmSync(mark);
        }
    }

    /** SSH to the host fails. */
    public setDead(host: string, dead: boolean): void {
        const mark = join(this.hosts, `${host}.json.dead`);
        if (dead) {
            writeFileSync(mark, "");
        } else {
            rmSync(mark);
        }
    }

    public remove(): void {
        rmSync(this.dir, { recursive: true, force: true });
    }
}
