/** Runs every command of docs/tutorial.md from the installed package, and checks the commands of `lab` on that site. */
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { canMakeHosts, localize, makeFolder, mesos, pack, root, run } from "./support/installed";

/** What the text promises, by section. */
const promises: Readonly<Record<string, readonly RegExp[]>> = {
    "Build a site": [/healthy/],
    "Deploy an app": [/^open$/m, /\/shop .* running, healthy[^]*\/shop .* running, healthy/],
    "Review a change": [/drain/],
    "Break a host": [/pending/],
    "Restore from a backup": [/everything is as declared/, /^open$/m],
    "Clean up": [/removed/],
};

const sections = localize(readFileSync(join(root, "docs", "tutorial.md"), "utf8"))
    .split("\n## ")
    .slice(1)
    .map((text) => ({
        title: text.slice(0, text.indexOf("\n")),
        commands: Array.from(text.matchAll(/```sh\n([^]*?)```/g)).flatMap(([, block = ""]) =>
            block.includes("<<") ? [block] : block.trim().split("\n"),
        ),
    }));

test("each section is tested", () => expect(sections.map(({ title }) => title)).toEqual(Object.keys(promises)));

/** Root in a container of a pipeline may not make hosts. */
(canMakeHosts ? describe : describe.skip)("in a new folder", () => {
    const site = makeFolder("tutorial");
    const program = join(site, "node_modules", ".bin", "pulumi-mesos");
    beforeAll(() => void run(site, "npm", "install", pack()));
    afterAll(() => void mesos(site, "lab", "down"));

    function follow({ title, commands }: (typeof sections)[number]): void {
        let printed = "";
        for (const command of commands) {
            const { status, stdout } = spawnSync("bash", ["-ec", `exec 2>&1; ${command}`], {
                cwd: site,
                encoding: "utf8",
            });
            if (status !== (command.endsWith("# exit status 1") ? 1 : 0))
                throw new Error(`${command}: exit status ${status}\n${stdout}`);
            printed += stdout;
        }
        for (const pattern of promises[title] ?? []) expect(printed).toMatch(pattern);
    }

    test.each(sections.slice(0, -1))("$title", follow);

    test("lab status shows the hosts, and a changed attribute as Mesos knows it", () => {
        expect(mesos(site, "lab", "status")).toMatch(/bm6 .*active[^]*healthy/);
        const file = join(site, "Pulumi.lab.yaml");
        writeFileSync(file, readFileSync(file, "utf8").replace("type: build", "type: build, seen: packaged"));
        expect(mesos(site, "preview", "-s", "lab", "--diff")).toMatch(/2 to update/);
        mesos(site, "up", "-s", "lab", "--yes", "--skip-preview");
        const { agents } = JSON.parse(mesos(site, "lab", "status", "--json")) as {
            agents: { attributes?: Record<string, string> }[];
        };
        expect(agents.filter(({ attributes }) => attributes?.["seen"] === "packaged")).toHaveLength(2);
        expect(mesos(site, "preview", "-s", "lab", "--expect-no-changes")).toMatch(/unchanged/);
    });

    test("the lab belongs to one project", () => {
        const other = makeFolder("other");
        writeFileSync(join(other, "Pulumi.yaml"), "name: another\nruntime: nodejs\n");
        const { status, stderr } = spawnSync(program, ["lab"], { cwd: other, encoding: "utf8" });
        expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringContaining(`in ${site}`) as string });
    });

    test.each(sections.slice(-1))("$title", follow);

    test("lab down removes the stack from the user's own backend", () => {
        const variables = [`PULUMI_BACKEND_URL=file://${makeFolder("backend")}`, "PULUMI_CONFIG_PASSPHRASE=own"];
        const own = makeFolder("own");
        writeFileSync(join(own, "Pulumi.yaml"), "name: own\nruntime: nodejs\n");
        const withBackend = (...args: string[]): string => run(own, "env", ...variables, program, ...args);
        withBackend("stack", "init", "lab");
        withBackend("lab", "down");
        expect(JSON.parse(withBackend("stack", "ls", "--json"))).toEqual([]);
    });
});
