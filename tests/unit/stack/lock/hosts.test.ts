/** Which hosts keep the lock. Two commands exclude each other only if they choose the same ones. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RecordedResource } from "../../../../clients/pulumiState";
import { preparePulumi } from "../../../../stack/engine/run";
import { findLockHosts } from "../../../../stack/lock/hosts";
import { PulumiStack } from "../../../../stack/pulumiStack";
import { serviceInputs } from "../../../support/serviceInputs";
import { elasticSite } from "../../site/elasticSite";
import { changed, smallSite, type Tree } from "../../site/sites";

jest.mock("../../../../stack/engine/run", () => ({ preparePulumi: jest.fn() }));

const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-lock-hosts-"));
const location = { folder, stack: "s", file: join(folder, "Pulumi.s.yaml") };
const FIVE = ["bm1", "bm2", "bm3", "bm4", "bm5"];
let warnings: string[];

afterEach(() => jest.restoreAllMocks());
afterAll(() => rmSync(folder, { recursive: true }));

/** @param program that of the package has no site of its own in the state */
async function find(site: Tree | undefined, state: RecordedResource[] | Error, program = "pulumi-mesos/bin/index.js") {
    warnings = [];
    writeFileSync(join(folder, "Pulumi.yaml"), JSON.stringify({ name: "p", runtime: "nodejs", main: program }));
    rmSync(location.file, { force: true });
    if (site !== undefined) writeFileSync(location.file, JSON.stringify({ config: { "pulumi-mesos:site": site } }));
    jest.mocked(preparePulumi).mockRejectedValue(new Error("no engine"));
    const read = () => (state instanceof Error ? Promise.reject(state) : Promise.resolve(state));
    jest.spyOn(PulumiStack.prototype, "revealResources").mockImplementation(read);
    jest.spyOn(PulumiStack.prototype, "exportState").mockImplementation(async () => {
        const resources = await read();
        return resources.length === 0 ? undefined : { text: "", resources };
    });
    return (await findLockHosts(location, (line) => warnings.push(line))).map(({ host }) => host);
}

const service = (host: string, kind = "mesosAgent", more = {}, type = "mesos:index:HostConfig"): RecordedResource => ({
    urn: host,
    type,
    inputs: serviceInputs({ host, service: { kind }, connection: { address: host }, ...more }),
});
const machine = (host: string): RecordedResource => ({
    ...service(host, "", {}, "mesos:index:Machine"),
    outputs: { hostKeys: ["ssh-ed25519 AAAA"] },
});

test("a stack file with registered hosts is enough, without engine or state", async () => {
    expect(await find(smallSite(), new Error("lost"))).toEqual(FIVE);
    expect(warnings).toEqual([]);
    expect(preparePulumi).toHaveBeenLastCalledWith({ cwd: folder, needed: [] });
});

test("a program's site is found in the state", async () => {
    const outputs = { siteRecord: { declaration: JSON.stringify(smallSite()) } };
    expect(await find(undefined, [{ urn: "site", type: "pulumi-mesos:index:Site", outputs }], "own.js")).toEqual(FIVE);
});

test("a state that cannot be read is only logged", async () => {
    expect(await find(undefined, new Error("denied\nmore"), "own.js")).toEqual([]);
    expect(warnings).toEqual([expect.stringMatching(/are not locked: denied$/)]);
});

test("a new stack without a valid site has none", async () => {
    expect([await find({ cluster: 1 }, []), warnings]).toEqual([[], []]);
});

describe("virtual machines", () => {
    const site = (changes: Tree = {}) =>
        elasticSite({
            autoscaler: undefined,
            "pools burst autoscale": undefined,
            "pools work hosts": ["bm4"],
            "hosts bm[4-6]": undefined,
            "hosts bm4": { kind: "bareMetal", address: "10.0.0.4", zone: "a" },
            ...changes,
        });

    test("count once the state has their host keys", async () => {
        expect(await find(site(), [machine("vm2")])).toEqual(["bm1", "bm2", "bm3", "bm4", "vm2"]);
    });

    test("as bastions must be known too, or something else may answer for the hosts behind them", async () => {
        const gate = { kind: "openstack", flavor: "f", address: "10.0.0.20", zone: "a" };
        const behind = site({ "hosts gate": gate, "ssh bastion": "gate" });
        expect(await find(behind, [machine("vm2")])).not.toContain("bm1");
        expect(await find(behind, [machine("gate")])).toContain("bm1");
    });

    test("are looked up also if another site of the stack has none", async () => {
        const outputs = { siteRecord: { declaration: JSON.stringify(changed({ cluster: "other" })) } };
        const state = [{ urn: "site", type: "pulumi-mesos:index:Site", outputs }, machine("vm2")];
        expect(await find(site(), state, "own.js")).toEqual(["bm1", "bm2", "bm3", "bm4", "vm2", ...FIVE]);
    });
});

describe("with errors in the stack file, the recorded services name the hosts", () => {
    const agents = ["w10", "w9", "w3", "w2", "w1"].map((host) => service(host));
    const servers = (count: number) => FIVE.slice(0, count).map((host) => service(host, "zookeeper"));

    test.each([
        [1, ["bm1", "w1", "w2", "w3", "w9"]],
        [5, [...FIVE, "w1", "w2"]],
    ])("%d servers and the first others: five in all, and at least two others", async (count, hosts) => {
        expect(await find({ cluster: 1 }, [...agents, service("bm1"), ...servers(count)])).toEqual(hosts);
    });

    test("except offline ones, and those whose connection is encrypted", async () => {
        const state = [
            service("m1", "mesosMaster", { offline: true }),
            service("m2", "mesosMaster", { connection: { ciphertext: "x" } }),
            service("m3", "mesosMaster"),
            machine("vm"),
        ];
        expect(await find({ cluster: 1 }, state)).toEqual(["m3"]);
    });
});
