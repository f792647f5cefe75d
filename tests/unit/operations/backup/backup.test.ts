/** What `backup` stores and removes, the backup after a deployment, and which backups a restore refuses. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BackupStore } from "../../../../clients/backups/backupStore";
import { UserError } from "../../../../common/errors";
import { checkBackup, createBackup } from "../../../../operations/backup/create";
import { writeHostRecord } from "../../../../operations/backup/records";
import { saveData } from "../../../../operations/backup/dataBackups";
import { HostData } from "../../../../operations/rescue/data/hostData";
import type { HostState } from "../../../../operations/rescue/decide";
import { inspectMembers, packPart, runPython } from "../../../../operations/rescue/hosts";
import { backupParts, type Manifest, type BackupPart, sha256 } from "../../../../operations/rescue/manifest";
import { openBackups } from "../../../../operations/rescue/openBackup";
import { Progress } from "../../../../operations/rescue/progress";
import { addMembers, type RescueContext, type RescueSite } from "../../../../operations/rescue/site";
import { openSiteStore } from "../../../../operations/rescue/siteStore";
import { backUpDeployed } from "../../../../operations/backup/stateBackup";
import type { SiteStack } from "../../../../stack/siteStack";
import { servicesWith } from "../../../fakes/plannedServices";
import { serviceInputs } from "../../../support/serviceInputs";

function mockOnly(path: string, ...names: string[]): object {
    const actual = jest.requireActual<object>(`../../../../operations/rescue/${path}`);
    return { ...actual, ...Object.fromEntries(names.map((name) => [name, jest.fn()])) };
}

jest.mock("../../../../clients/age", () => ({
    encryptFor: (keys: string[], data: Buffer) =>
        Promise.resolve(Buffer.from(`${keys.join()} ${data.toString("hex")}`)),
    decryptWith: (_: string, file: Buffer) => Promise.resolve(Buffer.from(String(file).replace(/.* /, ""), "hex")),
}));
jest.mock("../../../../operations/rescue/archive", () => ({
    readFacts: (archive: Buffer) => JSON.parse(String(archive)) as unknown,
}));
jest.mock("../../../../operations/backup/records", () => ({ writeHostRecord: jest.fn() }));
jest.mock("../../../../operations/rescue/hosts", () => mockOnly("hosts", "inspectMembers", "packPart", "runPython"));
jest.mock("../../../../operations/rescue/site", () => mockOnly("site", "addMembers"));
jest.mock("../../../../operations/rescue/siteStore", () => ({ openSiteStore: jest.fn() }));
jest.mock("../../../../stack/location", () => ({
    loadSite: () => ({ config: { backup: {} } }),
    requirePlan: jest.fn(),
}));
jest.mock("../../../../stack/recordedSite", () => ({ listSites: () => Promise.resolve([{}]) }));
jest.mock("../../../../stack/siteStack", () => ({ SiteStack: jest.fn(() => stack) }));

const folder = mkdtempSync(join(tmpdir(), "backup-"));
const location = { stack: "s", folder, file: join(folder, "Pulumi.s.yaml") };
const FOLLOWS = { leads: false, active: true, hasData: true, restored: "" };
const stateOf = (created: string, ...urns: string[]) => {
    const resources = [
        { urn: "stack", type: "pulumi:pulumi:Stack", created },
        ...urns.map((urn) => ({ urn, type: "" })),
    ];
    return { resources, text: JSON.stringify({ deployment: { resources } }) };
};

let folders: Map<string, Record<string, Buffer>>;
const store: BackupStore = {
    location: "/store",
    listFolders: () => Promise.resolve([...folders.keys()]),
    readFile: (name, file) => Promise.resolve(folders.get(name)?.[file] ?? Buffer.alloc(0)),
    checkWritable: () => Promise.resolve(),
    publishFolder: (name, files) => Promise.resolve(void folders.set(name, { ...files })),
    removeFolder: (name) => Promise.resolve(void folders.delete(name)),
};
const stack = {
    exportState: () => Promise.resolve(stateOf("monday")),
    revealState: () => Promise.resolve("revealed"),
} as unknown as SiteStack;

function createContext(backup: object = {}, plan: object = {}, rehearsal?: object): RescueContext {
    const listMembers = (part: string) =>
        ["m1", "m2"].map((host) => ({ host, connection: { address: host }, settings: { part } }));
    const site = {
        ...location,
        site: { backup: { recipients: ["key"], keep: 2, to: "/store", ...backup }, rehearsal },
        plan: { cluster: "c", services: servicesWith(), ...plan },
        members: { zookeeper: listMembers("zookeeper"), registry: listMembers("registry") },
    } as unknown as RescueSite;
    jest.mocked(addMembers).mockReturnValue(site);
    return { site, stack, progress: new Progress(() => undefined) };
}

const findOnHosts = (m2: HostState) =>
    jest.mocked(inspectMembers).mockResolvedValue(
        new Map<string, HostState>([
            ["m1", FOLLOWS],
            ["m2", m2],
        ]),
    );

function backUp(): Promise<string> {
    jest.advanceTimersByTime(3_600_000);
    return createBackup(createContext(), store);
}

beforeEach(() => {
    jest.restoreAllMocks();
    jest.useFakeTimers({ now: Date.UTC(2027, 0) });
    jest.spyOn(process.stderr, "write").mockReturnValue(true);
    rmSync(location.file, { force: true });
    folders = new Map();
    findOnHosts({ ...FOLLOWS, leads: true });
    jest.mocked(writeHostRecord).mockReset().mockResolvedValue();
    jest.mocked(openSiteStore).mockResolvedValue(store);
    jest.mocked(packPart).mockImplementation(({ host, settings: { part } }) => {
        const registry = { agents: [], unreachable: [], gone: [], quotas: [], weights: {}, windows: 0 };
        return Promise.resolve(
            Buffer.from(
                JSON.stringify({
                    part,
                    cluster: "c",
                    time: Date.now() / 1000,
                    zxid: host,
                    nodes: 1,
                    top: [],
                    ...registry,
                }),
            ),
        );
    });
});
afterAll(() => {
    jest.useRealTimers();
    jest.restoreAllMocks();
    rmSync(folder, { recursive: true });
});

function open(name: string, parts: readonly BackupPart[] = backupParts, cluster = "c") {
    const requirements = { cluster, maxAgeHours: 48, acceptOld: false, now: new Date() };
    return openBackups(store, new Map(parts.map((part) => [part, name])), "key file", requirements);
}

describe("backup", () => {
    test("stores the leaders' data and the state, all encrypted, and a restore opens what it asks for", async () => {
        const name = await backUp();
        expect(backupParts.map((part) => String(folders.get(name)?.[`${part}.age`]).slice(0, 4))).toEqual(
            Array(3).fill("key "),
        );
        const { copies, pulumi } = await open(name, ["zookeeper", "pulumi"]);
        expect([...copies]).toMatchObject([["zookeeper", { id: name, facts: { zxid: "m2" } }]]);
        expect(pulumi).toMatchObject({ state: stateOf("monday").text, revealed: { state: "revealed" } });
        expect(jest.mocked(writeHostRecord).mock.calls.map(([{ host }, { part }]) => `${host} ${part}`)).toEqual(
            backupParts.map((part) => `m2 ${part}`),
        );
    });

    test("removes only this cluster's oldest backups and unused programs, and --check nothing", async () => {
        const others = [
            "other-20200101T000000Z",
            "c-20200101T000000Z-registry",
            `other-program-${sha256("")}-01234567`,
        ];
        for (const name of [...others, `c-program-${sha256("")}-01234567`]) folders.set(name, {});
        const names = [await backUp(), await backUp(), await backUp()];
        jest.advanceTimersByTime(1000);
        await checkBackup(createContext(), store);
        expect([...folders.keys()]).toEqual([...others, ...names.slice(1)]);
    });

    test("removes no program while a backup that may need it cannot be read", async () => {
        const program = `c-program-${sha256("")}-01234567`;
        folders.set("c-20200101T000000Z", {}).set(program, {});
        await backUp();
        expect([...folders.keys()]).toContain(program);
    });

    test.each<[string, () => unknown]>([
        ["no host is the leader", () => findOnHosts({ error: "no route" })],
        [
            "Unauthorized",
            () =>
                findOnHosts({
                    leads: false,
                    active: true,
                    hasData: true,
                    restored: "",
                    failedRequests: ["Unauthorized"],
                }),
        ],
        ["cannot verify", () => jest.mocked(packPart).mockRejectedValueOnce(new UserError("cannot verify"))],
        ["has no resources", () => jest.spyOn(stack, "exportState").mockResolvedValue(undefined)],
        ["no key", () => jest.spyOn(stack, "revealState").mockRejectedValue(new UserError("no key"))],
        ["read-only", () => jest.spyOn(store, "checkWritable").mockRejectedValue(new UserError("read-only"))],
        ["does not have the content", () => jest.spyOn(store, "readFile").mockResolvedValue(Buffer.from("zeros"))],
    ])(
        "that fails with %p leaves the store as it was, and is not recorded for the alerts",
        async (message, breakIt) => {
            const names = [await backUp(), await backUp()];
            jest.mocked(writeHostRecord).mockClear();
            breakIt();
            await expect(backUp()).rejects.toThrow(message);
            expect([[...folders.keys()], jest.mocked(writeHostRecord).mock.calls]).toEqual([names, []]);
        },
    );

    test("does without the stack's key only if that outlives the stack", async () => {
        writeFileSync(location.file, "encryptionsalt: v1\n");
        jest.spyOn(stack, "revealState").mockRejectedValue(new UserError("no key"));
        expect((await open(await backUp())).pulumi?.revealed).toBeUndefined();
    });

    test("of data tries every host, fails if one does, and starts a series over only with that host's own consent", async () => {
        const hosts = ["a1", "a2"];
        const plan = {
            services: servicesWith({ dataBackup: hosts.map((host) => ({ host })) }),
            confirm: "c,c:empty:db@a2",
        };
        const save = jest
            .spyOn(HostData.prototype, "save")
            .mockResolvedValue([])
            .mockRejectedValueOnce(new Error("a1 is empty"));
        await expect(saveData(createContext({ data: { db: { path: "/db", hosts } } }, plan))).rejects.toThrow(
            "a1 is empty",
        );
        expect(save.mock.calls).toEqual([
            ["a1", "save"],
            ["a2", "start-over"],
        ]);
    });
});

describe("a restore refuses a backup", () => {
    test("of another cluster, or one that is too old", async () => {
        const name = await backUp();
        await expect(open(name, backupParts, "other")).rejects.toThrow("cannot be used");
        jest.advanceTimersByTime(49 * 3_600_000);
        await expect(open(name)).rejects.toThrow("cannot be used");
    });

    test("with a file of another one, even if the manifest has its checksum", async () => {
        const [first, second] = [await backUp(), await backUp()];
        const [files, file] = [folders.get(second) ?? {}, folders.get(first)?.["registry.age"] ?? Buffer.alloc(0)];
        const { parts } = JSON.parse(String(files["manifest.json"])) as Manifest;
        files["registry.age"] = file;
        await expect(open(second)).rejects.toThrow("registry.age is damaged");
        files["manifest.json"] = Buffer.from(
            String(files["manifest.json"]).replace(parts.registry?.sha256 ?? "", sha256(file)),
        );
        await expect(open(second)).rejects.toThrow("have been mixed");
    });
});

describe("after a deployment, the state", () => {
    const FIRST = stateOf("monday", "web");
    const deployed = (state: typeof FIRST, hasSucceeded = true) => ({ location, stack, state, hasSucceeded });

    test.each<[string, typeof FIRST, boolean, object, boolean]>([
        ["is the same", FIRST, true, {}, false],
        ["is the same, for new recipients", FIRST, true, { recipients: ["new"] }, true],
        ["has changed", stateOf("monday", "db"), true, {}, true],
        ["has changed in a failed run", stateOf("monday", "db"), false, {}, true],
        ["was lost, and begun again by a refused run", stateOf("friday"), false, {}, false],
        ["was lost, and is deployed anew", stateOf("friday"), true, {}, true],
    ])("that %s", async (_, state, hasSucceeded, backup, isStored) => {
        createContext();
        await backUpDeployed(deployed(FIRST));
        jest.setSystemTime(Date.now() - 60_000);
        createContext(backup);
        await backUpDeployed(deployed(state, hasSucceeded));
        const names = [...folders.keys()].sort();
        expect(names).toHaveLength(isStored ? 2 : 1);
        expect((await open(names.at(-1) ?? "", ["pulumi"])).pulumi?.state).toBe((isStored ? state : FIRST).text);
    });

    test("of a rehearsal is never stored, and a store that fails or ends with its job is an error", async () => {
        createContext({}, {}, {});
        await backUpDeployed(deployed(FIRST));
        createContext({ to: "backups" });
        await expect(backUpDeployed(deployed(FIRST), true)).rejects.toThrow("is lost when this CI job ends");
        jest.spyOn(store, "publishFolder").mockRejectedValue(new Error("the disk is full"));
        await expect(backUpDeployed(deployed(FIRST))).rejects.toThrow("the disk is full");
        expect(folders.size).toBe(0);
    });
});

describe("a checkout that names hosts which were given up", () => {
    const expectRefusal = async (context: RescueContext, reason: RegExp): Promise<void> => {
        for (const run of [createBackup, checkBackup]) await expect(run(context, store)).rejects.toThrow(reason);
        expect(folders.size).toBe(0);
    };

    test("is refused by the state", async () => {
        const inputs = serviceInputs({ host: "m2", connection: { address: "new" } });
        const resources = [{ urn: "pulumi-mesos:mesos:Masters$m2", type: "mesos:index:HostConfig", inputs }];
        jest.spyOn(stack, "exportState").mockResolvedValue({
            resources,
            text: JSON.stringify({ deployment: { resources } }),
        });
        await expectRefusal(createContext(), /^nothing was stored: .* no host at m2/);
    });

    test("is refused by the store, if the state is as old", async () => {
        jest.mocked(runPython).mockResolvedValue(Buffer.from('"the site was deployed on other hosts"'));
        await expectRefusal(
            createContext({}, { services: servicesWith({ backup: [{}] }) }),
            /^nothing was stored: the site was deployed on other/,
        );
    });
});
