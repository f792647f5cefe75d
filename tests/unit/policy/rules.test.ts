/** The rules of the policy pack, each with the smallest stack that violates it. tests/engine/policy.test.ts runs them in the real engine. */
import {
    checkAuthentication,
    checkHeadroom,
    checkNaming,
    checkPlainSecrets,
    checkProtection,
    checkVersions,
    checkZones,
    type DeclaredResource,
} from "../../../policy/rules";
import { matchesPattern } from "../../../common/formats/pattern";
import { listServices } from "../../../site/plan/services";
import { changed, planOf } from "../site/sites";

const resource = (
    type: string,
    name: string,
    props: object,
    more: Partial<DeclaredResource> = {},
): DeclaredResource => ({
    ...{ type, name, urn: `urn:${name}`, protect: false, secrets: [] },
    props: props as DeclaredResource["props"],
    ...more,
});
const host = (name: string, kind: string, tier: string, more: object = {}): DeclaredResource =>
    resource("mesos:index:HostConfig", name, { host: name, service: { kind }, rollout: { tier }, ...more });
const agent = (name: string, zone: string, cpus: number, memMiB: number, drained = false): DeclaredResource =>
    host(name, "mesosAgent", "pool/work", {
        zone,
        service: { kind: "mesosAgent", pool: "work", resources: { cpus, memMiB }, drained },
    });
const app = (definition: object): DeclaredResource => resource("mesos:index:MarathonApp", "web", { definition });
const messagesOf = (violations: readonly { message: string }[]): string[] => violations.map(({ message }) => message);

test("zones: quorums and pools are in the required number of zones, or in one per member", () => {
    const member = (name: string, zone: string): DeclaredResource => host(name, "zookeeper", "zookeeper", { zone });
    const wanted = { quorum: 3, pools: 2 };
    expect(checkZones([member("a", "1"), member("b", "2"), member("c", "3")], wanted)).toEqual([]);
    expect(checkZones([member("a", "1"), member("b", "2")], wanted)).toEqual([]);
    expect(messagesOf(checkZones([member("a", "1"), member("b", "2"), member("c", "2")], wanted))).toEqual([
        "zookeeper: 3 hosts in 2 zones (1, 2); 3 are required",
    ]);
    expect(messagesOf(checkZones([agent("w1", "1", 1, 1), agent("w2", "1", 1, 1)], wanted))).toHaveLength(1);
});

test("protection: hosts by pattern, quorums and data volumes", () => {
    const volume = resource("openstack:blockstorage/volume:Volume", "w1-data", {});
    const all = [
        agent("build03", "1", 1, 1),
        agent("build04", "1", 1, 1),
        host("m1", "mesosMaster", "masters"),
        volume,
    ];
    const rule = { hosts: ["build03", "store*"], quorum: true, volumes: true };
    expect(messagesOf(checkProtection(all, rule))).toEqual([
        "build03 is not protected, but its host matches build03; set protect: true on its host",
        "m1 is not protected, but it is part of a quorum; set protect: true on its host",
        "w1-data is not protected, but it is a data volume; set protect: true on its host",
    ]);
    expect(checkProtection(all, { hosts: [], quorum: false, volumes: false })).toEqual([]);
    const isSafe = all.map((one) => ({ ...one, protect: true }));
    expect(checkProtection(isSafe, rule)).toEqual([]);
});

test("authentication: every flag that is off is reported", () => {
    const master = (lines: readonly string[]): DeclaredResource =>
        host("m1", "mesosMaster", "masters", { files: { "/etc/mesos/master.env": { content: lines.join("\n") } } });
    const on = ["FRAMEWORKS", "AGENTS", "HTTP_READONLY", "HTTP_READWRITE"].map(
        (name) => `MESOS_AUTHENTICATE_${name}=true`,
    );
    expect(checkAuthentication([master(on)])).toEqual([]);
    expect(messagesOf(checkAuthentication([master(on.slice(1))]))).toEqual([
        "m1: authenticate_frameworks is off: anyone who reaches the port may use it",
    ]);
});

test("versions: packages match the allowed patterns, and pinned packages have a version", () => {
    const all = ["w1", "w2"].map((name) =>
        host(name, "mesosAgent", "pool", { packages: [{ name: "mesos", version: "1.10.0" }, { name: "marathon" }] }),
    );
    expect(messagesOf(checkVersions(all, { allowed: { mesos: ["1.11.*"] }, pinned: ["marathon"] }))).toEqual([
        "w1 and similar hosts: package mesos 1.10.0 is not one of 1.11.*",
        "w1 and similar hosts: package marathon has no version: new hosts get the newest one",
    ]);
    expect(checkVersions(all, { allowed: { mesos: ["1.9.*", "1.10.*"] }, pinned: [] })).toEqual([]);
});

describe("versions of packages with other names", () => {
    const pinned = ["mesos", "marathon", "metronome"];
    const check = (changes: Record<string, unknown>, allowed: Record<string, string[]> = {}): string[] => {
        const hosts = listServices(planOf(changed(changes))).map(({ service, packages }) =>
            host("h", service.kind, "tier", { packages }),
        );
        return messagesOf(checkVersions(hosts, { allowed, pinned })).map((text) => text.split(": ")[1] ?? "");
    };

    test("they need a version", () => {
        expect(check({ "distribution flavour": "clusterd" })).toEqual(["package aventer-mesos has no version"]);
        const schedulers = {
            distribution: { kind: "apt", package: "our-mesos" },
            frameworks: { marathon: {}, metronome: {} },
            marathon: { members: ["bm1"], package: { name: "our-marathon" } },
            metronome: { members: ["bm1"], package: { name: "our-metronome" } },
        };
        expect(check(schedulers)).toEqual(pinned.map((name) => `package our-${name} has no version`));
    });

    test("the patterns for the software apply, unless the package has its own", () => {
        const clusterd = { distribution: { kind: "apt", flavour: "clusterd", version: "1.11.0-0.7.1" } };
        expect(check(clusterd, { mesos: ["1.10.*"] })).toEqual([
            "package aventer-mesos 1.11.0-0.7.1 is not one of 1.10.*",
        ]);
        expect(check(clusterd, { mesos: ["1.10.*"], "aventer-mesos": ["1.11.*"] })).toEqual([]);
    });

    test("a package that only comes with Mesos is not taken for it", () => {
        const source = { source: "https://example.org/a.deb", sha256: "a".repeat(64) };
        expect(check({ distribution: { kind: "package", flavour: "clusterd", ...source } })).toEqual([]);
    });
});

test("plain secrets are found by the variable's name, and their values are not printed", () => {
    const definition = {
        id: "/web",
        env: { API_TOKEN: "hunter2", DB_PASSWORD: "x", TOKEN_URL: "http://a", PORT: "1" },
    };
    const web = { ...app(definition), secrets: ["definition.env.DB_PASSWORD"] };
    const found = messagesOf(checkPlainSecrets([web], { except: ["TOKEN_*"] }));
    expect(found).toHaveLength(1);
    expect(found[0]).toMatch(/^web: API_TOKEN is plain text/);
    expect(found.join("")).not.toContain("hunter2");
});

describe("headroom", () => {
    const agents = [agent("w1", "a", 10, 1000), agent("w2", "b", 10, 4000), agent("w3", "c", 12, 1000)];
    const web = (cpus: number, mem: number): DeclaredResource => app({ id: "/web", instances: 2, cpus, mem });

    test("the apps and the spare capacity must fit without the largest zone", () => {
        expect(checkHeadroom([...agents, web(9, 500)], { sparePercent: 10 })).toEqual([]);
        expect(messagesOf(checkHeadroom([...agents, web(10, 500)], { sparePercent: 10 }))).toEqual([
            "without zone c there are 20 CPUs, and 22 are needed (with 10 % to spare)",
        ]);
        // Another zone has the most memory.
        expect(messagesOf(checkHeadroom([...agents, web(1, 1001)], { sparePercent: 0 }))).toEqual([
            "without zone b there are 2000 MiB of memory, and 2002 are needed (with 0 % to spare)",
        ]);
    });

    test("drained agents and jobs do not count, and a pod needs the sum of its containers", () => {
        const drained = [agent("w1", "a", 10, 1000, true), ...agents.slice(1)];
        expect(checkHeadroom([...drained, web(6, 1)], { sparePercent: 0 })).toHaveLength(1);
        const job = resource("mesos:index:MetronomeJob", "job", { definition: { cpus: 1000 } });
        expect(checkHeadroom([web(6, 1)], { sparePercent: 0 })).toEqual([]);
        expect(checkHeadroom([...agents, job], { sparePercent: 0 })).toEqual([]);
        const container = { resources: { cpus: 3, mem: 1 } };
        const pod = resource("mesos:index:MarathonPod", "pod", {
            definition: { id: "/pod", containers: [container, container], scaling: { instances: 4 } },
        });
        expect(checkHeadroom([...agents, pod], { sparePercent: 0 })).toHaveLength(1);
    });
});

test("naming: hosts, pools and apps match the site's expressions, and an empty one allows every name", () => {
    const all = [agent("Build1", "a", 1, 1), app({ id: "/web" })];
    expect(messagesOf(checkNaming(all, { hosts: "^[a-z]", pools: "^build$", apps: "^/alice/" }))).toEqual([
        "the name of host Build1 does not match ^[a-z]",
        "the name of pool work does not match ^build$",
        "the name of app or job /web does not match ^/alice/",
    ]);
    expect(checkNaming(all, { hosts: "", pools: "", apps: "" })).toEqual([]);
});

test("a star matches any text, everything else itself", () => {
    expect(matchesPattern("alibuild03", "alibuild*")).toBe(true);
    expect(matchesPattern("1x11.0", "1.11.*")).toBe(false);
});
