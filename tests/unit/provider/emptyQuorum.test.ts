/** The gate as the engine meets it: through the resource, its tier and the real strategies. */
import type { RecordedResource } from "../../../clients/pulumiState";
import { HostError, HostUnreachableError } from "../../../common/errors";
import { UNKNOWN } from "../../../common/json";
import { updateRunContext } from "../../../common/runContext";
import { explainOrphanedVolumes } from "../../../provider/gate/emptyQuorum";
import type { HostJob } from "../../../provider/host/change";
import type { HostConfigInputs } from "../../../provider/host/config";
import { dataPaths, type Observation } from "../../../provider/host/inspect";
import { hostConfigType } from "../../../provider/resources/hostConfig";
import { type Clients, hostDependencies } from "../../../provider/rollout/tiers";
import type { Properties } from "../../../provider/wire";
import { isEstablished } from "../../../site/deployed/established";
import type { SchedulerService, Service } from "../../../site/plan/types";
import { agentService, hostConfig, masterService, observation, zookeeperService } from "../../fakes/host";
import { forgetConsents, giveConsents } from "../../support/consents";
import { serviceInputs } from "../../support/serviceInputs";

afterEach(forgetConsents);

const marathon: SchedulerService = {
    kind: "marathon",
    port: 8080,
    members: masterService.members,
    masters: [],
    frameworkName: "marathon",
    principal: "marathon",
    user: "www",
    zookeeper: { servers: ["10.0.0.1:2181"], path: "/marathon" },
};

interface Run {
    /** For m1 to m3: "empty", "stopped" with its data, "serving", "dead", "alone" without a quorum, or "moved": it serves from its previous folder. */
    readonly hosts: string;
    readonly preview?: boolean;
    /** The resources are created, as after a replacement. */
    readonly isNew?: boolean;
    readonly targets?: readonly string[];
    readonly system?: string;
    readonly inputs?: Partial<HostConfigInputs>;
    readonly volume?: Observation["volume"];
    readonly hasNode?: boolean | Error;
    readonly tasks?: number;
    readonly consent?: string;
}

const STARTED = "started";

/** @returns {@link STARTED}, or the first refusal */
async function up(service: Service, run: Run): Promise<string> {
    const { preview = false, targets = ["m1", "m2", "m3"], system = "Debian", hasNode = false, tasks = 0 } = run;
    if (run.consent !== undefined) giveConsents(run.consent);
    const stateOf = (hostOrAddress: string): string => run.hosts.split(" ")[Number(hostOrAddress.at(-1)) - 1] ?? "";
    const configOf = (host: string): HostConfigInputs => hostConfig(host, service, run.inputs);
    const ifServing = <T>(host: string, answer: T) =>
        Promise.resolve(["serving", "moved"].includes(stateOf(host)) ? answer : undefined);
    const started: HostJob[] = [];
    const clients = {
        ssh: {
            runCommand(host: string) {
                if (stateOf(host) === "dead") return Promise.reject(new HostUnreachableError(host, "ssh", "timed out"));
                const present = ["empty", "moved"].includes(stateOf(host)) ? [] : dataPaths(configOf(host));
                return Promise.resolve(
                    JSON.stringify(observation(configOf(host), { present, units: {}, volume: run.volume })),
                );
            },
        },
        changer: {
            runJobs(jobs: readonly HostJob[]) {
                started.push(...jobs);
                return Promise.resolve(
                    jobs.map(({ config }) => ({ error: new HostError(config.host, "", "the test ends") })),
                );
            },
        },
        zookeeper: {
            getMode: (address: string) => ifServing(address, "follower"),
            nodeExists: () => (typeof hasNode === "boolean" ? Promise.resolve(hasNode) : Promise.reject(hasNode)),
        },
        schedulers: { getHealth: ({ url }: { url: string }) => ifServing(new URL(url).hostname, {}) },
        mesos: () => ({
            getHealth: ({ name }: { name: string }) => ifServing(name, { recovered: true }),
            listFrameworks: () => Promise.resolve([{ id: "F-1", name: "marathon", tasks }]),
        }),
    };
    const type = hostConfigType(hostDependencies(clients as unknown as Clients, { ordered: 1, unordered: 1 }));
    const context = { urn: "", name: "", outputs: { system }, log: () => undefined };
    const inputsOf = (host: string) => configOf(host) as unknown as Properties;
    for (const host of targets) await type.check(inputsOf(host), undefined, context);
    const change = (host: string) =>
        run.isNew === true
            ? type.create(inputsOf(host), preview, context)
            : type.update("", { ...inputsOf(host), files: {} }, inputsOf(host), preview, context);
    const changing = targets.filter((host) => preview || ["empty", "stopped"].includes(stateOf(host)));
    const failure = (await Promise.allSettled(changing.map(change))).find((result) => result.status === "rejected");
    return started.length > 0 || failure === undefined ? STARTED : (failure.reason as Error).message;
}

beforeEach(() => jest.replaceProperty(process, "env", { ...process.env, PULUMI_MESOS_RUN: "" }));
afterEach(() => jest.restoreAllMocks());

const EMPTY = "empty empty empty";
const RESTORE = /is missing on m1, m2, m3.*\n {2}fix: pulumi-mesos restore -i .*`confirm: test:empty:cluster`/;
const volume = { id: "v", mount: "/var/lib", filesystem: "ext4" } as const;

const withOneMember = <T extends { members: readonly unknown[] }>(service: T): T => ({
    ...service,
    quorum: 1,
    members: service.members.slice(0, 1),
});

describe.each([zookeeperService, masterService])("a quorum of the kind $kind", (service) => {
    describe.each([false, true])("preview: %s", (preview) => {
        test.each<[string, Run, RegExp]>([
            ["all members are empty", { hosts: EMPTY }, RESTORE],
            ["its machines were replaced", { hosts: EMPTY, isNew: true, inputs: { established: true } }, RESTORE],
            [
                "its volumes are blank",
                { hosts: EMPTY, inputs: { volume }, volume: { state: "blank", detail: "" } },
                RESTORE,
            ],
            [
                "its volumes hold other folders",
                {
                    hosts: EMPTY,
                    inputs: { volume: { ...volume, mount: "/var/li" } },
                    volume: { state: "formatted", detail: "" },
                },
                RESTORE,
            ],
            ["the empty members could outvote a survivor", { hosts: "empty empty alone" }, /--survivor m3/],
        ])("is refused when %s", async (_, run, message) => {
            expect(await up(service, { ...run, preview })).toMatch(message);
        });

        test.each<[string, Run]>([
            ["it is new", { hosts: EMPTY, isNew: true }],
            ["its first start has failed", { hosts: EMPTY, system: "" }],
            ["that is confirmed", { hosts: EMPTY, consent: "test:empty:cluster" }],
            ["the others serve", { hosts: "empty serving serving", targets: ["m1"] }],
            ["most members have data", { hosts: "empty stopped stopped" }],
            ["one member has data and one is down", { hosts: "empty alone dead" }],
            [
                "its volumes are yet to be mounted",
                { hosts: EMPTY, inputs: { volume }, volume: { state: "formatted", detail: "" } },
            ],
        ])("starts when %s", async (_, run) => {
            expect(await up(service, { ...run, preview })).toBe(STARTED);
        });
    });

    test("starts empty with the consent that the refusal names", async () => {
        updateRunContext({ consents: ["test:empty:cluster"] });
        expect(await up(service, { hosts: EMPTY })).toBe(STARTED);
    });

    test("a single member is refused in a new, empty folder, although it still serves", async () => {
        const single = withOneMember(service);
        expect(await up(single, { hosts: "moved", targets: ["m1"], preview: true })).toMatch(/is missing on m1, and/);
        expect(await up(single, { hosts: "serving", targets: ["m1"], preview: true })).toBe(STARTED);
    });

    test("two that still serve do not admit three empty members, which could outvote them", async () => {
        const added = [4, 5].map((id) => ({ name: `m${id}`, address: `10.0.0.${id}`, zone: "a", id }));
        const five = { ...service, quorum: 3, members: [...zookeeperService.members, ...added] };
        const run = { hosts: `${EMPTY} serving serving`, targets: five.members.map(({ name }) => name) };
        expect(await up(five, run)).toContain("--survivor m4");
    });

    test("a preview does not ask machines that are yet to be created", async () => {
        const inputs = { connection: { address: UNKNOWN } };
        expect(await up(service, { hosts: EMPTY, inputs, preview: true })).toBe(STARTED);
    });

    test.each<Run>([{ hosts: EMPTY, targets: ["m1"] }, { hosts: "empty dead dead" }])(
        "members that cannot be asked stop an empty one, but not a preview: %j",
        async (run) => {
            expect(await up(service, run)).toMatch(/is missing on m1,.*\n {2}not checked: m2/);
            expect(await up(service, { ...run, preview: true })).toBe(STARTED);
        },
    );
});

test.each<[string, Partial<Run>, RegExp | string]>([
    ["a known one without its id", {}, /framework id of Marathon is lost.*\n.*restore -i KEYFILE --replace test/],
    ["the same in a preview", { preview: true }, /is lost/],
    ["a new one whose tasks still run", { isNew: true, tasks: 3 }, /3 tasks of F-1/],
    ["ZooKeeper does not answer", { hasNode: new Error("timed out") }, /could not check .* timed out/],
    ["a preview cannot reach ZooKeeper", { hasNode: new Error("timed out"), preview: true }, /^started/],
    ["a new one", { isNew: true }, /^started/],
    ["its id exists", { hasNode: true, tasks: 3 }, /^started/],
    ["the loss is confirmed", { consent: "test:empty:marathon" }, /^started/],
])("the start of a scheduler: %s", async (_, run, expected) => {
    expect(await up(marathon, { hosts: EMPTY, ...run })).toMatch(expected);
});

test.each([
    [{ consents: ["test:empty:marathon"] }, /^started/],
    [{ consents: ["test:empty:cluster"] }, /^started/],
    [{ purpose: "repair" }, /^started/],
    [{ consents: ["test:empty:metronome"] }, /confirm: test:empty:marathon`/],
] as const)("a scheduler without its id in a run with %j: %s", async (context, expected) => {
    updateRunContext(context);
    expect(await up(marathon, { hosts: EMPTY })).toMatch(expected);
});

test("Metronome's id matters without tasks too, and the tasks of other frameworks do not", async () => {
    const metronome: SchedulerService = { ...marathon, kind: "metronome", frameworkName: "metronome" };
    expect(await up(metronome, { hosts: EMPTY })).toContain("framework id of Metronome is lost: ZooKeeper");
    expect(await up(metronome, { hosts: EMPTY, isNew: true, tasks: 3 })).toBe(STARTED);
});

test("the state knows a quorum by its members or by its clients", () => {
    const knows = (service: Service, recorded: Service, system = "Debian"): boolean =>
        isEstablished(service, () => [
            {
                type: "mesos:index:HostConfig",
                inputs: serviceInputs({ service: recorded }),
                outputs: { system },
            } as unknown as RecordedResource,
        ]);
    expect(knows(zookeeperService, zookeeperService)).toBe(true);
    expect(knows(zookeeperService, marathon)).toBe(true);
    expect(knows(masterService, agentService)).toBe(true);
    expect(knows(masterService, masterService, "")).toBe(false);
    expect(knows(masterService, zookeeperService)).toBe(false);
    expect(knows(masterService, { ...agentService, masters: [] })).toBe(false);
    expect(knows(marathon, masterService)).toBe(false);
});

test("a scheduler may join others that serve", async () => {
    expect(await up(marathon, { hosts: "empty serving serving", targets: ["m1"], tasks: 2 })).toBe(STARTED);
});

test("the refusal names the data that is missing", async () => {
    expect(await up(zookeeperService, { hosts: EMPTY })).toContain("ZooKeeper's data is missing");
    expect(await up(masterService, { hosts: EMPTY })).toContain("the masters' registry is missing");
});

test.each([
    [[], false],
    [["old"], true],
    [["old", "new"], false],
    [["other"], false],
])("an app with volumes of the frameworks %j is refused: %s", (owners, isRefused) => {
    const volumes = owners.map((frameworkId) => ({
        app: "/db",
        frameworkId,
        id: "data",
        hostname: "w1",
        role: "services",
    }));
    const refusal = explainOrphanedVolumes({ id: "/db", cluster: "test", frameworkId: "new" }, volumes, ["old"]);
    expect(refusal !== undefined).toBe(isRefused);
});

test("only an app's own volumes count, and its refusal names them with the consent", () => {
    const volumes = [{ app: "/db", frameworkId: "old", id: "data", hostname: "w1", role: "services" }];
    const explain = (id: string) =>
        explainOrphanedVolumes({ id, cluster: "test", frameworkId: "new" }, volumes, ["old"]);
    expect(explain("/web")).toBeUndefined();
    expect(explain("/db")).toMatch(/^\/db .*\n {2}.*w1\n {2}fix: .* --replace test .*test:empty:\/db/);
});
