/** Hosts keep the values that earlier defaults gave them. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { JsonObject } from "../../../common/json";
import { formatIssues, type HostSpec, planSite } from "../../../site";
import { listServices } from "../../../site/plan/services";
import { changed, textOf, type Tree, warningsOf } from "./sites";

function plan(changes: Tree, deployed: readonly HostSpec[] = []) {
    const recorded = deployed.map((spec) => ({
        urn: "",
        type: "mesos:index:HostConfig",
        inputs: spec as unknown as JsonObject,
    }));
    const result = planSite(changed(changes), () => recorded);
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    const kept = result.plan.warnings.filter(({ code }) => code === "DEFAULT_KEPT");
    return { services: listServices(result.plan), kept: kept.map(({ fix = "" }) => fix.split("`")[1]) };
}

const clusterd = (kind: string, more: Tree = {}): Tree => ({ distribution: { kind, flavour: "clusterd", ...more } });
const tarball = { source: "https://example.org/m.tgz", sha256: "a".repeat(64) };
const withPorts = (ports: string, resources: Tree = {}): Tree => ({
    "pools work resources ports": [ports],
    "pools work overrides": { "bm[4-5]": { resources: { cpus: 2, ...resources } } },
});

test.each<[Tree, Tree, string[]]>([
    [clusterd("installed"), clusterd("installed", { binDir: "/usr/sbin" }), ["binDir: /usr/sbin"]],
    [clusterd("installed"), clusterd("installed", { binDir: "/usr/bin" }), ["binDir: /usr/bin"]],
    [clusterd("installed"), clusterd("installed"), []],
    [
        {},
        { "masters recoveryAgentRemovalLimitPercent": 20, "masters registryFetchTimeoutSec": 300 },
        ["recoveryAgentRemovalLimitPercent: 20", "registryFetchTimeoutSec: 300"],
    ],
    [
        clusterd("tarball", tarball),
        clusterd("tarball", { ...tarball, binDir: "/opt/mesos/sbin" }),
        ["binDir: /opt/mesos/sbin"],
    ],
    [clusterd("apt"), clusterd("apt"), []],
    [
        clusterd("apt"),
        { ...clusterd("apt", { package: "mesos", binDir: "/usr/sbin" }), "pools work systemdSupport": true },
        ["package: mesos", "binDir: /usr/sbin", "systemdSupport: true"],
    ],
    [withPorts("20000-21000"), withPorts("20000-21000"), []],
    [
        withPorts("20000-21000"),
        withPorts("20000-21000", { ports: ["31000-32000"] }),
        ["ports: [31000-32000]", "ports: [31000-32000]"],
    ],
])("%j changes nothing on hosts that run %j", (declared, running, kept) => {
    const { services } = plan(running);
    expect(plan(declared, services)).toEqual({ services, kept });
});

test.each<[string, Tree, Tree]>([
    ["from Apache Mesos to clusterd", { distribution: { kind: "apt" } }, clusterd("apt")],
    ["of binDir", clusterd("installed", { binDir: "/usr/sbin" }), clusterd("installed", { binDir: "/usr/bin" })],
    ["of a whole pool's ports", withPorts("31000-32000"), withPorts("20000-21000")],
])("a declared change %s takes effect", (_what, before, after) => {
    expect(plan(after, plan(before).services)).toEqual(plan(after));
});

test.each(["bin", "sbin"])("a new site starts a build of clusterd from %s", (dir) => {
    const prefix = mkdtempSync(join(tmpdir(), "clusterd-"));
    try {
        mkdirSync(join(prefix, dir));
        writeFileSync(join(prefix, dir, "mesos-agent"), "#!/bin/sh\necho started\n", { mode: 0o755 });
        const { services } = plan(clusterd("tarball", { ...tarball, prefix }));
        const [unit = ""] = services.flatMap(
            ({ files }) => files["/etc/systemd/system/mesos-agent.service"]?.content ?? [],
        );
        const command = /^ExecStart=\S+ (.*)$/m.exec(unit)?.[1]?.replaceAll("$$", "$") ?? "";
        expect(execFileSync("sh", ["-c", command], { encoding: "utf8" })).toBe("started\n");
    } finally {
        rmSync(prefix, { recursive: true });
    }
});

describe.each<Tree>([{ "pools work containerizers": ["docker"] }, { "pools work imageProviders": ["docker"] }])(
    "output and images of %j",
    (pool) => {
        const [output, images] = [{ "pools work taskOutput": false }, { "pools work imageDiskHeadroom": 0 }];

        test.each<[Tree, string[]]>([
            [{}, []],
            [output, ["taskOutput: false"]],
            [images, ["imageDiskHeadroom: 0"]],
            [{ ...output, ...images }, ["taskOutput: false", "imageDiskHeadroom: 0"]],
        ])("stay as deployed: %j", (running, kept) => {
            const { services } = plan({ ...pool, ...running });
            expect(plan(pool, services)).toEqual({ services, kept });
        });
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
