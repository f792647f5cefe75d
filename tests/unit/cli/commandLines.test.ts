/** Command lines reach their verb's code with the right values. That code is replaced by a recorder. */
import { pulumiMesos } from "./runCommandLine";

const mockCalls: unknown[][] = [];

/** A module whose every function records its name and arguments. */
function mockModule(prefix = ""): object {
    return new Proxy(
        {},
        {
            get(_, name: string) {
                if (name === "then") return undefined;
                if (name === "__esModule") return true;
                if (name === "verbs") return mockModule(prefix);
                return (...args: unknown[]) => void mockCalls.push([`${prefix}${name}`, ...args]);
            },
        },
    );
}

jest.mock("../../../cli/autoscale/command", () => mockModule());
jest.mock("../../../cli/build/command", () => mockModule());
jest.mock("../../../cli/passThrough", () => mockModule());
jest.mock("../../../cli/export/command", () => mockModule());
jest.mock("../../../cli/init/command", () => mockModule());
jest.mock("../../../cli/lock/command", () => ({
    runLocked: (_verb: string, _change: object, action: () => Promise<void>) => action(),
}));
jest.mock("../../../cli/logs/command", () => mockModule());
jest.mock("../../../cli/report/command", () => mockModule());
jest.mock("../../../cli/rescue/command", () => mockModule());
jest.mock("../../../cli/site/command", () => mockModule());
jest.mock("../../../cli/ssh/command", () => mockModule());
jest.mock("../../../cli/status/command", () => mockModule());
jest.mock("../../../cli/why/command", () => mockModule());
jest.mock("../../../stack/headStart");
jest.mock("../../../common/importModule", () => ({
    importModule: (file: string) => Promise.resolve(mockModule(`${/(\w+)\.mjs$/.exec(file)?.[1] ?? ""}.`)),
    importSteps: () => Promise.resolve({ main: (work: () => Promise<unknown>) => work() }),
}));

/** @param line the arguments of `pulumi-mesos` */
async function run(line: string) {
    mockCalls.length = 0;
    return { ...(await pulumiMesos(...line.split(" "))), calls: [...mockCalls] };
}

const prod = { stack: "prod" };

test.each<[string, ...unknown[]]>([
    ["init", "initSite", undefined, {}],
    ["init --ci=github new -C /x", "initSite", "new", { ci: "github", cwd: "/x" }],
    [
        "init old --from-hosts --masters a --agents b,c --user u --key k --host-keys h",
        "initSite",
        "old",
        { fromHosts: true, masters: "a", agents: "b,c", user: "u", key: "k", hostKeys: "h" },
    ],
    ["check -s prod --json", "showStackFile", "check", { ...prod, json: true }],
    ["check -sprod -C/x --color auto", "showStackFile", "check", { ...prod, cwd: "/x" }],
    ["plan --stack=test --stack prod --json --json", "showStackFile", "plan", { ...prod, json: true }],
    ["picture -s prod --", "showStackFile", "picture", prod],
    ["report", "writeReport", { look: "try", failOn: "refused", maxBytes: "60000" }],
    ["report --json -s prod", "writeReport", { ...prod, json: "-" }],
    ["report --json - --markdown -", "writeReport", { json: "-", markdown: "-" }],
    ["report --json r.json --look=no --comment", "writeReport", { json: "r.json", look: "no", comment: true }],
    [
        "report --policy-pack a --policy-pack=b --save-plan p --save-events e",
        "writeReport",
        { policyPack: ["a", "b"], savePlan: "p", saveEvents: "e" },
    ],
    [
        "report --events - --reviewed r --fail-on data,drift --max-bytes 2000",
        "writeReport",
        { events: "-", reviewed: "r", failOn: "data,drift", maxBytes: "2000" },
    ],
    ["status --json --html s.html --drift", "showStatus", { json: true, html: "s.html", drift: true }],
    ["status --watch -s prod", "showStatus", { ...prod, watch: "10" }],
    ["status --serve --port 0 --watch=5", "showStatus", { serve: true, port: "0", watch: "5" }],
    ["why --kind agent bm4 --json", "showAnswer", "bm4", { kind: "agent", json: true }],
    ["why -s prod -- -web", "showAnswer", "-web", prod],
    ["autoscale --serve --stack prod", "runAutoscale", { ...prod, serve: true }],
    ["autoscale --json", "runAutoscale", { json: true }],
    ["build daily.el9", "runBuildVerb", "daily.el9", { wait: true }],
    [
        "build --env A=1 daily --env=B=-2 --no-wait --ref v2 --defaults o2",
        "runBuildVerb",
        "daily",
        { env: ["A=1", "B=-2"], wait: false, ref: "v2", defaults: "o2" },
    ],
    [
        "build --package a --package b --tag O2=v1 daily",
        "runBuildVerb",
        "daily",
        { package: ["a", "b"], tag: ["O2=v1"] },
    ],
    ["backup -s prod --to /b --check", "runRescue", "backup", { ...prod, to: "/b", check: true }],
    ["backup --to list", "runRescue", "backup", { to: "list" }],
    ["backup -s prod --from /b list", "runRescue", "list", { ...prod, from: "/b" }],
    [
        "backup inspect -i key --backup=-b --accept-old",
        "runRescue",
        "inspect",
        { identity: "key", backup: "-b", acceptOld: true },
    ],
    [
        "restore --identity=key --check --replace alice",
        "runRescue",
        "restore",
        { identity: "key", check: true, replace: "alice" },
    ],
    ["restore --survivor state", "runRescue", "restore", { survivor: "state" }],
    ["restore state -i key --check", "runRescue", "state", { identity: "key", check: true }],
    ["adopt --as-on a --as-on b --check", "runRescue", "adopt", { asOn: ["a", "b"], check: true }],
    ["export -s prod ansible out --vault-password-file v", "exportAnsible", "out", { ...prod, vaultPasswordFile: "v" }],
    ["up --yes -s prod --unknown=1 -x", "runPulumiVerb", ["up", "--yes", "-s", "prod", "--unknown=1", "-x"]],
    ["logs list --output json", "runPulumiVerb", ["logs", "list", "--output", "json"]],
    ["logs -s prod -v 3 rm --all", "runPulumiVerb", ["logs", "-s", "prod", "-v", "3", "rm", "--all"]],
    ["logs decrypt --help", "runPulumiVerb", ["logs", "decrypt", "--help"]],
    ["logs share --latest", "runPulumiVerb", ["logs", "share", "--latest"]],
    ["logs list --kind job", "showLogs", "list", undefined, { kind: "job" }],
    ["logs -s list web -f", "showLogs", "web", undefined, { stack: "list", follow: true }],
    ["ssh bm1 -s prod ls -s -t", "logIn", "bm1", ["ls", "-s", "-t"], prod],
    ["ssh -t bm1 -- -x --json", "logIn", "bm1", ["-x", "--json"], { tty: true }],
    ["preview --help", "runPulumiVerb", ["preview", "--help"]],
    ["help stack", "runPulumiVerb", ["stack", "--help"]],
    ["config set opt -- -Xmx1g", "runPulumiVerb", ["config", "set", "opt", "--", "-Xmx1g"]],
    ["config -- --version", "runPulumiVerb", ["config", "--", "--version"]],
    ["whoami --color raw -s -v", "runPulumiVerb", ["whoami", "--color", "raw", "-s", "-v"]],
    [
        "packages --rpm --analysis --requirements r",
        "programs.buildPackages",
        { rpm: true, analysis: true, requirements: "r" },
    ],
    ["lab", "lab.up", {}],
    ["lab --bare --example dds --example builds", "lab.up", { bare: true, example: ["dds", "builds"] }],
    ["lab --example dds up", "lab.up", { example: ["dds"] }],
    ["lab up -C .", "lab.up", {}],
    ["lab status --json", "lab.status", { json: true }],
    ["lab down --all", "lab.down", { all: true }],
    ["lab --all down", "lab.down", { all: true }],
    ["lab host up", "hosts.up", 6],
    ["lab host up 2", "hosts.up", 2],
    ["lab host --purge down --all", "hosts.down", { purge: true, all: true }],
    ["lab host list --json", "hosts.list", { json: true }],
    ["lab host --disk 300M add bm7 --os=el9", "hosts.change", "add", "bm7", { disk: "300M", os: "el9" }],
    ["lab host power-on bm1", "hosts.change", "power-on", "bm1", {}],
    ...["remove", "power-off", "power-cut", "reboot", "partition", "heal", "wait", "fill-disk", "free-disk"].map(
        (action): [string, ...unknown[]] => [`lab host ${action} bm1`, "hosts.change", action, "bm1"],
    ),
    ["lab host ssh bm1", "hosts.ssh", "bm1", []],
    ["lab host ssh bm1 ls -C --all --help -- x", "hosts.ssh", "bm1", ["ls", "-C", "--all", "--help", "--", "x"]],
    ["lab openstack", "openstack.up"],
    ["lab openstack up", "openstack.up"],
    ["lab openstack status --json", "openstack.status", { json: true }],
    ["lab openstack down --wipe", "openstack.down", { wipe: true }],
    ["lab openstack --wipe down", "openstack.down", { wipe: true }],
    ["lab openstack list a b", "openstack.list", ["a", "b"]],
    ["lab openstack empty a", "openstack.empty", ["a"]],
    ["lab openstack delete a server w1", "openstack.delete", "a", "server", "w1"],
    ["lab openstack kill nova-api", "openstack.kill", "nova-api"],
    ["lab openstack restart nova-api", "openstack.restart", "nova-api"],
])("%s", async (line, ...call) => {
    expect(await run(line)).toMatchObject({ calls: [call], stdout: "", stderr: "" });
});

test.each(["lab host --hybrid reboot hy1", "lab host reboot hy1 --hybrid"])("%s", async (line) => {
    expect((await run(line)).calls).toEqual([["hosts.useHybrid"], ["hosts.change", "reboot", "hy1"]]);
});

test.each([
    "stauts",
    "constructor",
    "help stauts",
    "-s prod up",
    "-m up destroy",
    "-- lab down",
    "--",
    "check prod",
    "check --json=yes",
    "check -s",
    "status --wach",
    "report --look maybe",
    "why",
    "why a b",
    "build",
    "init a b",
    "init --ci jenkins",
    "backup lsit",
    "backup --from a",
    "backup -i key",
    "backup --to --check",
    "backup list --check",
    "adopt --from /b",
    "restore --backup --check",
    "restore --to a",
    "restore -i --check state",
    "export puppet out",
    "completion",
    "completion fish",
    "lab dwon",
    "lab --example dask",
    "lab down now",
    "lab down --al",
    "lab down -C /nonexistent",
    "lab host",
    "lab host --hybrid",
    "lab host reboot",
    "lab host reboot bm1 bm2",
    "lab host reboot bm1 --purge",
    "lab status --color never",
    "lab openstack dwon",
    "lab openstack delete a server",
    "lab openstack kill a b",
])("%s is wrong usage, and runs nothing", async (line) => {
    expect(await run(line)).toMatchObject({
        status: 2,
        calls: [],
        stdout: "",
        stderr: expect.stringContaining("Usage: pulumi-mesos") as string,
    });
});

test.each([
    ["--help", "VERB"],
    ["-h up", "VERB"],
    ["help", "VERB"],
    ["help backup", "backup"],
    ["logs", "logs"],
    ["backup list -h", "backup list"],
    ["restore -i key --help", "restore"],
    ["lab --help", "lab"],
    ["lab --help down", "lab down"],
    ["lab host -h", "lab host"],
    ["help lab host ssh bm1 reboot", "lab host ssh"],
    ["lab openstack down --wipe --help", "lab openstack down"],
])("%s prints the help of %s, and runs nothing", async (line, verb) => {
    const { stdout, ...rest } = await run(line);
    expect(stdout).toMatch(new RegExp(`^Usage: pulumi-mesos ${verb} \\[`));
    expect(rest).toEqual({ status: 0, calls: [], stderr: "" });
});

test.each(["version", "--version", "--version up"])("%s prints the version", async (line) => {
    expect(await run(line)).toMatchObject({ status: 0, calls: [["engine.describeEngine"]], stdout: "1.2.3\n" });
});
