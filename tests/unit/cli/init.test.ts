import { parse } from "yaml";
import { exampleAnswers } from "../../../cli/init/answers";
import { hasRepository, hostSystems } from "../../../cli/init/distribution";
import { projectNameFor, renderStack } from "../../../cli/init/files";
import { surveySystems } from "../../../cli/init/systems";
import { planSite } from "../../../site";
import { parseStack } from "../../../site/load";
import { renderProject } from "../../../stack/projectFile";

const planNew = (answers: Partial<typeof exampleAnswers>) => {
    const { config, issues } = parseStack(renderStack({ name: "new", ...exampleAnswers, ...answers }));
    return { issues, result: planSite(config) };
};

test.each([
    ["the examples", {}],
    ["one host for everything", { masters: ["10.0.0.1"], agents: ["10.0.0.1"] }],
    ["no agents", { agents: [] }],
    ["many agents", { agents: Array.from({ length: 12 }, (_, index) => `10.0.0.${index + 10}`) }],
    ["names, and a key with a space", { masters: ["mesos.example.org"], privateKeyFile: "~/my keys/id" }],
])("a new stack file is valid: %s", (_, answers) => {
    const { issues, result } = planNew(answers);
    expect(issues).toEqual([]);
    expect(result).toMatchObject({ plan: { cluster: "new" } });
});

test("Mesos advertises the addresses that were given, not the invented names", () => {
    const advertises = (program: string, name: string) => ({
        files: {
            [`/etc/mesos/${program}.env`]: { content: expect.stringMatching(`MESOS_HOSTNAME="?${name}`) as string },
        },
    });
    expect(planNew({ masters: ["head.example.org"], agents: ["192.0.2.7"] }).result).toMatchObject({
        plan: {
            masters: { members: [advertises("master", "head.example.org")] },
            pools: [{ agents: [advertises("agent", "192.0.2.7")] }],
        },
    });
});

test("a new stack file has no warnings", () => {
    expect(planNew({}).result).toMatchObject({ plan: { warnings: [] } });
});

test.each(hostSystems.filter(hasRepository))("hosts with %s get clusterd from its signed repository", (system) => {
    const repository = expect.stringMatching(/^deb http:\/\/rpm\.aventer\.biz\//) as string;
    const key = expect.stringMatching(/^https:/) as string;
    expect(planNew({ system }).result).toMatchObject({
        site: { distribution: { flavour: "clusterd", repository, key } },
    });
});

test("the project's name follows from its folder", () => {
    expect(projectNameFor("/home/me/our mesos (new)")).toBe("our-mesos-new-");
    expect(parse(renderProject("site"))).toMatchObject({
        name: "site",
        main: "node_modules/pulumi-mesos/bin/index.js",
        plugins: { providers: [{ name: "mesos", path: "node_modules/pulumi-mesos/bin/plugin" }] },
    });
});

test("each host gets the source for the system that it reports", async () => {
    const noble = 'ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"';
    const releases: Record<string, string> = {
        a: 'VERSION_ID="12"\nID=debian',
        b: noble,
        c: noble,
        d: 'PRETTY_NAME="Debian 13"\nID=debian\nVERSION_ID="13"',
        e: 'PRETTY_NAME="AlmaLinux 9.4"\nID="almalinux"\nID_LIKE="rhel centos fedora"\nVERSION_ID="9.4"',
    };
    const runCommand = (host: string) =>
        host in releases ? Promise.resolve(releases[host] ?? "") : Promise.reject(new Error(`${host}: no answer`));
    const hosts = { masters: ["a", "b", "c"], agents: ["d", "e", "f"] };
    const { systems, commonest, warnings } = await surveySystems(Object.values(hosts).flat(), exampleAnswers, {
        runCommand,
    });
    expect(warnings.join("\n")).toMatch(/^f: no answer.*\n.*Debian 13 \(d\).*\n.*AlmaLinux 9.4 \(e\).*$/);
    const from = (kind: string, word: string) => ({
        distribution: { kind, repository: expect.stringContaining(word) as string },
    });
    expect(planNew({ ...hosts, systems, system: commonest }).result).toMatchObject({
        site: {
            ...from("apt", "noble"),
            hosts: {
                mesos1: from("apt", "bookworm"),
                worker1: from("apt", "example.org"),
                worker2: from("dnf", "example.org"),
            },
        },
    });
});
