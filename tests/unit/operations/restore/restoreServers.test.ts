/** In which order a restore stops, fills and starts the servers. failedRequests.test.ts does so on a whole simulated site. */
import { makeAuthority } from "../../../../clients/x509/issue";
import { UserError } from "../../../../common/errors";
import { completeSurvey, surveyAgents } from "../../../../operations/restore/catchUp/agents";
import { CatchUp } from "../../../../operations/restore/catchUp/catchUp";
import { controlHolds } from "../../../../operations/restore/catchUp/holds";
import { removeSettings } from "../../../../operations/restore/catchUp/registry";
import { controlService, finishRestore, HostDownError, installCopy } from "../../../../operations/rescue/hosts";
import { endFrameworks, forgetMasters, removeLostAgents } from "../../../../operations/restore/masters";
import { markIncomplete, reclaimPaths } from "../../../../operations/rescue/owners";
import { Progress } from "../../../../operations/rescue/progress";
import { forgetOriginal } from "../../../../operations/restore/rehearsal/copy";
import { deployRest } from "../../../../operations/restore/phases/finish";
import type { RestoreRun } from "../../../../operations/restore/phases/phase";
import { previewRestore, restoreSite } from "../../../../operations/restore/phases/phases";
import { inspectSite } from "../../../../operations/restore/phases/prepare";
import { needsHolds, type RestoreOptions, type RestorePlan } from "../../../../operations/restore/restorePlan";
import type { RescueContext } from "../../../../operations/rescue/site";
import { findMissingSettings } from "../../../../operations/restore/verify";
import { Steps } from "../../../support/steps";
import { servicesWith } from "../../../fakes/plannedServices";

function mockFunctions(...names: string[]): object {
    return Object.fromEntries(names.map((name) => [name, jest.fn()]));
}

jest.mock("../../../../operations/restore/catchUp/agents", () => mockFunctions("completeSurvey", "surveyAgents"));
jest.mock("../../../../operations/restore/catchUp/catchUp", () => ({ CatchUp: mockFunctions("open") }));
jest.mock("../../../../operations/restore/catchUp/holds", () => mockFunctions("controlHolds"));
jest.mock("../../../../operations/restore/catchUp/registry", () => mockFunctions("removeSettings"));
jest.mock("../../../../operations/rescue/hosts", () => ({
    ...mockFunctions("controlService", "finishRestore", "installCopy"),
    HostDownError: class extends Error {},
}));
jest.mock("../../../../operations/restore/masters", () =>
    mockFunctions("connectToMasters", "endFrameworks", "forgetMasters", "removeLostAgents"),
);
jest.mock("../../../../operations/rescue/owners", () => mockFunctions("markIncomplete", "reclaimPaths"));
jest.mock("../../../../operations/restore/rehearsal/copy", () => mockFunctions("forgetOriginal"));
jest.mock("../../../../operations/restore/phases/finish", () =>
    mockFunctions("restoreDataOnRunningSite", "refreshWork", "deployRest", "claimStore", "removeMarks"),
);
jest.mock("../../../../operations/restore/phases/namedData", () => ({}));
jest.mock("../../../../operations/restore/phases/prepare", () =>
    mockFunctions(
        "recoverMachines",
        "inspectSite",
        "sendPrograms",
        "recordPlace",
        "compareSecrets",
        "findServices",
        "prepareAllHosts",
    ),
);
jest.mock("../../../../operations/restore/verify", () => mockFunctions("findMissingSettings"));

const NOW_MS = 1e12;
const runs = { decision: { action: "leave" }, isStopped: false, isStarting: false };
const stopped = { ...runs, isStopped: true, isStarting: true };
const resumed = { ...runs, copyId: "monday", isStarting: true };
const lost = (part: string, ...hosts: string[]) => ({
    ...resumed,
    decision: { action: "install", hosts },
    copy: { id: "monday", archive: Buffer.from(part), facts: { part, time: NOW_MS / 1000 - 600 } },
});

/** What the earlier phases have found. */
interface Course {
    /** null for a ZooKeeper that is not the site's. @default - both run */
    readonly zookeeper?: object | null;
    readonly registry?: object;
    readonly isHeld?: boolean;
    readonly isOtherCluster?: boolean;
    readonly replace?: boolean;
    /** Of a site with `backup.data`, firewalls and an agent that still looks for the old ZooKeeper. */
    readonly hasExtras?: boolean;
    /** The certificate that a1 was last given, PEM. */
    readonly agentCertificate?: string;
    readonly hasSchedulers?: boolean;
    readonly rehearsal?: object;
    readonly siteName?: string;
}

const ALL_LOST = { zookeeper: lost("zookeeper", "z1", "z2"), registry: lost("registry", "m1", "m2") };

const specOf = (kind: string, host: string) => ({ host, service: { kind }, rollout: { tier: kind } });

let steps: Steps;
let log: string[];
let progress: Progress;
let twinIds: string[];

function prepare(course: Course): [RescueContext, RestoreOptions] {
    const {
        zookeeper = runs,
        registry = runs,
        isHeld,
        isOtherCluster,
        hasExtras,
        hasSchedulers = true,
        siteName,
    } = course;
    const urnOf = (name: string): string => `type::${siteName === undefined ? "" : `${siteName}:`}${name}`;
    const namesOf = (urns: readonly string[]): string => urns.map((urn) => urn.split(":").at(-1)).join(" ");
    const recorded = ["zookeeper-z1", "master-m1", "marathon-m1", "agent-a1"].map(urnOf);
    const targets = [...recorded, ...["agent-a2", "firewall-m1", "data-backup-a2"].map(urnOf)];
    const reachable = [
        { unit: "marathon", mode: "detached" },
        { unit: "dds", mode: "stopped" },
    ];
    const plan = {
        parts: new Map(Object.entries(zookeeper === null ? { registry } : { zookeeper, registry })),
        holds: { reachable: hasSchedulers ? reachable : [], isHeld },
        isOtherCluster,
    } as unknown as RestorePlan;
    const resources = [
        { urn: urnOf("master-m1") },
        { urn: urnOf("marathon-m1"), inputs: {} },
        ...["agent-a1", "agent-silent"].map((name) => ({
            urn: urnOf(name),
            type: "mesos:index:HostConfig",
            inputs: {
                ...specOf("mesosAgent", name.replace("agent-", "")),
                isStranded: hasExtras,
                files: { "/etc/mesos/agent-tls-certificate.pem": { content: course.agentCertificate } },
            },
        })),
    ];
    const data = {
        problems: [],
        preview: () => steps.take("preview data"),
        restoreDirectories: () => steps.take("restore directories"),
        restoreVolumes: (nodes: string) => steps.take(`restore volumes by ${nodes}`),
        listEmptyAgents: (kind: string) =>
            hasExtras === true && kind === "volumes" ? [specOf("mesosAgent", "a2")] : [],
    };
    jest.mocked(inspectSite).mockImplementation((run) => {
        const findings = { plan, services: { recorded, targets }, state: { resources }, data };
        run.record(findings as unknown as Parameters<RestoreRun["record"]>[0]);
        if (needsHolds(plan)) run.comparison = { removedAgents: ["a9"], evidence: { nodes: "the backup" } } as never;
        return undefined;
    });
    const extras = {
        services: servicesWith({ dataBackup: [specOf("dataBackup", "a2")] }),
        firewalls: [specOf("firewall", "m1")],
    };
    const site = {
        site: { rehearsal: course.rehearsal },
        recorded: siteName && { name: siteName },
        plan: {
            instances: [],
            schedulers: [{ members: [specOf("marathon", "m1")] }],
            services: servicesWith(),
            ...(hasExtras === true ? extras : {}),
        },
        members: { zookeeper: [{ host: "z1" }, { host: "z2" }], registry: [{ host: "m1" }, { host: "m2" }] },
    };
    const stack = {
        refreshResources: (urns: string[]) => steps.take(urns === recorded ? "refresh" : "refresh others"),
        repairResources: (urns: string[]) => steps.take(`repair ${namesOf(urns)}`, urns.length),
    };
    return [
        { site, stack, progress } as unknown as RescueContext,
        { replace: course.replace ?? false } as RestoreOptions,
    ];
}

const restore = (course: Course): Promise<boolean> => restoreSite(...prepare(course));

beforeEach(() => {
    jest.resetAllMocks();
    jest.useFakeTimers({ now: NOW_MS });
    [steps, log, twinIds] = [new Steps(), [], []];
    progress = new Progress((line) => log.push(line.replace(/^\S+ +/, "")));
    const unitsOf = (holds: readonly { unit: string }[]): string => holds.map(({ unit }) => unit).join(" ");
    jest.mocked(controlHolds).mockImplementation((holds, verb) => steps.take(`${verb} ${unitsOf(holds)}`));
    jest.mocked(controlService).mockImplementation(({ host }, verb) => steps.take(`${verb} ${host}`));
    jest.mocked(finishRestore).mockImplementation(({ host }) => steps.take(`unmark ${host}`));
    jest.mocked(installCopy).mockImplementation(({ host }, archive, { id, replace }) =>
        steps.take(`${replace ? "replace" : "install"} ${String(archive)} of ${id} on ${host}`),
    );
    jest.mocked(markIncomplete).mockResolvedValue([]);
    jest.mocked(reclaimPaths).mockImplementation(() => steps.take("reclaim paths", []));
    jest.mocked(forgetMasters).mockImplementation(() => steps.take("forget masters"));
    jest.mocked(removeLostAgents).mockImplementation((_, hosts) =>
        steps.take(`remove agents [${hosts.join()}]`, [...hosts]),
    );
    jest.mocked(surveyAgents).mockImplementation((_, hosts) => steps.take(`survey agents without ${hosts.join()}`));
    jest.mocked(completeSurvey).mockImplementation(() => steps.take("await agents"));
    jest.mocked(findMissingSettings).mockImplementation(() => steps.take("compare settings", []));
    jest.mocked(removeSettings).mockImplementation(() => steps.take("remove settings"));
    jest.mocked(endFrameworks).mockImplementation((_, ids) => steps.take(`end ${ids.join()}`));
    jest.mocked(forgetOriginal).mockImplementation(() => steps.take("forget the original"));
    jest.spyOn(CatchUp, "open").mockResolvedValue({
        planFrameworks: () => [
            { kind: "marathon", twinIds },
            { kind: "dds", twinIds: [] },
        ],
        update: ({ kind }: { kind: string }) => steps.take(`update ${kind}`),
        waitForLeader: ({ kind }: { kind: string }) => steps.take(`await ${kind}`),
    } as unknown as CatchUp);
});
afterAll(() => jest.useRealTimers());

const HOLD = "hold marathon dds";
const STOP_MASTERS = "stop m1 + stop m2";
const SURVEY = ["survey agents without a9", "await agents"];
const DETACHED = ["start marathon", "repair marathon-m1"];
const RELEASE = ["restore volumes by the backup", "release marathon dds"];

const EVERYTHING = { ...ALL_LOST, isOtherCluster: true, replace: true, hasExtras: true, rehearsal: {} };
const ALL_STEPS = [
    "unmark z1 + unmark z2 + unmark m1 + unmark m2",
    HOLD,
    STOP_MASTERS,
    "stop z1 + stop z2",
    "replace zookeeper of monday on z1 + replace zookeeper of monday on z2",
    STOP_MASTERS,
    "replace registry of monday on m1 + replace registry of monday on m2",
    "refresh",
    "repair zookeeper-z1 firewall-m1 data-backup-a2",
    "reclaim paths",
    "forget masters + restore directories",
    "repair master-m1",
    "remove agents [a9]",
    "repair agent-a1",
    ...SURVEY,
    "compare settings",
    "remove settings",
    "end F2",
    "forget the original",
    "start marathon",
    "repair marathon-m1 agent-a2 firewall-m1",
    "update marathon",
    "update dds",
    ...RELEASE,
    "await marathon",
];

test.each([undefined, "east"])(
    "a backup replaces another cluster step by step (site of a program: %p)",
    async (siteName) => {
        twinIds = ["F2"];
        expect(await restore({ ...EVERYTHING, siteName })).toBe(true);
        expect(steps.lines).toEqual(ALL_STEPS);
        expect(progress.results).toEqual(["zookeeper: from monday, 10 min old", "registry: from monday, 10 min old"]);
    },
);

test("only a ZooKeeper from a backup is marked as incomplete, and the summary says what is left to do", async () => {
    jest.mocked(markIncomplete).mockClear().mockResolvedValueOnce(["releases: on hold"]);
    await restore({ zookeeper: stopped });
    expect(markIncomplete).not.toHaveBeenCalled();
    await restore({ zookeeper: resumed, isHeld: true });
    expect(markIncomplete).toHaveBeenCalledTimes(1);
    expect(progress.results).toContain("releases: on hold");
});

test.each<[string, Course, string[]]>([
    ["runs", {}, ["refresh"]],
    ["runs, and may lack restic", { hasExtras: true }, ["refresh", "repair firewall-m1 data-backup-a2"]],
    ["has a stopped ZooKeeper", { zookeeper: stopped }, ["refresh", "repair zookeeper-z1", "reclaim paths"]],
    [
        "has stopped masters",
        { zookeeper: null, registry: stopped },
        ["refresh", "forget masters", "repair master-m1", "remove agents []"],
    ],
    [
        "was left held",
        { zookeeper: null, isHeld: true },
        [HOLD, "refresh", "restore directories", ...SURVEY, ...DETACHED, ...RELEASE],
    ],
    [
        "was left held with a copy of the registry",
        { registry: resumed, isHeld: true },
        [
            HOLD,
            "refresh",
            "remove agents [a9] + restore directories",
            ...SURVEY,
            "remove settings",
            ...DETACHED,
            ...RELEASE,
        ],
    ],
    [
        "has lost the registry on one host",
        { registry: lost("registry", "m2") },
        [
            HOLD,
            STOP_MASTERS,
            "install registry of monday on m2",
            "refresh",
            "repair zookeeper-z1",
            "forget masters + restore directories",
            "repair master-m1",
            "remove agents [a9]",
            ...SURVEY,
            "compare settings",
            "remove settings",
            ...DETACHED,
            ...RELEASE,
        ],
    ],
    [
        "has lost only ZooKeeper",
        { zookeeper: lost("zookeeper", "z1") },
        [
            HOLD,
            STOP_MASTERS,
            "install zookeeper of monday on z1",
            "refresh",
            "repair zookeeper-z1",
            "reclaim paths",
            "forget masters + restore directories",
            "repair master-m1",
            ...SURVEY,
            ...DETACHED,
            "update marathon",
            "update dds",
            ...RELEASE,
            "await marathon",
        ],
    ],
])("a site that %s gets only the steps that it needs", async (_, course, expected) => {
    expect(await restore(course)).toBe(true);
    expect(steps.lines).toEqual(expected);
});

describe("a step that fails", () => {
    test("is the last one, and the error says whether the schedulers stay held", async () => {
        twinIds = ["F2"];
        for (const [index, line] of ALL_STEPS.entries()) {
            if (line === STOP_MASTERS) continue;
            steps = new Steps();
            steps.fail(line.split(" + ")[0] ?? "", new UserError("it failed"));
            const message =
                index > ALL_STEPS.indexOf(HOLD) ? /^it failed\n.*schedulers stay disconnected/ : /^it failed$/;
            await expect(restore(EVERYTHING)).rejects.toThrow(message);
            expect(steps.lines).toEqual(ALL_STEPS.slice(0, index + 1));
        }
    });

    test("lets the masters' start end first, which must not go on without the site's lock", async () => {
        steps.fail("restore directories", new UserError("it failed"));
        await expect(restore(ALL_LOST)).rejects.toThrow("it failed");
        expect(steps.lines.at(-1)).toBe("remove agents [a9]");
    });

    test("says nothing of schedulers if there are none, or they are attached again", async () => {
        jest.mocked(deployRest).mockRejectedValue(new UserError("up failed"));
        await expect(restore(ALL_LOST)).rejects.toThrow(/^up failed$/);
        steps.fail("refresh", new UserError("it failed"));
        await expect(restore({ ...ALL_LOST, hasSchedulers: false })).rejects.toThrow(/^it failed$/);
    });

    test("with a bug of ours keeps its error", async () => {
        const error = new TypeError("undefined is not a function");
        steps.fail("refresh", error);
        await expect(restore(ALL_LOST)).rejects.toBe(error);
    });
});

test("a master that is down is passed over, but one that refuses twice to stop prevents the installation", async () => {
    steps.fail("stop m1", new HostDownError("m1: no route"));
    expect(await restore(ALL_LOST)).toBe(true);
    expect(log).toContain("m1: no route");
    steps = new Steps();
    steps.fail("stop m1", new UserError("m1: sudo needs a password"));
    await expect(restore(ALL_LOST)).rejects.toThrow("sudo");
    expect(steps.lines).toEqual([HOLD, STOP_MASTERS, "stop m1"]);
});

test("settings of the backup that the masters lack are a problem", async () => {
    jest.mocked(findMissingSettings).mockResolvedValue(["quota of a", "weight of b"]);
    expect(await restore(ALL_LOST)).toBe(false);
    expect(log).toContain("PROBLEM: the masters lack settings of the backup: quota of a, weight of b");
});

test.each<[Course, string[], RegExp]>([
    [{}, [], /^would refresh the services\nnothing was changed: --check$/],
    [{ zookeeper: stopped, registry: stopped }, [], /start ZooKeeper\nwould start the masters\nnothing/],
    [
        ALL_LOST,
        ["preview data"],
        /^would stop the schedulers.*install the copies.*detached from Mesos.*volumes.*attach the schedulers to Mesos\nnothing/s,
    ],
])("--check only names the steps (%#)", async (course, expected, text) => {
    await previewRestore(...prepare(course));
    expect([steps.lines, log.join("\n")]).toEqual([expected, expect.stringMatching(text)]);
});

test.each([
    [90, true],
    [3650, false],
])(
    "a year after agents got certificates for %d days, they are renewed before they are awaited: %s",
    async (days, isRenewed) => {
        const { certificate } = await makeAuthority(
            { organisation: "lab", name: "a1", days },
            NOW_MS - 365 * 86_400_000,
        );
        await restore({ ...ALL_LOST, agentCertificate: certificate });
        const before = steps.lines.slice(0, steps.lines.indexOf("await agents"));
        expect(before.some((step) => step.includes("repair agent-a1"))).toBe(isRenewed);
    },
);
