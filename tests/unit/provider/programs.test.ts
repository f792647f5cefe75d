/** The package's programs on their way to a host: as a digest in the plan, and as text only where it is missing. */
import { contentDigest, programMark, readContent } from "../../../common/programMark";
import { planSteps } from "../../../provider/host/change";
import { type HostConfigInputs, planRestarts } from "../../../provider/host/config";
import { buildHostRequest, findObsolete, type Observation } from "../../../provider/host/inspect";
import { checkVersionChange } from "../../../site/change/versionChange";
import { validateSite } from "../../../site/validate";
import { addEnvironment } from "../../../site/workloads/hostProgram";
import { changed, faultsOf, planOf } from "../site/sites";

const BUNDLE = "/usr/lib/mesos-dds/mesos-dds.js";
const TEXT = "contents of bin/programs/mesos-dds.js";

function planDds(settings: object = {}): HostConfigInputs {
    const plan = planOf(
        changed({ "frameworks dds": { roles: ["dds"] }, "workloads dds": { members: ["bm1"], ...settings } }),
    );
    return plan.workloads.dds?.members[0] as unknown as HostConfigInputs;
}

const config = planDds();
const withBundle = (content: string): HostConfigInputs => ({
    ...config,
    files: { ...config.files, [BUNDLE]: { mode: "0644", owner: "root", group: "root", content } },
});
const older = withBundle(`@@program:bin/programs/mesos-dds.js sha256:${"0".repeat(64)}@@\n`);

/** The request for a host that is as `present` says. */
function requestFor(wanted: HostConfigInputs, present: HostConfigInputs, remove = false) {
    const seen = { files: buildHostRequest(present).files, packages: { nodejs: "18" }, units: {}, artifacts: [] };
    const [step] = planSteps({ config: wanted, seen: seen as unknown as Observation, remove });
    return step?.args["request"] as { files: object; contents: Record<string, string> };
}

test("the plan has the digest of a program, and the host gets its text only if it has another", () => {
    expect(config.files[BUNDLE]?.content).toBe(`@@program:bin/programs/mesos-dds.js sha256:${contentDigest(TEXT)}@@\n`);
    expect(requestFor(config, older).contents[BUNDLE]).toBe(Buffer.from(TEXT).toString("base64"));
    expect(requestFor(config, config).contents[BUNDLE]).toBeUndefined();
});

test("a program of another version than the plugin's may stay, but is not made up", () => {
    expect(requestFor(older, older).contents[BUNDLE]).toBeUndefined();
    expect(() => requestFor(older, config)).toThrow(/planned by a version of pulumi-mesos that differs/);
});

test("an upgrade restarts the service; the text that an earlier version recorded does not", () => {
    expect(planRestarts(older, config)).toEqual([{ unit: "mesos-dds.service", because: [BUNDLE] }]);
    expect(planRestarts(withBundle(TEXT), config)).toEqual([]);
});

test("a program stays on a host, where other services may use it", () => {
    expect(Object.keys(requestFor(config, config, true).files).filter((path) => path.startsWith("/usr/"))).toEqual([]);
    expect(findObsolete(config, planDds({ package: {} }))).toBeUndefined();
});

test("a declared package takes the place of the copy", () => {
    const { packages, files } = planDds({ package: { version: "1.2" } });
    expect(packages).toEqual([{ name: "mesos-dds", version: "1.2" }]);
    expect(files[BUNDLE]).toBeUndefined();
});

test("a mark cannot name a file outside the package", () => {
    const mark = programMark("../../etc/shadow");
    expect(readContent(mark)?.toString()).toBe(mark);
});

describe("a Python environment", () => {
    function planAgent(python?: object) {
        const tree = changed({ python });
        const [{ site }, agent] = [validateSite(tree), planOf(tree).pools[0]?.agents[0]];
        if (site === undefined || agent === undefined) throw new Error("the site has errors");
        return { agent, extended: addEnvironment(agent, { name: "tools", lockFile: "workloads/x/tools.txt" }, site) };
    }

    test.each([
        [undefined, undefined],
        [{ index: "https://pypi.example.org/simple" }, ["--index-url", "https://pypi.example.org/simple"]],
        [{ wheels: "/cvmfs/wheels" }, ["--no-index", "--find-links", "/cvmfs/wheels"]],
        [
            { wheels: "http://repo:81/w/" },
            ["--no-index", "--find-links", "http://repo:81/w/", "--trusted-host", "repo"],
        ],
    ])("comes from %j", (python, pipOptions) => {
        expect(planAgent(python).extended.artifacts).toMatchObject([
            { kind: "python", prefix: "/usr/lib/tools", pipOptions },
        ]);
    });

    test.each([
        { index: "https://me:secret@pypi.example.org" },
        { wheels: "wheels" },
        { wheels: "http://" },
        { index: "https://a", wheels: "/b" },
    ])("cannot come from %j", (python) => {
        const faults = faultsOf(changed({ python }));
        expect(faults.map(({ path }) => path.split(".")[0])).toEqual(["python"]);
        expect(JSON.stringify(faults)).not.toContain("secret");
    });

    test("is no new version of Mesos, so the agent's settings may change with it", () => {
        const { agent, extended } = planAgent();
        const tarball = { kind: "tarball", source: "/mesos.tgz", sha256: "1" } as const;
        const files = Object.fromEntries(Object.keys(extended.files).map((path) => [path, { content: "changed" }]));
        const after = { ...extended, files, artifacts: [tarball, ...extended.artifacts] };
        expect(checkVersionChange({ ...agent, artifacts: [tarball] }, after, false, "?")).toEqual([]);
    });
});
