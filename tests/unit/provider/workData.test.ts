/** Where the data of a workload comes from when its host changes. The hosts' side is in test_hand_over.py and directoryLife.test.ts. */
import type { Ssh } from "../../../clients/ssh/ssh";
import { ChangeTracker } from "../../../common/changeTracker";
import { HostError, HostUnreachableError } from "../../../common/errors";
import { omitKeys } from "../../../common/json";
import { updateRunContext } from "../../../common/runContext";
import type { MarathonConnection } from "../../../provider/resources/marathonServer";
import type { Context } from "../../../provider/resources/resource";
import { workDataType } from "../../../provider/resources/workData";
import type { Properties } from "../../../provider/wire";
import { findDeployedHost, type WorkDataPlan } from "../../../site/plan/workData";
import { serviceInputs } from "../../support/serviceInputs";

interface Host {
    files?: string;
    isDown?: boolean;
    isRunning?: boolean;
    /** Its files continue the backups. */
    hasSeries?: boolean;
    hasNewerFiles?: boolean;
    isRestored?: boolean;
}

let mockHosts: Record<"a" | "b", Host>;
let mockSnapshot: string | undefined;
let mockCopyFails: boolean;
let mockStopFails: boolean;
const mockUnreachable = (host: string): Error => new HostUnreachableError(host, "data", "no route");
const mockBroken = (): Error => new HostError("b", "copy", "no room");

jest.mock("../../../provider/host/workData", () => ({
    findLastSave: () => Promise.resolve(Date.now() - 3 * 3_600_000),
    Directory: class {
        public constructor(
            _: unknown,
            public readonly place: { host: "a" | "b" },
        ) {}

        private readonly on = async <T>(work: (host: Host) => T): Promise<T> => {
            await Promise.resolve();
            if (mockHosts[this.place.host].isDown) throw mockUnreachable(this.place.host);
            return work(mockHosts[this.place.host]);
        };
        public survey = () => this.on(({ files }) => ({ exists: files !== undefined, hasFiles: Boolean(files) }));
        public measure = () => this.on(() => ({ files: 2, bytes: 3 * 2 ** 20 }));
        public stopUnit = () =>
            this.on((host) => {
                host.isRunning = false;
                if (mockStopFails) throw mockBroken();
            });
        public startUnit = () => this.on((host) => (host.isRunning = true));
        public continuesSeries = () => this.on(({ hasSeries }) => hasSeries === true);
        public takeOverSeries = () => this.on((host) => (host.hasSeries = true));
        public claimSeries = () => this.on(() => undefined);
        public isSameAs = () => this.on(() => false);
        public copyTo = () =>
            this.on(({ files = "", isRunning }) => {
                if (mockCopyFails) throw mockBroken();
                mockHosts.b.files = isRunning ? `torn ${files}` : files;
                return "";
            });
        public restoreLatest = () =>
            this.on((host) => {
                if (mockSnapshot === undefined) return null;
                if (host.isRestored) return { id: "1", dateMs: 0, isRestored: true };
                if (host.hasNewerFiles) return { id: "1", dateMs: 0, newerFiles: 1 };
                Object.assign(host, { files: mockSnapshot, hasSeries: true });
                return { id: "1", dateMs: 0, former: "" };
            });
    },
}));

const client = {
    getDetailedStatus: () => Promise.resolve({ instances: Number(mockHosts.a.isRunning), deployments: [] }),
    startDeployment(...[, , , { instances }]: [string, string, string, { instances: number }]) {
        mockHosts.a.isRunning = instances > 0;
        return Promise.resolve({});
    },
};
const connection = { client, watch: { waitUntilGone: () => Promise.resolve() } } as unknown as MarathonConnection;
const type = workDataType({ ssh: {} as Ssh, connectMarathon: () => connection });
const SERVICE = { service: { unit: "pilot.service", user: "wq" } };
const APP = { app: "/store", marathon: { urls: [] } };
const CONSENT = "c:empty:productions.pilot@b";

let lines: string[];
const createContext = (outputs: Properties = { generation: 1 }): Context => ({
    ...{ urn: "", name: "", outputs },
    log: (_, line) => lines.push(line),
});
const on = (host: string, more: Properties): Properties => ({
    ...{ cluster: "c", name: "productions.pilot", path: "/data" },
    ...{ place: { host }, deployed: { host: "a" }, ...more },
});
const move = (more: Properties, isPreview = false) =>
    type.update("id", on("a", more), on("b", more), isPreview, createContext());

beforeEach(() => {
    mockHosts = { a: { files: "latest", isRunning: true }, b: {} };
    [mockSnapshot, mockCopyFails, mockStopFails, lines] = ["saved", false, false, []];
    updateRunContext({ consents: [], purpose: undefined });
});

describe.each([
    ["a service", SERVICE],
    ["an app", APP],
])("the data of %s", (_, user) => {
    test("comes along from a live host, stopped, and continues its backups", async () => {
        await move({ ...user, backup: "mc" }, true);
        expect([mockHosts.b, lines]).toEqual([{}, [expect.stringContaining("(2 files, 3 MiB) is copied from a to b")]]);
        expect((await move({ ...user, backup: "mc" })).outputs).toEqual({ generation: 2 });
        expect(mockHosts).toEqual({
            a: { files: "latest", isRunning: false },
            b: { files: "latest", hasSeries: true },
        });
    });

    test("is in use again, with its backups, when a killed move is taken back", async () => {
        mockHosts.a = { files: "latest", isRunning: false };
        const inputs = on("a", { ...user, backup: "mc" });
        const context = { ...createContext(), isIncomplete: true };
        await type.update("id", inputs, inputs, true, context);
        expect(mockHosts.a.isRunning).toBe(false);
        await type.update("id", inputs, inputs, false, context);
        expect(mockHosts.a).toEqual({ files: "latest", isRunning: true, hasSeries: true });
    });

    test("stays in use where it is if the copy fails", async () => {
        mockCopyFails = true;
        await expect(move(user)).rejects.toThrow("no room");
        expect(mockHosts).toEqual({ a: { files: "latest", isRunning: true }, b: {} });
    });
});

test("a service whose stop fails half-way is started again, and the move counts as begun", async () => {
    mockStopFails = true;
    const tracker = new ChangeTracker();
    await expect(tracker.run(() => move(SERVICE))).rejects.toThrow("no room");
    expect([mockHosts.a.isRunning, tracker.hasChanged]).toEqual([true, true]);
});

test.each([true, false])("files on the new host give way (they continue the backups: %s)", async (hasSeries) => {
    mockHosts.b = { files: "stale", hasSeries };
    await move({ ...SERVICE, backup: "mc" }, true);
    expect(lines).toEqual([expect.stringContaining("is copied from a to b")]);
    await move({ ...SERVICE, backup: "mc" });
    expect(mockHosts.b.files).toBe("latest");
});

test.each(["ab", "ba"])("a move that has failed is taken back to the declared one of the services %s", (hosts) => {
    const resources = hosts.split("").map((host) => ({
        type: "mesos:index:HostConfig",
        urn: `urn:pulumi:s::p::pulumi-mesos:workloads:Campaign$mesos:index:HostConfig::${host}`,
        inputs: serviceInputs({ host, connection: { address: host }, units: { [SERVICE.service.unit]: {} } }),
    }));
    const data = { ...SERVICE, spec: { host: "a" } } as unknown as WorkDataPlan;
    expect(findDeployedHost(data, resources)?.host).toBe("a");
});

test("the data moves although the program cannot read the state", async () => {
    const inputs = omitKeys(on("b", { ...SERVICE, mayBeDeployed: true }), "deployed");
    await type.update("id", on("a", SERVICE), inputs, false, createContext());
    expect(mockHosts.b.files).toBe("latest");
});

test("a state of version 1.3 is moved too", async () => {
    await type.create(on("b", SERVICE), false, createContext({}));
    expect(mockHosts.b.files).toBe("latest");
});

describe.each([
    ["is dead", { isDown: true }],
    ["was reinstalled", {}],
])("from a host that %s", (_, host) => {
    beforeEach(() => void (mockHosts.a = host));

    test("the last snapshot comes, and the preview says how old it is", async () => {
        await move({ ...SERVICE, backup: "mc" }, true);
        expect(lines).toEqual([expect.stringMatching(/b gets its snapshot of .* 3 h ago; any later changes are lost/)]);
        await move({ ...SERVICE, backup: "mc" });
        expect(mockHosts.b.files).toBe("saved");
    });

    test("files that a restore has put on the new host stay, and those of an earlier move do not", async () => {
        mockHosts.b = { files: "restored", hasSeries: true, isRestored: true };
        await move({ ...SERVICE, backup: "mc" });
        expect([mockHosts.b.files, lines.at(-1)]).toEqual(["restored", expect.stringContaining("were restored on b")]);
        mockHosts.b = { files: "stale", hasSeries: true };
        await move({ ...SERVICE, backup: "mc" });
        expect(mockHosts.b.files).toBe("saved");
    });

    test("without a snapshot, files on the new host are used only with a consent", async () => {
        [mockSnapshot, mockHosts.b] = [undefined, { files: "stale", hasSeries: true }];
        for (const run of [() => move(SERVICE, true), () => move(SERVICE), () => move({ ...SERVICE, backup: "mc" })])
            await expect(run()).rejects.toThrow(new RegExp(`may be outdated[^]*${CONSENT}`));
        updateRunContext({ consents: [CONSENT] });
        await move(SERVICE);
        expect(lines.at(-1)).toContain("continues with the files that b has");
    });

    test("an app gives up the instance that waits for that host, but not if the move is refused", async () => {
        mockHosts.a = { ...host, isRunning: true };
        await expect(move(APP)).rejects.toThrow(CONSENT);
        expect(mockHosts.a.isRunning).toBe(true);
        await move({ ...APP, backup: "mc" });
        expect(mockHosts.a.isRunning).toBe(false);
    });

    test("nothing starts empty without a consent", async () => {
        mockSnapshot = undefined;
        for (const run of [() => move(SERVICE, true), () => move(SERVICE), () => move({ ...SERVICE, backup: "mc" })])
            await expect(run()).rejects.toThrow(CONSENT);
        updateRunContext({ consents: [CONSENT] });
        await move(SERVICE);
        expect(lines.at(-1)).toContain("it starts empty on b");
    });

    test("files that are newer than the snapshot are neither replaced nor accepted unasked", async () => {
        mockHosts.b = { files: "unknown", hasNewerFiles: true, hasSeries: true };
        await expect(move({ ...SERVICE, backup: "mc" })).rejects.toThrow("--replace mc@b");
        updateRunContext({ consents: [CONSENT] });
        await move({ ...SERVICE, backup: "mc" });
        expect(mockHosts.b).toMatchObject({ files: "unknown", hasSeries: true });
    });

    test("a restore of the site decides by itself", async () => {
        updateRunContext({ purpose: "repair" });
        await move(SERVICE);
        expect([mockHosts.b, lines]).toEqual([{}, []]);
    });
});

test("a refresh finds that a host has lost the data, and the next run brings it back", async () => {
    const inputs = on("a", { ...SERVICE, backup: "mc" });
    const refresh = async () =>
        createContext((await type.read("id", inputs, { generation: 1 }, createContext()))?.outputs);
    expect(type.diff(inputs, inputs, await refresh()).changes).toEqual([]);
    mockHosts.a = {};
    const context = await refresh();
    expect(type.diff(inputs, inputs, context).changes).toHaveLength(1);
    expect((await type.update("id", inputs, inputs, false, context)).outputs).toEqual({ generation: 2 });
    expect(mockHosts.a.files).toBe("saved");
});
