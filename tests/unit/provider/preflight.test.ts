import type { Observation } from "../../../provider/host/inspect";
import { findPreflightFaults, findPreflightWarnings } from "../../../provider/host/preflight";
import { mesosInstall } from "../../../site/plan/distribution";
import { agentService, hostConfig, observation, zookeeperService } from "../../fakes/host";
import { changed, planOf } from "../site/sites";

const configWith = (preflight: object = {}, changes: object = {}) =>
    hostConfig("m1", zookeeperService, { preflight: { freeMiB: {}, cgroup: "any", ...preflight }, ...changes });

const system = (
    os: string,
    osVersion: string,
    packageManager: Observation["packageManager"],
    osLike: string[] = [],
) => ({ os, osVersion, osName: `${os} ${osVersion}`, packageManager, osLike });

test("EL 7 only gets a warning while no package must be installed", () => {
    const config = configWith();
    const seen = observation(config, system("centos", "7", "dnf"));
    expect(findPreflightFaults(config, seen)).toEqual([]);
    expect(findPreflightWarnings(config, seen)).toEqual([expect.stringContaining("not one of the known systems")]);
});

test("a new host's firewall checks the system and the space for its agent, but a full disk stops no later change of rules", () => {
    const spec = planOf(changed({})).firewalls?.find(({ host }) => host === "bm4");
    if (spec === undefined) throw new Error("bm4 has no firewall");
    const { service, preflight, units } = spec;
    const config = hostConfig("bm4", service, { preflight, units });
    const full = { freeMiB: { "/var/lib/mesos/agent": 0 } };
    expect(findPreflightFaults(config, observation(config, full))).toEqual([]);
    const blank = { ...full, ...system("almalinux", "9", "dnf", ["rhel"]), units: {} };
    expect(findPreflightFaults(config, observation(config, blank))).toEqual([
        expect.stringContaining("its distribution of Mesos is a Debian package"),
        expect.stringContaining("/var/lib/mesos/agent has 0 MiB free"),
    ]);
});

test("all faults are reported together, each with its fix", () => {
    const config = hostConfig("m1", zookeeperService);
    expect(findPreflightFaults(config, observation(config))).toEqual([]);
    const seen = observation(config, {
        ...system("centos", "7", "dnf"),
        packages: {},
        uid: 1000,
        cgroup: "v2",
        freeMiB: { "/var/lib/x": 12 },
    });
    expect(findPreflightFaults(config, seen)).toEqual([
        "the host runs centos 7: packages cannot be installed without dnf; use EL 8 or newer",
        "user root is not root and cannot become it without a password; allow it in sudoers",
        "the host has cgroup v2, this Mesos needs v1; add systemd.unified_cgroup_hierarchy=0 to the kernel command line and reboot",
        "/var/lib/x has 12 MiB free, 100 MiB are needed; free some space or add a disk",
    ]);
});

test.each([
    [system("ubuntu", "24.04", "apt"), 0, 0],
    [system("debian", "13", "apt"), 0, 0],
    [system("almalinux", "10.0", "dnf", ["rhel"]), 0, 0],
    [system("ol", "8.10", "dnf", ["fedora"]), 0, 0],
    [system("rocky", "90", "dnf", ["rhel"]), 0, 1],
    [system("fedora", "44", "dnf"), 0, 1],
    [system("scientific", "7.9", "dnf", ["rhel"]), 0, 1],
    [system("arch", "", null), 1, 1],
])("%j has %i faults and %i warnings", (host, faults, warnings) => {
    const config = configWith();
    expect(findPreflightFaults(config, observation(config, host))).toHaveLength(faults);
    expect(findPreflightWarnings(config, observation(config, host))).toHaveLength(warnings);
});

test("any system will do if nothing has to be installed", () => {
    const config = configWith({}, { packages: [] });
    expect(findPreflightFaults(config, observation(config, system("arch", "", null)))).toEqual([]);
});

test("an RPM package is refused on Debian", () => {
    const config = configWith(
        mesosInstall({ kind: "package", source: "/m.rpm", sha256: "", flavour: "apache" }).preflight,
    );
    expect(findPreflightFaults(config, observation(config)).join()).toContain("`distribution` of kind apt");
});

test("a missing Docker is refused, unless it is about to be installed", () => {
    const faultsWith = (name: string): string[] => {
        const config = configWith({ docker: "docker" }, { packages: [{ name }] });
        return findPreflightFaults(config, observation(config, { lacksDocker: true, packages: {} }));
    };
    expect(faultsWith("mesos").join()).toContain("the host has no Docker");
    expect(faultsWith("docker.io")).toEqual([]);
});

test("names that a host cannot resolve get a warning", () => {
    const config = configWith();
    expect(findPreflightWarnings(config, observation(config, { unresolved: ["w1"] })).join()).toMatch(
        /such as w1.*`hostname`/,
    );
});

test("a missing mount is refused, unless it is the data volume that the run mounts", () => {
    const config = configWith({}, { volume: { id: "a", mount: "/volume", filesystem: "ext4" } });
    const seen = observation(config, {
        missingMounts: ["/data", "/volume"],
        volume: { state: "formatted", detail: "" },
    });
    expect(findPreflightFaults(config, seen)).toEqual([expect.stringMatching(/^\/data is not mounted/)]);
});

test("an agent that offers more memory than its host has gets a warning", () => {
    const config = hostConfig("w1", agentService);
    const warn = (memMiB: number) => findPreflightWarnings(config, observation(config, { memMiB }));
    expect(warn(agentService.resources.memMiB)).toEqual([]);
    expect(warn(7)).toEqual([expect.stringContaining("but the host has only 7,")]);
});
