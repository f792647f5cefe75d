import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { HttpGroup } from "../../../clients/http/group";
import type { RecordedResource } from "../../../clients/pulumiState";
import { restartMetronomes } from "../../../stack/deploy/restartMetronome";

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
            rollout: { healthTimeoutSec: 60 },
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
    expect(await deploy(Infinity)).toMatchObject({ isDue: true });
});
