import type { HostConfigInputs } from "../../../provider/host/config";
import type { Observation } from "../../../provider/host/inspect";
import { buildSystemRequest, type SystemState } from "../../../provider/host/system";
import { findSystemFaults, findSystemWarnings } from "../../../provider/host/systemChecks";
import { listServices } from "../../../site/plan/services";
import { hostConfig, observation } from "../../fakes/host";
import { changed, planOf } from "../site/sites";

function planned(kind: string, changes: Readonly<Record<string, unknown>> = {}): HostConfigInputs {
    const marathon = { frameworks: { marathon: { roles: ["a"], users: ["a"] } }, marathon: { members: ["bm1"] } };
    const plan = planOf(
        changed({ ...marathon, loadBalancer: { hosts: ["bm1"] }, discovery: { hosts: ["bm2"] }, ...changes }),
    );
    const spec = listServices(plan).find(({ service }) => service.kind === kind);
    if (spec === undefined) throw new Error(`no ${kind}`);
    return hostConfig(spec.host, spec.service, spec);
}

const nothing: SystemState = {
    cgroups: null,
    unmounted: [],
    lacksCurl: false,
    ownName: null,
    haproxyPolicy: null,
    openPorts: null,
};

function said(config: HostConfigInputs, system: Partial<SystemState>, cgroup: Observation["cgroup"] = "v1"): string {
    const seen = observation(config, { cgroup, system: { ...nothing, ...system } });
    return [
        ...findSystemFaults(config, seen).map((line) => `fault: ${line}`),
        ...findSystemWarnings(config, seen).map((line) => `warning: ${line}`),
    ].join("\n");
}

const v1 = ["cpu", "cpuacct", "freezer", "memory"];
const v2 = ["cpu", "memory"];
const clusterd = { "distribution flavour": "clusterd" };

test.each<[string, Readonly<Record<string, unknown>>, Observation["cgroup"], string[], string[], number, RegExp]>([
    ["a host with v1", {}, "v1", v1, [], 252, /^$/],
    ["Debian 12", {}, "v2", v1, v2, 252, /^fault: .* add systemd.unified_cgroup_hierarchy=0 to the kernel/],
    ["a newer systemd", {}, "v2", v1, v2, 257, /hierarchy=0 SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1 to the kernel/],
    ["the newest systemd", {}, "v2", v1, v2, 258, /^fault: .*258 no longer supports; use clusterd/],
    ["Debian 13", {}, "v2", v1.slice(0, 3), v2, 257, /^fault: .*no cgroup v1 controller for memory; use clusterd/],
    ["Debian 13 with v1", {}, "v1", v1.slice(0, 3), [], 257, /no cgroup v1 controller for memory/],
    [
        "the same without limits for memory",
        { "pools work isolation": ["cgroups/cpu"] },
        "v1",
        v1.slice(0, 3),
        [],
        257,
        /^$/,
    ],
    [
        "no cgroups at all",
        { "pools work isolation": ["posix/cpu"], "pools work launcher": "posix" },
        "v2",
        [],
        [],
        257,
        /^$/,
    ],
    ["clusterd", clusterd, "v2", [], v2, 257, /^$/],
    ["clusterd on v1", clusterd, "v1", v1, [], 252, /needs v2; add systemd.unified_cgroup_hierarchy=1/],
    ["clusterd without a controller", clusterd, "v2", [], ["memory"], 252, /no cgroup v2 controller for cpu; remove/],
])("cgroups of %s", (_, changes, mounted, ofV1, ofV2, systemdVersion, expected) => {
    expect(said(planned("mesosAgent", changes), { cgroups: { v1: ofV1, v2: ofV2, systemdVersion } }, mounted)).toMatch(
        expected,
    );
});

test("only mount disks must be mounted", () => {
    const disks = [
        { path: "/mnt/a", sizeMiB: 1 },
        { type: "path", path: "/mnt/b", sizeMiB: 1 },
    ];
    const config = planned("mesosAgent", { "pools work resources disks": disks });
    expect(buildSystemRequest(config).mounts).toEqual(["/mnt/a"]);
    expect(said(config, { unmounted: ["/mnt/a"] })).toMatch(/^fault: nothing is mounted on \/mnt\/a/);
});

test.each<[string, string | null, string | null, boolean, RegExp]>([
    ["mesosMaster", "127.0.1.1", "10.0.0.1", true, /^$/],
    ["mesosMaster", "127.0.1.1", null, false, /^fault: the host resolves its own name to 127.0.1.1.*m1.example.org/],
    ["mesosMaster", "10.9.9.9", "10.9.9.9", false, /^fault: the host resolves its own name to 10.9.9.9/],
    ["mesosMaster", null, null, false, /^fault: the host cannot resolve its own name/],
    ["zookeeper", "127.0.1.1", "10.0.0.1", true, /^warning: .*remove the name from that line of its \/etc\/hosts/],
    ["marathon", null, null, false, /^$/],
])("%s on a host that resolves its name to %s and %s", (kind, first, address, isLocal, expected) => {
    const config = planned(kind, { "hosts bm[1-3] address": "m[1-3].example.org" });
    expect(buildSystemRequest(config).ownName).toBe("m1.example.org");
    expect(said(config, { ownName: { first, address, isLocal } })).toMatch(expected);
});

test("SELinux: the commands that are still missing", () => {
    const config = planned("loadBalancer");
    const policy = (mayUsePorts: boolean, mayReadFiles: boolean, mayUseSockets = true): string =>
        said(config, { haproxyPolicy: { mayUsePorts, mayReadFiles, mayUseSockets } });
    expect(policy(false, false)).toMatch(
        /^warning: .*setsebool -P haproxy_connect_any 1 && .*semanage fcontext .*restorecon/,
    );
    expect(policy(true, false)).not.toContain("setsebool");
    expect(policy(true, true, false)).toMatch(
        /: echo '.*unconfined_service_t .unix_stream_socket .connectto.*' >(\S+\/pulumi_mesos_haproxy\.cil) && semodule -i \1$/,
    );
    expect(policy(true, true)).toBe("");
});

test.each([
    ["mesosAgent", ["22/tcp", "5051/udp"], "--permanent --add-port=5051/tcp --add-port=31000-32000/tcp &&"],
    ["mesosAgent", ["31000-31500/tcp", "31501-33000/tcp"], "--permanent --add-port=5051/tcp &&"],
    ["zookeeper", [], "--permanent --add-port=2181/tcp --add-port=2888/tcp --add-port=3888/tcp &&"],
    ["nameServer", ["53/tcp"], "--permanent --add-port=53/udp &&"],
])("firewalld on the host of %s with %j", (kind, openPorts, expected) => {
    expect(said(planned(kind), { openPorts })).toContain(expected);
    expect(said(planned(kind), { openPorts: ["1-65535/tcp", "1-65535/udp"] })).toBe("");
});

test("a missing curl is named, unless it is about to be installed", () => {
    const installed = { distribution: { kind: "installed" } };
    expect(said(planned("mesosAgent", installed), { lacksCurl: true })).toMatch(/^warning: the host has no curl/);
    expect(said(planned("mesosAgent"), { lacksCurl: true })).toBe("");
});

describe("clusterd on a host with cgroup v1", () => {
    /** Without `system`, as in a refresh. */
    const findFaults = (config: HostConfigInputs, seen: Partial<Observation>): string =>
        findSystemFaults(config, observation(config, { cgroup: "v1", ...seen })).join();

    test.each([{}, { "pools work isolation": ["posix/cpu"], "pools work launcher": "posix" }])(
        "is refused if v2 is mounted too: %j",
        (pool) => {
            const agent = planned("mesosAgent", { ...clusterd, ...pool });
            expect(findFaults(agent, { hasV2Mount: true })).toMatch(/both cgroup v1 and v2.*hierarchy=1/);
            expect(findFaults(agent, { hasV2Mount: false })).toBe("");
        },
    );

    test("is refused without an isolator for cgroups", () => {
        const agent = planned("mesosAgent", { ...clusterd, "pools work isolation": ["disk/du"] });
        expect(findFaults(agent, { hasV2Mount: false })).toContain("this Mesos needs v2");
    });

    test("a master does not replace the package of an agent that could not start with the new one", () => {
        const master = planned("mesosMaster", clusterd);
        const seen = { packages: {}, hasV2Mount: true };
        expect(findFaults(master, seen)).toBe("");
        expect(findFaults(master, { ...seen, system: { ...nothing, hasAgent: true } })).toContain("both cgroup");
    });
});

test("a service must have the IP address on which it listens, but a virtual machine is reached at a floating one", () => {
    const agent = planned("mesosAgent");
    const { address } = agent.connection;
    expect(buildSystemRequest(agent).ownAddress).toBe(address);
    expect(said(agent, { addresses: { all: ["10.7.0.1"], lacksOwn: true } })).toContain(
        `fault: no interface of the host has its address ${address} (it has 10.7.0.1)`,
    );
    for (const config of [planned("loadBalancer"), { ...agent, machine: { instance: "i", zone: "z" } }])
        expect(buildSystemRequest(config).ownAddress).toBeUndefined();
});
