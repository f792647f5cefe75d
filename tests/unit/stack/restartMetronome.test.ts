import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { HttpGroup } from "../../../clients/http/group";
import { findStateFolder } from "../../../clients/pulumiProject";
import type { RecordedResource } from "../../../clients/pulumiState";
import { findRestartFile, restartMetronomes } from "../../../stack/deploy/restartMetronome";

const folder = mkdtempSync(join(tmpdir(), "restarts-"));
const file = join(folder, "requests");
const members = [1, 2].map((number) => ({ name: `m${number}`, address: `10.0.0.${number}` }));
const listResources = (port: number) =>
    members.map(({ name, address }) => ({
        type: "mesos:index:HostConfig",
        urn: `pulumi-mesos:metronome:MetronomeService$mesos:index:HostConfig::${name}`,
        inputs: {
            host: name,
            connection: { address },
            rollout: { tier: "metronome", healthTimeoutSec: 60 },
            service: { kind: "metronome", port, members },
        },
    })) as RecordedResource[];

/** The standby names the old leader until it takes over. */
async function deploy(takeOverMs = 10_000, port = 9000) {
    let nowMs = 0;
    const restarted: string[] = [];
    const leaderAt = (url: string) => {
        if (restarted.length > 0 && url.includes("10.0.0.2")) return undefined;
        return nowMs < takeOverMs ? `m2:${port}` : `m1:${port}`;
    };
    await restartMetronomes(file, () => Promise.resolve(listResources(port)), {
        client: { getHealth: ({ url }) => Promise.resolve({ leader: leaderAt(url) }) },
        ssh: { runCommand: (host) => Promise.resolve(String(restarted.push(host))) },
        clock: { now: () => nowMs, sleep: (ms) => Promise.resolve(void (nowMs += ms)) },
    });
    return { restarted, nowMs, isDue: existsSync(file) };
}

beforeEach(() => jest.spyOn(process.stderr, "write").mockReturnValue(true));
afterEach(() => jest.restoreAllMocks());
afterAll(() => rmSync(folder, { recursive: true }));

test("the leader restarts once for all changes, and its successor is awaited", async () => {
    writeFileSync(file, "10.0.0.1:9000, 10.0.0.2:9000\n".repeat(3));
    expect(await deploy()).toEqual({ restarted: ["m2"], nowMs: 10_000, isDue: false });
    expect((await deploy()).restarted).toEqual([]);
});

test("a Metronome on port 80 restarts too", async () => {
    writeFileSync(
        file,
        `${new HttpGroup("Metronome", { urls: members.map(({ address }) => `http://${address}:80`) }).address}\n`,
    );
    expect((await deploy(10_000, 80)).restarted).toEqual(["m2"]);
});

test("a change on somebody else's Metronome restarts nothing", async () => {
    writeFileSync(file, "110.0.0.1:9000\n");
    expect(await deploy()).toMatchObject({ restarted: [], isDue: false });
});

test("a restart that fails stays due", async () => {
    writeFileSync(file, "m1:9000, m2:9000\n");
    expect(await deploy(Infinity)).toMatchObject({ isDue: true, nowMs: 60_000 });
    expect(jest.spyOn(process.stderr, "write")).toHaveBeenLastCalledWith(
        expect.stringContaining("no leader after 60 s"),
    );
});

test("without a request, the state is not even read", async () => {
    rmSync(file, { force: true });
    const readResources = jest.fn();
    await restartMetronomes(file, readResources);
    expect(readResources).not.toHaveBeenCalled();
});

test("a leader with TLS is asked at its own address through its host's route, and only its unit restarts", async () => {
    writeFileSync(file, "m2:9000\n");
    const connection = { address: "outside" };
    const resources = ["marathon", "metronome"].flatMap((kind) =>
        listResources(9000).map(({ inputs, ...resource }) => ({
            ...resource,
            inputs: { ...inputs, connection, service: { kind, port: 9000, members, tls: { ca: kind } } },
        })),
    );
    const getHealth = jest.fn().mockResolvedValue({ leader: "10.0.0.2:9000" });
    const runCommand = jest.fn();
    await restartMetronomes(file, () => Promise.resolve(resources), {
        client: { getHealth },
        ssh: { runCommand },
        clock: { now: () => 0, sleep: () => Promise.reject(new Error("no leader")) },
    });
    expect(getHealth).toHaveBeenLastCalledWith({
        kind: "metronome",
        url: "https://10.0.0.2:9000",
        ca: "metronome",
        route: connection,
    });
    expect(runCommand.mock.calls).toEqual([
        ["m2", connection, "systemctl restart metronome.service", { step: "restart", stdin: "", timeoutSec: 60 }],
    ]);
});

test("each stack of each project has a file of its own, which outlasts the run", () => {
    const locations = [
        { folder: "/a", stack: "s", file },
        { folder: "/a", stack: "t", file },
        { folder: "/b", stack: "s", file },
    ];
    const files = new Set(locations.map(findRestartFile));
    expect(files.size).toBe(3);
    for (const path of files) expect(relative(findStateFolder(), path)).toMatch(/^restarts\/[0-9a-f]{64}$/);
});
