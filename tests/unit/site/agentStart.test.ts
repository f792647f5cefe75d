/** What masters and agents need to start: addresses, isolators, cgroups, disks and secrets. tests/driver starts the real ones. */
import { extractSecrets } from "../../../operations/rescue/hostSecrets";
import { causesRestart } from "../../../provider/host/config";
import { fillSecrets } from "../../../site";
import { classifyAgentChange } from "../../../site/change/agentChange";
import { readFlags } from "../../../site/change/plannedFlags";
import { canKeepReservations } from "../../../site/change/volumes/reservations";
import { checkGivenSecrets } from "../../../site/checks/givenSecrets";
import { agentPaths, masterPaths } from "../../../site/plan/paths";
import type { AgentService, HostSpec } from "../../../site/plan/types";
import { changed, faultsOf, planOf, textOf, warningsOf } from "./sites";

const withPool = (pool: object, more: Readonly<Record<string, unknown>> = {}) =>
    changed({
        ...Object.fromEntries(Object.entries(pool).map(([key, value]) => [`pools work ${key}`, value])),
        ...more,
    });

function agentOf(pool: object, more?: Readonly<Record<string, unknown>>): HostSpec {
    const [agent] = planOf(withPool(pool, more)).pools[0]?.agents ?? [];
    if (agent === undefined) throw new Error("no agent");
    return agent;
}

const restartsOf = ({ units }: HostSpec): readonly string[] => units["mesos-agent.service"]?.restartOn ?? [];
const clusterd = { "distribution flavour": "clusterd" };
const names = { "hosts bm[1-3] address": "m[1-3].example.org", "hosts bm[4-6] address": "w[4-6].example.org" };
const registries = { "registry.example.org:5000": { loginSecret: "login" } };
const disk = (path: string, sizeMiB = 100, type = "mount") => ({ type, path, sizeMiB });

test.each<[object, string, string | undefined, Readonly<Record<string, unknown>>?]>([
    [{ isolation: ["cgroups/cpu", "cgroups/cpu"] }, "LIST_REPEATS", "[cgroups/cpu]"],
    [{ containerizers: ["mesos", "mesos"] }, "LIST_REPEATS", "[mesos]"],
    [{ isolation: ["namespaces/pid"] }, "ISOLATOR_COMBINATION", "[namespaces/pid, filesystem/linux]"],
    [{ isolation: ["filesystem/posix", "filesystem/linux"] }, "ISOLATOR_COMBINATION", "[filesystem/linux]"],
    [
        { launcher: "posix", isolation: ["posix/cpu"], imageProviders: ["docker"] },
        "ISOLATOR_COMBINATION",
        "[posix/cpu, filesystem/linux], with launcher: linux",
    ],
    [
        { isolation: ["filesystem/linux", "gpu/nvidia"] },
        "ISOLATOR_COMBINATION",
        "[filesystem/linux, gpu/nvidia, cgroups/devices]",
    ],
    [{ isolation: ["filesystem/linux", "gpu/nvidia", "cgroups/all"], "resources gpus": 2 }, "GPU_DEVICES", '"0,1"'],
    [{ flags: { nvidia_gpu_devices: 0 } }, "GPU_DEVICES", "add gpu/nvidia to pools.work.isolation, or remove the flag"],
    [
        { flags: { network_cni_config_dir: "/etc/cni" } },
        "ISOLATOR_FLAG",
        "set pools.work.flags.network_cni_plugins_dir",
    ],
    [{ isolation: ["cgroups/net_cls"] }, "ISOLATOR_CGROUP", "remove it", clusterd],
    [{ defaultRole: ".." }, "ROLE_NAME", undefined],
    [{ "resources cpus": 0.0001 }, "MESOS_LIMIT", undefined],
    [{ gcDelayHours: 10 ** 7 }, "MESOS_LIMIT", "2562047"],
    [{}, "MESOS_LIMIT", "900", { "masters agentPingTimeoutSec": 901 }],
    [{}, "FORMAT", undefined, { "masters zkPath": "/a/../b" }],
    [{}, "FLAG_VALUE", "false", { "masters flags": { registry_strict: true } }],
    [
        { flags: { allowed_capabilities: "{}", effective_capabilities: "{}" } },
        "FLAG_NAME",
        "remove it, and keep effective_capabilities",
    ],
    [
        {},
        "FLAG_NAME",
        "remove it, and keep role_sorter",
        { "masters flags": { role_sorter: "drf", user_sorter: "drf" } },
    ],
    [{ flags: { logging_level: "info" } }, "FLAG_VALUE", "INFO"],
    [{ flags: { executor_reregistration_timeout: "1mins" } }, "FLAG_VALUE", "15secs"],
    [{ flags: { container_logger: "org_apache_mesos_LogrotateContainerLogger" } }, "FLAG_VALUE", undefined],
    [{ flags: { docker_registry: "${secret:_a}" } }, "FLAG_REFERENCE", undefined],
    [
        { "resources disks": [disk("/mnt/a"), disk("/mnt/a/b", 1, "path")] },
        "DISK_TWICE",
        "give each disk a directory of its own",
    ],
    [
        { dataDir: "/data/mesos", "resources disks": [disk("/data/")] },
        "DISK_IN_USE",
        "use another disk, or `type: path`",
    ],
    [{ overrides: { bm4: { resources: { disks: [disk("/")] } } } }, "DISK_IN_USE", "use another disk, or `type: path`"],
    [
        { registries: { "https://Registry.example.org/v2/": { loginSecret: "a" } } },
        "REGISTRY_NAME",
        '"registry.example.org"',
    ],
    [
        { registries, flags: { docker_config: "{}" } },
        "REGISTRY_TWICE",
        "move its logins to `registries`, and remove it",
    ],
])("a pool with %j is refused", (pool, code, fix, more = {}) => {
    expect(faultsOf(withPool(pool, more))).toEqual([expect.objectContaining({ code, fix })]);
});

test.each<[object, string, Readonly<Record<string, unknown>>?]>([
    [{ flags: { docker_config: '{"auths": {"a": {"auth": "aGlkZGVu"}}}' } }, "REGISTRY_LOGGED"],
    [{ registries }, "REGISTRY_UNUSED"],
    [{ registries, imageProviders: ["docker"] }, "SECRET_SHOWN", { "authentication http": false }],
    [{ flags: { docker_registry: "${config:registry}" } }, "FLAG_REFERENCE"],
    [{ isolation: ["linux/capabilities"] }, "ISOLATOR_KERNEL"],
    [{ systemdSupport: true }, "SYSTEMD_CGROUP", clusterd],
])("a pool with %j gets a warning", (pool, code, more = {}) => {
    const site = withPool(pool, more);
    expect(faultsOf(site)).toEqual([]);
    expect(warningsOf(site).map((issue) => issue.code)).toContain(code);
    expect(JSON.stringify(warningsOf(site))).not.toContain("aGlkZGVu");
});

test.each([
    ["registry.example.org:5000", ["FLAG_VALUE"]],
    ["https://", ["FLAG_VALUE"]],
    ["docker://registry.example.org", ["FLAG_VALUE"]],
    ["https://registry.example.org", []],
    ["/srv/images", []],
    ["hdfs://store/images", []],
    ["file:///etc/registry", []],
])("the default registry %s is checked only where Mesos pulls images", (registry, codes) => {
    const flags = { docker_registry: registry };
    expect(faultsOf(withPool({ flags, imageProviders: ["docker"] })).map(({ code }) => code)).toEqual(codes);
    expect(faultsOf(withPool({ flags }))).toEqual([]);
    expect(faultsOf(withPool({ flags, imageProviders: ["docker"], containerizers: ["docker"] }))).toEqual([]);
});

test("the Docker containerizer ignores the isolators, so they stay as they are", () => {
    const agent = agentOf({ containerizers: ["docker"], imageProviders: ["docker"], isolation: ["namespaces/pid"] });
    expect(readFlags(agent.files, agentPaths.env)["isolation"]).toBe("namespaces/pid");
    expect(agent.packages.filter(causesRestart)).toEqual([{ name: "mesos" }]);
});

test("Docker images bring their isolator and curl, and a pool may list the isolator itself", () => {
    const agent = agentOf({ imageProviders: ["docker"] });
    expect(readFlags(agent.files, agentPaths.env)["isolation"]).toMatch(/disk\/du,docker\/runtime$/);
    expect(agent.packages).toContainEqual({ name: "curl", isTool: true });
    const listing = agentOf({ imageProviders: ["docker"], isolation: ["docker/runtime", "filesystem/linux"] });
    expect(readFlags(listing.files, agentPaths.env)["isolation"]).toBe("docker/runtime,filesystem/linux");
});

test("agents may reserve their resources for the pool's default role, without which they cannot register", () => {
    const acls = textOf(planOf(withPool({ defaultRole: "builds" })).masters.members, masterPaths.acls);
    expect(acls).toContain('{"principals":{"values":["agent"]},"roles":{"values":["builds"]}}');
});

test("clusterd's root cgroup is prepared before each start, and no agent restarts for that", () => {
    const agent = agentOf({ cgroupsRoot: "site/mesos" }, clusterd);
    const path = `${agentPaths.unit}.d/root-cgroup.conf`;
    const onV2 = "ExecStartPre=/bin/sh -c '[ ! -e /sys/fs/cgroup/cgroup.controllers ] ||";
    const enable = `${onV2} echo +cpu +memory >"$$0/cgroup.subtree_control"' /sys/fs/cgroup`;
    expect(textOf([agent], path).trim().split("\n").slice(2)).toEqual([
        `${onV2} mkdir -p "$$0"' /sys/fs/cgroup/site/mesos`,
        ...["", "/site", "/site/mesos"].map((below) => enable + below),
    ]);
    expect(restartsOf(agent)).toEqual(restartsOf(agentOf({})));
    expect(textOf([agentOf({ isolation: ["posix/cpu"] }, clusterd)], path)).not.toContain("subtree_control");
    expect(agentOf({ isolation: ["posix/cpu"], launcher: "posix" }, clusterd).files[path]).toBeUndefined();
});

test("whatever uses Mesos' library resolves a name as address when it starts", () => {
    const plan = planOf(
        changed({ ...names, frameworks: { marathon: { roles: ["a"], users: ["a"] } }, marathon: { members: ["bm1"] } }),
    );
    const services = {
        "mesos-master": plan.masters.members,
        "mesos-agent": plan.pools[0]?.agents,
        marathon: plan.schedulers[0]?.members,
    };
    for (const [name, specs = []] of Object.entries(services))
        expect(textOf(specs, `/etc/systemd/system/${name}.service`)).toContain(`/${name}-address-launch `);
});

describe("secrets of flags and registries", () => {
    const pool = { registries, imageProviders: ["docker"], flags: { hadoop_home: "/${secret:word}" } };
    const values = { login: 'me:a"b', word: "c d" };

    test("are only in files of mode 0600, and the other flags stay readable", () => {
        const { files } = agentOf(pool);
        const holding = Object.entries(files).filter(([, { secrets }]) => secrets.some((name) => name in values));
        expect(holding.map(([path, { mode }]) => [path, mode]).sort()).toEqual(
            [agentPaths.masks, agentPaths.registries, agentPaths.secretFlags].map((path) => [path, "0600"]),
        );
        expect(files[agentPaths.env]).toMatchObject({
            mode: "0644",
            content: expect.not.stringContaining("HADOOP") as string,
        });
    });

    test("can be read back from a host", () => {
        const planned = textOf([agentOf(pool)], agentPaths.masks);
        expect(Object.fromEntries(extractSecrets(planned, fillSecrets(planned, values)))).toEqual(values);
    });

    test("must have their form", () => {
        const given: Record<string, string> = { login: "token", word: "a\nb" };
        const issues = checkGivenSecrets(planOf(withPool(pool)).secrets, (name) => given[name]);
        expect(issues.map(({ message }) => message.replace(/.*configuration /, ""))).toEqual([
            "contains a line break",
            "is not of the form USER:PASSWORD",
        ]);
    });
});

describe("disks", () => {
    const serviceWith = (...disks: object[]): AgentService =>
        agentOf({ "resources disks": disks }).service as AgentService;

    test.each([
        [[], [disk("/mnt/a")], "inPlace"],
        [[disk("/mnt/a"), disk("/mnt/b")], [disk("/mnt/b"), disk("/mnt/a")], "none"],
        [[disk("/mnt/a", 1, "path")], [disk("/mnt/a", 2, "path")], "inPlace"],
        [[disk("/mnt/a", 1)], [disk("/mnt/a", 2)], "newAgentId"],
        [[disk("/mnt/a")], [disk("/mnt/a", 100, "path")], "newAgentId"],
        [[disk("/mnt/a")], [], "newAgentId"],
    ])("from %j to %j: %s", (before, after, kind) => {
        expect(classifyAgentChange(serviceWith(...before), serviceWith(...after)).kind).toBe(kind);
    });

    test("an empty list changes nothing", () => expect(agentOf({ "resources disks": [] })).toEqual(agentOf({})));

    test("a volume on a mount disk needs that very disk, and none of the agent's other space", () => {
        const volume = {
            name: "disk",
            type: "SCALAR" as const,
            scalar: { value: 50_000 },
            disk: { persistence: { id: "v" }, source: { mount: { root: "/mnt/a" } } },
        };
        const keeps = (...disks: object[]): boolean =>
            canKeepReservations(
                [volume],
                serviceWith(disk("/mnt/a", 50_000)).resources,
                serviceWith(...disks).resources,
            );
        expect([keeps(disk("/mnt/a", 50_000)), keeps(disk("/mnt/a", 60_000)), keeps()]).toEqual([true, false, false]);
    });
});
