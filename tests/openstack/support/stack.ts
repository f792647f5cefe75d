/** The stacks of this tier: their files, their state in the run's own folder, and the Pulumi commands on them. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parse, stringify } from "yaml";
import type { Endpoint } from "../../../clients/http/group";
import { checkAnnounced } from "../../e2e/support/announced";
import { copyDir, ROOT } from "../../e2e/support/places";
import { must, type Result, Running, type RunOptions } from "../../e2e/support/processes";
import type { Site } from "../../e2e/support/stack";
import { tell } from "../../e2e/support/steps";

/** As in lab/settings.mjs. */
export const HYBRID = "/var/lib/pulumi-mesos/hybrid";
export const CLOUDS_FILE = "/var/lib/pulumi-mesos/openstack/clouds.yaml";

export interface CloudSite extends Site {
    openstack: Record<string, Record<string, unknown>>;
}

interface StackFile {
    readonly config: { readonly "pulumi-mesos:site": CloudSite };
}

interface StateResource {
    readonly urn: string;
    readonly type: string;
    readonly id?: string;
}

export interface Outputs {
    readonly workloads: Readonly<Record<"marathon" | "metronome", Endpoint>>;
    readonly operator: { readonly principal: string; readonly secret: string };
}

const NOW = ["--yes", "--non-interactive", "--skip-preview"];

/** How long the slowest of each kind of resource took, from what `up` has said: where the time goes. */
export function slowest(text: string): string {
    const seconds = new Map<string, number[]>();
    for (const [, kind = "", amount = "", unit] of text.matchAll(/:(\w+) +\S+ created \((\d+(?:\.\d+)?)(ms|s)\)/g)) {
        seconds.set(kind, [...(seconds.get(kind) ?? []), Number(amount) / (unit === "ms" ? 1000 : 1)]);
    }
    return [...seconds].map(([kind, all]) => `${all.length} ${kind} at most ${Math.max(...all)} s`).join("; ");
}

/** A new private key of age, in a file. @returns its public half */
export async function newKey(file: string): Promise<string> {
    await must("age-keygen", ["-o", file]);
    return /age1\w+/.exec(readFileSync(file, "utf8"))?.[0] ?? "";
}

/** One stack. */
export class Stack {
    private known: Promise<Outputs> | undefined;

    /**
     * @param name The stack's name
     * @param source Path of the stack file that every declaration begins from
     * @param cloudsFile Where the clouds' credentials are
     * @param variables Further variables of every command, such as another backend
     */
    public constructor(
        private readonly name: string,
        private readonly source: string,
        private readonly cloudsFile = (): string => CLOUDS_FILE,
        private readonly variables = (): NodeJS.ProcessEnv => ({}),
    ) {}

    /** Writes the site's declaration with a change; without one, as its source is. What else the stack file has stays. */
    public declare(change: (site: CloudSite) => void = () => undefined): void {
        const file = join(copyDir(), `Pulumi.${this.name}.yaml`);
        const text = readFileSync(this.source, "utf8");
        const site = (parse(text) as StackFile).config["pulumi-mesos:site"];
        change(site);
        const before = existsSync(file) ? (parse(readFileSync(file, "utf8")) as StackFile) : undefined;
        writeFileSync(file, stringify({ ...before, config: { ...before?.config, "pulumi-mesos:site": site } }));
    }

    /** A Pulumi command the way `npm run -s pulumi --` runs it. */
    public start(args: readonly string[], timeoutSec = 1100): Running {
        tell(`pulumi ${args.join(" ")}`);
        const all = ["cli/pulumi-mesos.mjs", ...args, "--stack", this.name, "--color", "never"];
        return new Running(`pulumi ${args[0] ?? ""}`, process.execPath, all, this.surroundings(timeoutSec));
    }

    private surroundings(timeoutSec: number): RunOptions {
        const state = join(copyDir(), "state");
        mkdirSync(state, { recursive: true });
        return {
            cwd: copyDir(),
            timeoutSec,
            env: {
                ...process.env,
                PULUMI_BACKEND_URL: pathToFileURL(state).href,
                PULUMI_CONFIG_PASSPHRASE: "hybrid",
                OS_CLIENT_CONFIG_FILE: this.cloudsFile(),
                ...this.variables(),
            },
        };
    }

    /** `backup`, `restore` or `adopt`, which must succeed. @returns what it wrote */
    public async rescue(...args: string[]): Promise<string> {
        tell(args.join(" "));
        const all = ["cli/pulumi-mesos.mjs", ...args, "--stack", this.name];
        const { code, text } = await new Running("rescue", process.execPath, all, this.surroundings(1100)).ended;
        if (code !== 0) {
            throw new Error(`${args.join(" ")}: exit status ${code}\n${text}`);
        }
        return text;
    }

    /** A verb of `pulumi-mesos`. */
    public runVerb(...args: string[]): Promise<Result> {
        tell(`pulumi-mesos ${args.join(" ")}`);
        const all = [join("bin", "pulumi-mesos.js"), ...args, "--stack", this.name];
        return new Running("pulumi-mesos", process.execPath, all, this.surroundings(600)).ended;
    }

    /** The state is lost, the stack file is not. */
    public async forget(): Promise<void> {
        this.known = undefined;
        await this.succeeds("stack", "rm", "--force", "--yes", "--preserve-config");
    }

    public run(...args: string[]): Promise<Result> {
        return this.start(args).ended;
    }

    /** A Pulumi command that must succeed. @returns what it wrote */
    private async succeeds(...args: string[]): Promise<Result> {
        const result = await this.run(...args);
        if (result.code !== 0) {
            throw new Error(`pulumi ${args[0] ?? ""}: exit status ${result.code}\n${result.text}`);
        }
        return result;
    }

    public async init(): Promise<void> {
        await this.succeeds("stack", "init");
    }

    public async setSecret(name: string, input: string): Promise<void> {
        const args = ["toolchain/pulumi.mjs", "config", "set", "--secret", name, "--stack", this.name];
        await must(process.execPath, args, { ...this.surroundings(120), input });
    }

    public startUp(...more: string[]): Running {
        return this.start(["up", ...NOW, "--suppress-outputs", ...more]);
    }

    /** An `up` that must fail. @returns what it says */
    public async upFails(...more: string[]): Promise<string> {
        const { code, text } = await this.startUp(...more).ended;
        if (code === 0) {
            throw new Error(`pulumi up ended well\n${text}`);
        }
        return text;
    }

    public async up(...more: string[]): Promise<string> {
        const flags = more.includes("--expect-no-changes") ? NOW : NOW.filter((flag) => flag !== "--skip-preview");
        return checkAnnounced((await this.succeeds("up", ...flags, "--suppress-outputs", ...more)).text, tell);
    }

    public async destroy(): Promise<string> {
        this.known = undefined;
        return (await this.succeeds("destroy", ...NOW)).text;
    }

    public async preview(...more: string[]): Promise<string> {
        return (await this.succeeds("preview", "--non-interactive", "--diff", "--suppress-outputs", ...more)).text;
    }

    /** Nothing to do, seen three times in a row: by a preview, an `up`, and an `up` that looks at everything first. */
    public async changesNothing(): Promise<void> {
        await this.preview("--expect-no-changes");
        await this.up("--expect-no-changes");
        await this.up("--refresh", "--expect-no-changes");
    }

    /** Ids of the state's OpenStack resources, by type, such as `compute/instance:Instance`. */
    public async idsInState(): Promise<Map<string, string[]>> {
        const { deployment } = JSON.parse((await this.succeeds("stack", "export")).stdout) as {
            deployment: { resources?: StateResource[] };
        };
        const byType = new Map<string, string[]>();
        for (const { type, id = "" } of deployment.resources ?? []) {
            const short = type.replace(/^openstack:/, "");
            byType.set(short, [...(byType.get(short) ?? []), id]);
        }
        return byType;
    }

    /** They stay the same until the stack is destroyed or its state lost: asking the engine takes seconds, and health asks often. */
    public async outputs(): Promise<Outputs> {
        this.known ??= this.succeeds("stack", "output", "--show-secrets", "--json").then(
            ({ stdout }) => JSON.parse(stdout) as Outputs,
        );
        return this.known;
    }
}

/** The hybrid site, as an administrator has it from `pulumi-mesos lab openstack`. */
export const hybrid = new Stack("lab-openstack", join(ROOT, "lab", "Pulumi.lab-openstack.yaml"));

/** That site with one registered agent, and with this many instances in their pool. */
export function declareHybrid(count = 1, more: (site: CloudSite) => void = () => undefined): void {
    hybrid.declare((site) => {
        const { "vm[1-2]": machines, "hy[1-2]": registered, ...others } = site.hosts;
        const isOne = count === 1;
        const range = isOne ? "vm1" : `vm[1-${count}]`;
        site.hosts = {
            ...others,
            [range]: { ...machines },
            hy1: { ...registered, address: "10.214.0.11" },
        };
        Object.assign(site.pools["virtual"] ?? {}, { hosts: [range] });
        Object.assign(site.pools["metal"] ?? {}, { hosts: ["hy1"] });
        more(site);
    });
}
