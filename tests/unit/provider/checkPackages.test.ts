/** Which hosts are asked before a run, for which packages, and what becomes of their answers. */
import type { RecordedResource } from "../../../clients/pulumiState";
import type { Ssh } from "../../../clients/ssh/ssh";
import { HostUnreachableError } from "../../../common/errors";
import type { JsonObject } from "../../../common/json";
import { listInstallations } from "../../../components/shared/packageGuard";
import { checkPackages } from "../../../provider/functions/checkPackages";
import type { Installation } from "../../../provider/host/installation";
import { InstallationSimulator } from "../../../provider/host/simulation";
import { planSite, type SitePlan } from "../../../site";
import { listServices } from "../../../site/plan/services";
import { agentService, hostConfig, observation } from "../../fakes/host";
import { serviceInputs } from "../../support/serviceInputs";
import { changed, cloudSections, planOf, type Tree } from "../site/sites";

const deploy = (changes: Tree, versions: Record<string, string> = {}): RecordedResource[] =>
    listServices(planOf(changed(changes))).map((spec) => ({
        urn: "",
        type: "mesos:index:HostConfig",
        inputs: spec as unknown as JsonObject,
        outputs: {
            packages: Object.fromEntries(spec.packages.map(({ name }) => [name, versions[spec.host] ?? "1.10.0"])),
        },
    }));

function list(changes: Tree, recorded: RecordedResource[] = [], setup: { host: string }[] = []): Installation[] {
    const { plan } = planSite(changed(changes), () => recorded) as { plan: SitePlan };
    return listInstallations({ plan, setup, recorded }, []);
}

const newHost = { "hosts bm7": { kind: "bareMetal", address: "10.0.0.7" } };
const grown = { ...newHost, "pools work hosts": ["bm[4-7]"] };

test.each<[string, Tree, string[]]>([
    ["no change", {}, []],
    ["a pin of the installed version", { "distribution version": "1.10.0" }, []],
    ["another version", { "distribution version": "1.11.0" }, ["bm1", "bm2", "bm3", "bm4", "bm5", "bm6"]],
    ["a pool's package", { "pools work packages": ["git"] }, ["bm4", "bm5", "bm6"]],
    ["a new host", grown, ["bm7"]],
    ["an offline host", { ...grown, "hosts bm7": { kind: "bareMetal", address: "10.0.0.7", offline: true } }, []],
    ["an example", { ...grown, "hosts bm7": { kind: "bareMetal", address: "192.0.2.7" } }, []],
    [
        "a machine that does not exist yet",
        {
            ...grown,
            ...cloudSections(),
            "hosts bm7": { kind: "openstack", flavor: "f", address: "10.0.0.7", zone: "a" },
        },
        [],
    ],
])("the hosts that are asked for %s", (_, changes, hosts) => {
    expect(list(changes, deploy({})).map(({ host }) => host)).toEqual(hosts);
});

test("a machine and its bastion are reached at their recorded addresses, with the current user's key", () => {
    const site = {
        ...grown,
        ...cloudSections(),
        "hosts gate": { kind: "openstack", flavor: "f", address: "10.0.0.8", zone: "a", floatingIp: { pool: "p" } },
        "hosts bm7": { kind: "openstack", flavor: "f", address: "10.0.0.7", zone: "a", ssh: { bastion: "gate" } },
    };
    const loginOf = (privateKeyFile: string) => ({
        address: "10.0.0.7",
        hostKeys: ["own"],
        privateKeyFile,
        jump: { host: "gate", address: "10.9.0.8", hostKeys: ["gate"], privateKeyFile },
    });
    const inputs = serviceInputs({ host: "bm7", machine: {}, connection: loginOf("/colleague/key") });
    const recorded = [{ urn: "", type: "mesos:index:HostConfig", inputs }];
    const asked = list({ ...site, "ssh privateKeyFile": "/my/key" }, recorded).at(-1);
    expect(asked?.connection).toMatchObject(loginOf("/my/key"));
});

test("a new host gets its pool's version of Mesos, or else the masters', and the newest of everything else", () => {
    const recorded = deploy({}, { bm4: "1.9.0", bm5: "1.9.0", bm6: "1.11.0" });
    const listVersions = (changes: Tree) =>
        list(changes, recorded).flatMap(({ packages }) => packages.flatMap(({ siteVersion }) => siteVersion ?? []));
    expect(listVersions(grown)).toEqual(["1.9.0"]);
    expect(
        listVersions({
            ...newHost,
            "pools other": { hosts: ["bm7"], resources: { cpus: 1, memMiB: 512, diskMiB: 1024 } },
        }),
    ).toEqual(["1.10.0"]);
    expect(listVersions({ ...grown, "distribution version": "1.11.0" })).toEqual([]);
});

test.each<Tree>([
    { discovery: { hosts: ["bm7"], mesosDns: {} } },
    { marathon: { members: ["bm7"], mesosDriver: "http" }, frameworks: { marathon: { roles: ["services"] } } },
    { metronome: { members: ["bm7"] }, frameworks: { metronome: { roles: ["jobs"] } } },
])("a host without Mesos gets the site's repository, unless it was deployed without: %j", (service) => {
    const key = "https://repo.example.org/key.asc";
    const site = {
        ...newHost,
        ...service,
        distribution: { kind: "apt", repository: "deb https://repo.example.org ./", key },
    };
    const findKey = (recorded: RecordedResource[]) =>
        listServices((planSite(changed(site), () => recorded) as { plan: SitePlan }).plan).findLast(
            ({ host }) => host === "bm7",
        )?.repositoryKey?.url;
    expect(Object.keys(list(site).at(-1)?.sources ?? {})).toEqual(["/etc/apt/sources.list.d/mesos.list"]);
    expect([[], deploy(site), deploy({ ...newHost, ...service })].map(findKey)).toEqual([key, key, undefined]);
});

function connect(answer: (host: string) => object | undefined) {
    const runCommand = jest.fn((host: string) =>
        answer(host) === undefined
            ? Promise.reject(new HostUnreachableError(host, "preflight", "no answer"))
            : Promise.resolve(JSON.stringify({ system: "Debian 13", ...answer(host) })),
    );
    const simulator = new InstallationSimulator({ runCommand } as unknown as Ssh);
    const check = (installations: Installation[]) =>
        checkPackages(simulator)({ installations: JSON.stringify(installations) });
    return { runCommand, simulator, check };
}

test("hosts with one fault share a message; a dead host and one with setup scripts only get warnings", async () => {
    const answers: Record<string, object | undefined> = {
        bm1: undefined,
        bm2: { kind: "possible", unmatched: [] },
        bm3: { kind: "fails", reason: "https://me:s3cret@repo is not signed" },
    };
    const { check } = connect((host) => (host in answers ? answers[host] : { kind: "removes", packages: ["tool"] }));
    expect(await check(list({}, [], [{ host: "bm6" }]))).toEqual({
        systems: expect.objectContaining({ bm2: "Debian 13" }) as object,
        faults: [
            expect.stringMatching(
                /^bm3: .*libzookeeper-java.*mesos, nftables on Debian 13:\s+https:\/\/\*\*\*@repo .*\n.*current key/,
            ),
            expect.stringMatching(/^bm4, bm5: .* would remove tool\n.*dpkg --remove tool$/),
        ],
        warnings: [
            expect.stringMatching(/^bm6: .*unless the host's setup/),
            expect.stringMatching(/not simulated on bm1 \(bm1: no answer/),
        ],
    });
});

test("a large site that is out of reach is not asked host by host", async () => {
    const { check, runCommand } = connect(() => undefined);
    const large = {
        "hosts w[1-200]": { kind: "bareMetal", address: "10.0.1.[1-200]" },
        "pools work hosts": ["w[1-200]"],
    };
    expect(await check(list(large))).toEqual({
        systems: {},
        faults: [],
        warnings: [expect.stringContaining("and 198 more")],
    });
    expect(runCommand.mock.calls.length).toBeLessThan(65);
});

test("a rollout refuses a host that fails, and asks one that has passed only once", async () => {
    const { simulator, runCommand } = connect((host) =>
        host === "good" ? { kind: "possible", unmatched: ["thing"] } : { kind: "fails", reason: "broken" },
    );
    const check = (host: string) => {
        const config = hostConfig(host, agentService, { siteVersions: { thing: "1" } });
        return simulator.checkService(config, observation(config, { packages: {} }));
    };
    expect([await check("good"), await check("good")]).toEqual([
        [expect.stringContaining("the site runs thing 1, which")],
        [],
    ]);
    expect(runCommand).toHaveBeenCalledTimes(1);
    await expect(check("bad")).rejects.toThrow("bad: preflight: cannot install thing");
});

test("a host that has all packages is still asked about a new Python environment", async () => {
    const plan = planOf(changed({}));
    const artifacts = [{ kind: "python", source: "", sha256: "1", prefix: "/usr/lib/tools", minPython: "3.11" }];
    Object.assign(plan.pools[0]?.agents[0] ?? {}, { artifacts });
    const { check } = connect(() => ({ kind: "unsupported", reason: "too old" }));
    expect(await check(listInstallations({ plan, setup: [], recorded: deploy({}) }, []))).toMatchObject({
        faults: ["bm4: preflight: the host runs Debian 13: too old"],
    });
});

test("EPEL is named when a host of EL lacks one of its packages", async () => {
    const { check } = connect(() => ({
        kind: "fails",
        system: "AlmaLinux 9.4",
        reason: "Unable to find a match: restic",
    }));
    expect(JSON.stringify(await check(list({})))).toContain("fix: enable EPEL");
});
