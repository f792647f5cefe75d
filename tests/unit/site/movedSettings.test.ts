import { UNKNOWN } from "../../../common/json";
import type { HostSpec } from "../../../site";
import { classifyAgentUpdate, findRecoveryFaults } from "../../../site/change/agentChange";
import { checkMoves } from "../../../site/change/placeChange";
import { listServices } from "../../../site/plan/services";
import { changed, planOf, type Tree } from "./sites";

function plan(kind: string, changes: Tree = {}): HostSpec {
    const spec = listServices(planOf(changed(changes))).find(({ service }) => service.kind === kind);
    if (spec === undefined) throw new Error(`no ${kind}`);
    return spec;
}

const overwrite = (spec: HostSpec, content: string) => ({
    ...spec,
    files: Object.fromEntries(Object.keys(spec.files).map((path) => [path, { content }])),
});

test("an agent with another address gets a new id", () => {
    const moved = plan("mesosAgent", { "hosts bm[4-6] address": "10.0.1.[4-6]" });
    expect(classifyAgentUpdate(plan("mesosAgent"), moved)).toEqual({
        kind: "newAgentId",
        reasons: ["the address changes from 10.0.0.4 to 10.0.1.4"],
    });
});

test("the repair of missing files drains no agent", () => {
    const agent = plan("mesosAgent", { "pools work cgroupsRoot": "other" });
    expect(classifyAgentUpdate({ ...agent, files: {} }, agent).kind).toBe("none");
});

test.each<[Record<string, string>, Record<string, string>, string[]]>([
    [{ containerizers: "docker" }, { docker_socket: "/var/run/docker.sock", cgroups_root: "other" }, []],
    [{ runtime_dir: "/run/mesos" }, { runtime_dir: "/var/run/mesos/", docker_socket: "/other" }, []],
    [{ containerizers: "mesos,docker" }, { containerizers: "mesos" }, ["the containerizer docker is removed"]],
    [{}, { launcher: "posix" }, ["launcher changes from linux to posix"]],
    [{}, { isolation: "gpu/nvidia,docker/volume" }, ["running containers lack the isolator gpu/nvidia"]],
    [{ isolation: "docker/volume,disk/du" }, { isolation: "" }, ["running containers need the isolator docker/volume"]],
])("containers of an agent with %j after the change %j", (flags, change, faults) => {
    expect(findRecoveryFaults(flags, { ...flags, ...change })).toEqual(faults);
});

test.each(["zookeeper", "mesosMaster"])(
    "%s needs no confirmation for DNS names, or for unknown or damaged files",
    (kind) => {
        const server = plan(kind);
        expect(checkMoves(server, plan(kind, { "hosts bm[1-3] address": "bm[1-3].example.org" }))).toEqual([]);
        expect(checkMoves(server, overwrite(server, UNKNOWN))).toEqual([]);
        expect(checkMoves(overwrite(server, "damaged"), server)).toEqual([]);
    },
);

test("the refusal of another ensemble shows no password", () => {
    const url = (server: string) => overwrite(plan("mesosMaster"), `zk://mesos:word@${server}/mesos`);
    const issues = checkMoves(url("10.0.0.1:2181"), url("10.0.1.1:2181"));
    expect(issues).toMatchObject([{ code: "MOVE_OUTAGE", path: "zookeeper", allowed: "10.0.0.1:2181" }]);
    expect(JSON.stringify(issues)).not.toContain("word");
});

test("masters follow an ensemble that keeps a member, but not to another path", () => {
    const url = (second: string, path: string) =>
        overwrite(plan("mesosMaster"), `zk://10.0.0.1:2181,${second}:2181/${path}`);
    const before = url("10.0.0.2", "mesos");
    expect(checkMoves(before, url("10.0.0.3", "mesos"))).toEqual([]);
    expect(checkMoves(before, url("10.0.0.3", "other"))).toMatchObject([{ path: "masters.zkPath" }]);
});

test("without executors on TCP, an agent is drained to switch TLS off, but not to require it", () => {
    const agent = plan("mesosAgent");
    const withTls = (tlsMode?: string) => ({ ...agent, service: { ...agent.service, tlsMode } }) as HostSpec;
    expect(classifyAgentUpdate(withTls("offered"), withTls(), false).kind).toBe("drains");
    expect(classifyAgentUpdate(withTls("offered"), withTls("required"), false).kind).not.toBe("drains");
});

test("masters cannot take another user to the nodes that they have", () => {
    const listCodes = (changes: Tree): string[] =>
        checkMoves(plan("mesosMaster"), plan("mesosMaster", changes)).map(({ code }) => code);
    expect(listCodes({ "masters zkUser": "other" })).toEqual(["ZOOKEEPER_USER"]);
    expect(listCodes({ "masters zkUser": "other", "masters zkPath": "/other" })).toEqual(["MOVE_OUTAGE"]);
});
