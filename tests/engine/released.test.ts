/**
 * What released versions have written still opens: each folder `tests/released/COMMIT/NAME` holds a site's declaration and its exported
 * state, as the version of that commit left them, and most hold a backup. The sites themselves, with their keys, are gone.
 */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { decryptWith } from "../../clients/age";
import { parseExport } from "../../clients/pulumiState";
import { nameOf } from "../../clients/pulumiUrn";
import { asObject } from "../../common/json";
import { readNodes } from "../../operations/rescue/archive";
import { version } from "../../package.json";
import { listDeployedServices } from "../../site/deployed/resources";
import { addArguments, addLines, readChoices } from "../support/keepingLines";
import { Stack } from "./stack";

interface Preview {
    readonly steps: readonly { readonly op: string; readonly urn: string }[];
    readonly diagnostics?: readonly { readonly message: string }[];
}

const RELEASED = join(__dirname, "..", "released");

const CLOUD_PROJECT = { recorded: "ecddc106840048549f059e399e10cbcb", fake: "0123" };

class ReleasedSite {
    public readonly files: string;
    public readonly stack: Stack;
    public readonly name: string;
    /** As JavaScript. @default - the stack file declares the site */
    private readonly program?: string;

    public constructor(folder: string) {
        this.files = join(RELEASED, folder);
        const read = (name: string): string => readFileSync(join(this.files, name), "utf8");
        const text = read("stack-export.json").replaceAll(CLOUD_PROJECT.recorded, CLOUD_PROJECT.fake);
        const resources = parseExport(text);
        const [, name = "", project = ""] = /^urn:pulumi:(.+?)::(.+?)::/.exec(resources[0]?.urn ?? "") ?? [];
        this.name = name;
        this.stack = new Stack({}, { passphrase: read("passphrase").trim() });
        const { dir, hosts } = this.stack;
        const projectFile = join(dir, "Pulumi.yaml");
        const projectText = readFileSync(projectFile, "utf8").replace(/^name: .*/m, `name: ${project}`);
        cpSync(this.files, dir, { recursive: true });
        writeFileSync(projectFile, projectText);
        if (existsSync(join(this.files, "index.ts"))) {
            this.program = read("index.ts")
                .replace(/import (\{[^}]*\}) from "pulumi-mesos"/, "const $1 = mesos")
                .replaceAll("export const ", "exports.");
            this.stack.useProgram(this.program);
        }
        // The OpenStack plugin needs the entry, although a preview never asks the cloud.
        const clouds = { "lab-one": { auth: { auth_url: this.stack.env()["OS_AUTH_URL"] } } };
        writeFileSync(join(dir, "clouds.yaml"), JSON.stringify({ clouds }));
        const stacks = join(dir, "state", ".pulumi", "stacks", project);
        mkdirSync(stacks, { recursive: true });
        const { deployment } = JSON.parse(text) as { deployment: object };
        const checkpoint = { stack: `organization/${project}/${name}`, latest: deployment };
        writeFileSync(join(stacks, `${name}.json`), JSON.stringify({ version: 3, checkpoint }));
        // A preview refuses to restart masters or a single ZooKeeper that have lost their data.
        const servers = ["zookeeper", "mesosMaster"].flatMap((kind) => listDeployedServices(resources, kind));
        const directories = Object.fromEntries(
            servers.flatMap(({ resource }) => Object.entries(asObject(resource.inputs?.["directories"]))),
        );
        for (const { host } of servers)
            writeFileSync(
                join(hosts, `${host}.json`),
                JSON.stringify({ files: {}, directories, units: {}, packages: [], users: [] }),
            );
    }

    public preview() {
        const { ok, text } = this.stack.pulumi("preview", "--stack", this.name, "--json");
        const { steps, diagnostics = [] } = JSON.parse(text.slice(0, text.lastIndexOf("\n}") + 2)) as Preview;
        return {
            ok,
            text: diagnostics.map(({ message }) => message).join("\n"),
            changes: steps.filter(({ op }) => op !== "same").map(({ op, urn }) => `${op} ${nameOf(urn)}`),
        };
    }

    /** Adds the keeping lines that a first preview asks for. */
    public previewAsDeployed(): ReturnType<ReleasedSite["preview"]> {
        const first = this.preview();
        const choices = readChoices(first.text);
        if (choices.length === 0) return first;
        expect(first.changes).toEqual([]);
        const file = join(this.stack.dir, `Pulumi.${this.name}.yaml`);
        if (this.program !== undefined) this.stack.useProgram(addArguments(this.program, choices));
        else writeFileSync(file, addLines(readFileSync(file, "utf8"), choices));
        return this.preview();
    }

    /** A verb that reads the backups. */
    public run(verb: string, ...args: string[]) {
        // The hosts are gone.
        mkdirSync(this.stack.tools, { recursive: true });
        writeFileSync(join(this.stack.tools, "ssh"), "#!/bin/sh\necho 'Permission denied' >&2\nexit 255\n", {
            mode: 0o755,
        });
        const identity = join(this.stack.dir, "private.key");
        writeFileSync(identity, readFileSync(join(this.files, "age.key")), { mode: 0o600 });
        return this.stack.tool(verb, ...args, "-s", this.name, "-i", identity, "--accept-old");
    }
}

const folders = readdirSync(RELEASED).flatMap((commit) =>
    readdirSync(join(RELEASED, commit))
        .map((name) => `${commit}/${name}`)
        .filter((folder) => existsSync(join(RELEASED, folder, "stack-export.json"))),
);

describe.each(folders)("%s", (folder) => {
    let site: ReleasedSite;
    beforeAll(() => void (site = new ReleasedSite(folder)));
    afterAll(() => site.stack.remove());

    test("with the keeping lines, nothing is replaced, deleted or drained, and no task ends", () => {
        const { ok, text, changes } = site.previewAsDeployed();
        expect(ok ? "" : text).toBe("");
        // The store takes over Metronome's builds, so its host needs no rules for Metronome's port.
        const moved = folder === "c46d03b/lab" ? /^delete (builds\.|firewall-bm6$)/ : undefined;
        expect(changes.filter((change) => !/^(create|update|read) /.test(change) && !moved?.test(change))).toEqual([]);
        expect(text).not.toMatch(/: drains/);
        // Our own apps restart for a new version of their program, which the digest names. The build store also gets new settings.
        expect(text.replace(/, env\.MESOS_BUILDS_STORE|env\.MESOS_BUILDS_STORE, /, "")).not.toMatch(
            /: restarts \d+ tasks?: (?!env\.\w+_SHA256$)/m,
        );
    });
});

test("a program with `new MesosSite()` keeps every URN of the stack file, and only adds the site's component", () => {
    const site = new ReleasedSite("c46d03b/init");
    try {
        const { changes } = site.previewAsDeployed();
        site.stack.useProgram("new mesos.MesosSite();");
        expect(site.preview().changes.sort()).toEqual(["create site", ...changes].sort());
    } finally {
        site.stack.remove();
    }
});

describe.each([
    ["09ab702", "backups", 13],
    ["52f782f", "backups", 50],
    ["a66aec9", "lab-work/backups", 46],
    ["d138a8f", "lab-work/backups", 50],
    ["c5ccdbd", "lab-work/backups", 44],
    ["6d63fc8", "lab-work/backups", 46],
    ["c46d03b", "lab-work/backups", 57],
])("the backup of %s", (commit, backups, zookeeperNodes) => {
    let site: ReleasedSite;
    beforeAll(() => void (site = new ReleasedSite(`${commit}/lab`)));
    afterAll(() => site.stack.remove());

    test("opens with its key", () => {
        const { status, stdout, stderr } = site.run("backup", "inspect");
        expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
        expect(stdout).toMatch(new RegExp(`zookeeper +${zookeeperNodes} nodes`));
        expect(stdout).toContain("decrypted with the key; the contents match the manifest");
    });

    test("gives a restore as many nodes as ZooKeeper had", async () => {
        const [name = ""] = readdirSync(join(site.files, backups)).filter((one) => !one.endsWith("-pulumi"));
        const part = readFileSync(join(site.files, backups, name, "zookeeper.age"));
        const nodes = await readNodes(await decryptWith(join(site.files, "age.key"), part, name));
        // ZooKeeper counts its root twice.
        expect(nodes.size + 1).toBe(zookeeperNodes);
    });
});

describe("a restore of a site whose file has yet to choose", () => {
    const UNDECIDED = "warning DEFAULT_UNDECIDED at pools.build.taskOutput";
    let site: ReleasedSite;
    beforeAll(() => void (site = new ReleasedSite("a66aec9/lab")));
    afterAll(() => site.stack.remove());

    function checkRestore(): string {
        const { stdout, stderr } = site.run("restore", "--check");
        expect(stdout + stderr).not.toMatch(/DEFAULT_CHANGED|preview of the checkout ended early/);
        return stdout + stderr;
    }

    test("keeps what the state has, also in the engine's runs", () => {
        const text = checkRestore();
        expect(text).toContain(UNDECIDED);
        expect(text).toContain("deploying the checkout would update");
    });

    test("keeps what the backup has if the state is lost", () => {
        rmSync(join(site.stack.dir, "state", ".pulumi", "stacks"), { recursive: true });
        expect(checkRestore()).toContain(UNDECIDED);
    });
});

test("a program whose package named the plugin 0.1.0 keeps its resources with today's version", () => {
    const stack = new Stack({});
    const declare = (named: string): void =>
        stack.useBareProgram(
            `new pulumi.CustomResource("mesos:index:GeneratedSecret", "s", { length: 32 }, { version: "${named}" });`,
        );
    try {
        declare("0.1.0");
        expect(stack.up()).toMatchObject({ ok: true });
        declare(version);
        expect(stack.preview("--expect-no-changes")).toMatchObject({ ok: true });
    } finally {
        stack.remove();
    }
});
