import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkpointEnv, previewEnv } from "../../../../stack/engine/checkpoints";

const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-stack-"));
afterAll(() => rmSync(folder, { recursive: true }));

test("only a state that is known to be small gets a memory limit", () => {
    const limits = [1e6, 1e8, Infinity].map((bytes) => previewEnv(["preview"], {}, bytes)["GOMEMLIMIT"]);
    expect(limits).toEqual(["2200MiB", undefined, undefined]);
});

test("previews skip checkpoints, but an up needs them to recover from a kill", () => {
    expect(previewEnv(["up", "-s", "preview"])).toEqual({});
    expect(previewEnv(["preview"])).toMatchObject({ PULUMI_SKIP_CHECKPOINTS: "true" });
});

const appsOnly = "masters: { existing: { addresses: { m1: 10.0.0.1 } } }, apps: [apps]";

test.each([
    ["up -s apps", appsOnly, true],
    ["--stack=organization/p/apps destroy --yes", appsOnly, true],
    ["up", appsOnly, false],
    ["up -s other", appsOnly, false],
    ["stack export -s apps", appsOnly, false],
    ["up -s apps", "hosts: { bm1: {} }", false],
    ["up -s apps", "reservations: { r: { hosts: [w1] } }", false],
    ["up -s apps", "openstack: {}", false],
])("pulumi %s, with %s, skips checkpoints: %s", (line, site, isSkipped) => {
    writeFileSync(join(folder, "Pulumi.apps.yaml"), `config:\n  pulumi-mesos:site: { cluster: c, ${site} }\n`);
    const args = line.split(" ");
    expect(checkpointEnv(args, folder, {})).toEqual(isSkipped ? { PULUMI_SKIP_CHECKPOINTS: "true" } : {});
    expect(checkpointEnv(args, folder, { PULUMI_SKIP_CHECKPOINTS: "false" })).toEqual({});
});
