/** A field that is left out, on a site that is deployed with another value than its default. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import type { RecordedResource } from "../../../clients/pulumiState";
import type { JsonObject } from "../../../common/json";
import { formatIssues, planSite } from "../../../site";
import { parsePath } from "../../../site/fieldPath";
import { loadStack } from "../../../site/load";
import { listServices } from "../../../site/plan/services";
import { listKeptValues, withKeptValues } from "../../../site/upgrade";
import { decide } from "../../support/keepingLines";
import { changed, textOf, type Tree, warningsOf } from "./sites";

type State = readonly RecordedResource[];

/** @returns the state that `up` leaves, and its warnings about defaults */
function deploy(declaration: unknown, before: State = []) {
    const result = planSite(declaration, () => before);
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    const services = listServices(result.plan);
    const state = services.map((spec) => ({
        urn: "",
        type: "mesos:index:HostConfig",
        inputs: spec as unknown as JsonObject,
    }));
    return { services, state, applied: result.plan.warnings.filter(({ code }) => code === "DEFAULT_APPLIED") };
}

const plan = (changes: Tree, before?: State) => deploy(changed(changes), before);

const clusterd = (kind: string, more: Tree = {}): Tree => ({ distribution: { kind, flavour: "clusterd", ...more } });
const tarball = { source: "https://example.org/m.tgz", sha256: "a".repeat(64) };
const withPorts = (ports: string, resources: Tree = {}): Tree => ({
    "pools work resources ports": [ports],
    "pools work overrides": { "bm[4-5]": { resources: { cpus: 2, ...resources } } },
});

const SERVERS = {
    "frameworks marathon": { roles: ["web"], users: ["www"] },
    "marathon members": ["bm1"],
    "loadBalancer hosts": ["bm[2-3]"],
    "discovery hosts": ["bm2"],
    "discovery mesosDns": {},
};
const DOCKER = { "pools work containerizers": ["docker"] };
const IMAGES = { "pools work imageProviders": ["docker"] };

describe.each<[Tree, Tree, string[]]>([
    [clusterd("installed"), { "distribution binDir": "/usr/sbin" }, ["distribution.binDir"]],
    [clusterd("tarball", tarball), { "distribution binDir": "/opt/mesos/sbin" }, ["distribution.binDir"]],
    [
        clusterd("apt"),
        { "distribution package": "mesos", "distribution binDir": "/usr/sbin" },
        ["distribution.package", "distribution.binDir"],
    ],
    [
        withPorts("20000-21000"),
        { "pools work overrides bm[4-5] resources ports": ["31000-32000"] },
        ["pools.work.overrides.bm4.resources.ports", "pools.work.overrides.bm5.resources.ports"],
    ],
    [{}, { "pools work taskOutput": false }, ["pools.work.taskOutput"]],
    [DOCKER, { "pools work taskOutput": false }, ["pools.work.taskOutput"]],
    [DOCKER, { "pools work imageDiskHeadroom": 0 }, ["pools.work.imageDiskHeadroom"]],
    [IMAGES, { "pools work imageDiskHeadroom": 0 }, ["pools.work.imageDiskHeadroom"]],
    [
        DOCKER,
        { "pools work taskOutput": false, "pools work imageDiskHeadroom": 0 },
        ["pools.work.taskOutput", "pools.work.imageDiskHeadroom"],
    ],
    [{ "monitoring hosts": ["bm3"] }, { "monitoring maxDiskPercent": 100 }, ["monitoring.maxDiskPercent"]],
])("%j, deployed with %j", (base, earlier, paths) => {
    const silent = changed(structuredClone(base));
    const { state } = deploy(changed(earlier, structuredClone(silent)));

    test("is refused, with all fields at once", () => {
        const issues = paths.map((path) => ({ code: "DEFAULT_CHANGED", path }));
        expect(planSite(silent, () => state)).toMatchObject({ issues });
    });

    test("stays as it is with the keeping lines, and in a restore", () => {
        expect(deploy(decide(silent, state), state).state).toEqual(state);
        expect(deploy(withKeptValues(silent, listKeptValues(silent, state)), state).state).toEqual(state);
    });

    test("needs the other lines only once", () => {
        const { state: changedState } = deploy(decide(silent, state, "safe"), state);
        expect(deploy(silent, changedState)).toEqual(deploy(silent));
    });
});

test.each<[Tree, string, unknown]>([
    [{}, "masters.recoveryAgentRemovalLimitPercent", 20],
    [{}, "masters.registryFetchTimeoutSec", 300],
    [SERVERS, "marathon.logDefinitions", true],
    [SERVERS, "marathon.taskKilling", false],
    [SERVERS, "marathon.settings.scale_apps_interval", 300_000],
    [SERVERS, "marathon.settings.launch_queue_request_timeout", 3000],
    [SERVERS, "marathon.settings.leader_proxy_read_timeout", 10_000],
    [SERVERS, "loadBalancer.drainSec", 600],
    [SERVERS, "discovery.mesosDns.settings.zkDetectionTimeout", 30],
    [clusterd("apt"), "pools.work.systemdSupport", true],
])("with %j, up changes %s from %j, and names the line that keeps it", (base, path, value) => {
    const keys = parsePath(path);
    const silent = changed(structuredClone(base));
    const { state } = deploy(changed({ [keys.join(" ")]: value }, structuredClone(silent)));
    const { applied, ...after } = deploy(silent, state);
    expect(applied).toMatchObject([{ path }]);
    expect(parse(applied[0]?.fix?.split("`")[1] ?? "")).toEqual({ [keys.at(-1) ?? ""]: value });
    expect({ ...after, applied: [] }).toEqual(deploy(silent));
});

test("a server's own default stays out of its files, where it would cause a restart", () => {
    const { services } = plan({
        ...structuredClone(SERVERS),
        "marathon settings": { scale_apps_interval: 300_000, launch_queue_request_timeout: 3000 },
        "discovery mesosDns settings zkDetectionTimeout": 30,
    });
    const texts = JSON.stringify(services);
    expect(texts).not.toMatch(/SCALE_APPS_INTERVAL|LAUNCH_QUEUE_REQUEST_TIMEOUT|zkDetectionTimeout/);
    expect(texts).toContain("LEADER_PROXY_READ_TIMEOUT=30000");
});

test.each([{}, DOCKER, IMAGES])("hosts of %j that have lost their files ask for no choice", (changes) => {
    const refreshed = plan(changes).state.map((one) => ({ ...one, inputs: { ...one.inputs, files: {} } }));
    expect(plan(changes, refreshed)).toEqual(plan(changes));
});

test.each<[string, Tree, Tree]>([
    ["from Apache Mesos to clusterd", { distribution: { kind: "apt" } }, clusterd("apt")],
    ["of binDir", clusterd("installed", { binDir: "/usr/sbin" }), clusterd("installed", { binDir: "/usr/bin" })],
    ["of a whole pool's ports", withPorts("31000-32000"), withPorts("20000-21000")],
])("a declared change %s takes effect", (_what, before, after) => {
    expect(plan(after, plan(before).state)).toEqual(plan(after));
});

test.each([["bin"], ["sbin"], ["bin", "sbin"]].map((dirs) => [dirs]))(
    "a build of clusterd in %j starts from the first",
    (dirs) => {
        const prefix = mkdtempSync(join(tmpdir(), "clusterd-"));
        try {
            for (const dir of dirs) {
                mkdirSync(join(prefix, dir));
                writeFileSync(join(prefix, dir, "mesos-agent"), `#!/bin/sh\necho ${dir}\n`, { mode: 0o755 });
            }
            const { services } = plan(clusterd("tarball", { ...tarball, prefix }));
            const [unit = ""] = services.flatMap(
                ({ files }) => files["/etc/systemd/system/mesos-agent.service"]?.content ?? [],
            );
            const command = /^ExecStart=\S+ (.*)$/m.exec(unit)?.[1]?.replaceAll("$$", "$") ?? "";
            expect(execFileSync("sh", ["-c", command], { encoding: "utf8" })).toBe(`${dirs[0]}\n`);
        } finally {
            rmSync(prefix, { recursive: true });
        }
    },
);

test("new masters survive the loss of any zone, and a limit below the largest one gets a warning", () => {
    const masters = plan({}).services.filter(({ service }) => service.kind === "mesosMaster");
    expect(textOf(masters, "/etc/mesos/master.env")).toMatch(/REMOVAL_LIMIT=100%[^]*FETCH_TIMEOUT=1mins/);
    const warn = (percent: number) =>
        warningsOf(
            changed({
                "hosts w[1-20]": { kind: "bareMetal", address: "10.0.1.[1-20]", zone: ["a", "b", "c"] },
                "pools work hosts": ["w[1-20]"],
                "masters recoveryAgentRemovalLimitPercent": percent,
            }),
        ).flatMap(({ code, message }) => (code === "REMOVAL_LIMIT" ? [message] : []));
    expect([warn(34), warn(35)]).toEqual([[expect.stringContaining("the zone a is 35 %")], []]);
});

test("a stack whose first run has recorded only the stack and components has no deployed defaults", () => {
    const { config } = loadStack(join(__dirname, "../../../Pulumi.prod.yaml"));
    const resources = ["pulumi:pulumi:Stack", "pulumi-mesos:shared:SiteSecrets"].map((type) => ({
        type,
        urn: `urn:pulumi:prod::site::${type}::one`,
    }));
    expect(listKeptValues(config, resources, () => true)).toEqual([]);
});
