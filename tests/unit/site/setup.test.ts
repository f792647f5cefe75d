import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type HostSetupPlan, planSite, planSiteWork, type Issue } from "../../../site";
import { describePlan } from "../../../site/summary";
import { changed, faultsOf, cloudSections, planOf, smallSite, type Tree, warningsOf } from "./sites";

let root: string;
beforeAll(() => {
    root = mkdtempSync(join(tmpdir(), "setup-"));
    writeFileSync(join(root, "cvmfs.sh"), "mount -t cvmfs alice.cern.ch /cvmfs/alice.cern.ch\n");
    writeFileSync(join(root, "empty.sh"), "#!/bin/sh\n\n# later\n");
});
afterAll(() => rmSync(root, { recursive: true }));

const values = {
    config: (name: string) => (name === "proxy" ? "http://squid:3128" : undefined),
    hasSecret: (name: string) => name === "token",
};

function plan(site: Tree): { setup: readonly HostSetupPlan[] } | { issues: readonly Issue[] } {
    const planned = planSite(site);
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    return planSiteWork(planned.site, planned.plan, root, values);
}

function setupOf(site: Tree): readonly HostSetupPlan[] {
    const result = plan(site);
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    return result.setup;
}

const step = (name: string, more: object = {}) => ({ name, script: "true", ...more });
const codes = (issues: readonly Issue[]) => issues.map(({ code, path }) => `${code} ${path}`);

test("a host runs its own steps first, then those of ZooKeeper, the masters and its pool", () => {
    const site = changed({
        "hosts bm[1-3] setup": [step("kernel")],
        "zookeeper setup": [step("disk")],
        "masters setup": [step("proxy")],
        "pools work setup": [step("cvmfs", { scriptFile: "cvmfs.sh", script: undefined }), step("swap")],
    });
    expect(
        setupOf(site).map(({ host, steps, isQuorumMember, hasServices }) => [
            host,
            steps.map(({ name }) => name).join(" "),
            isQuorumMember,
            hasServices,
        ]),
    ).toEqual([
        ...["bm1", "bm2", "bm3"].map((host) => [host, "kernel disk proxy", true, true]),
        ...["bm4", "bm5", "bm6"].map((host) => [host, "cvmfs swap", false, true]),
    ]);
    expect(describePlan(planOf(site), setupOf(site))).toContain(
        "setup scripts: 6 hosts\n  bm1                  10.0.0.1         kernel, disk, proxy\n",
    );
});

test("scripts come from the file or its folder, values from the stack, and secrets stay marks", () => {
    const environment = { REPOSITORIES: "alice.cern.ch", PROXY: "${config:proxy}/", N: 3, LOGIN: "me:${secret:token}" };
    const [first] = setupOf(
        changed({ "pools work setup": [{ name: "cvmfs", scriptFile: "cvmfs.sh", undo: "umount -a", environment }] }),
    );
    expect(first?.steps).toEqual([
        {
            name: "cvmfs",
            script: "mount -t cvmfs alice.cern.ch /cvmfs/alice.cern.ch\n",
            undo: "umount -a",
            environment: {
                REPOSITORIES: "alice.cern.ch",
                PROXY: "http://squid:3128/",
                N: "3",
                LOGIN: "me:@@secret:token@@",
            },
            version: 1,
            timeoutSec: 1800,
        },
    ]);
});

test("a site without setup has no steps, and its summary does not mention them", () => {
    expect(setupOf(smallSite())).toEqual([]);
    expect(describePlan(planOf(smallSite()))).not.toContain("setup");
});

test("every missing file and value is an error of its own, with the field's path", () => {
    const site = changed({
        "pools work setup": [
            { name: "a", scriptFile: "absent.sh", undoFile: "empty.sh" },
            step("b", { environment: { A: "${secret:tokn}", B: "${config:unknown}", C: "${HOME}" } }),
        ],
    });
    const result = plan(site);
    expect("issues" in result && codes(result.issues)).toEqual([
        "SETUP_FILE pools.work.setup[0].scriptFile",
        "SETUP_SCRIPT pools.work.setup[0].undoFile",
        "SETUP_VALUE pools.work.setup[1].environment.A",
        "SETUP_VALUE pools.work.setup[1].environment.B",
    ]);
    expect("issues" in result && result.issues[2]).toMatchObject({
        message: 'the stack has no secret "tokn"',
        fix: "pulumi-mesos config set --secret tokn",
    });
});

test.each<[string, object[], string[]]>([
    ["a name twice", [step("a"), step("a")], ["SETUP_TWICE pools.work.setup[1].name"]],
    ["a bad name", [step("CVMFS mount")], ["SETUP_NAME pools.work.setup[0].name"]],
    ["no script", [{ name: "a" }], ["SETUP_SCRIPT pools.work.setup[0]"]],
    ["two scripts", [step("a", { scriptFile: "cvmfs.sh" })], ["SETUP_SCRIPT pools.work.setup[0]"]],
    ["an empty script", [step("a", { script: "  \n" })], ["SETUP_SCRIPT pools.work.setup[0].script"]],
    ["no text at all", [step("a", { script: "" })], ["EMPTY pools.work.setup[0].script"]],
    ["two undo scripts", [step("a", { undo: "true", undoFile: "x" })], ["SETUP_SCRIPT pools.work.setup[0].undoFile"]],
    [
        "a bad variable",
        [step("a", { environment: { "MY-NAME": "x" } })],
        ["SETUP_VARIABLE pools.work.setup[0].environment.MY-NAME"],
    ],
    [
        "a script that is too long",
        [step("a", { script: "x".repeat(100_001) })],
        ["SETUP_SCRIPT pools.work.setup[0].script"],
    ],
])("%s is refused", (_what, setup, expected) => {
    expect(codes(faultsOf(changed({ "pools work setup": setup })))).toEqual(expected);
});

test("the same name in two places is refused once, and both places are named", () => {
    const site = changed({ "hosts bm[4-6] setup": [step("cvmfs")], "pools work setup": [step("cvmfs")] });
    expect(faultsOf(site)).toEqual([
        expect.objectContaining({
            path: "pools.work.setup[0].name",
            message: "bm4 already has a step with this name",
            fix: 'rename it, or the one at hosts["bm[4-6]"].setup[0]',
        }),
    ]);
});

test("a secret in plain text is a warning that does not repeat it", () => {
    const site = changed({ "pools work setup": [step("a", { environment: { API_TOKEN: "hunter2" } })] });
    expect(codes(warningsOf(site))).toContain("SETUP_SECRET pools.work.setup[0].environment.API_TOKEN");
    expect(JSON.stringify(warningsOf(site))).not.toContain("hunter2");
});

test("a registered host can have setup steps alone; a virtual machine without services is not created", () => {
    const site = changed({
        ...cloudSections(),
        "hosts gate": { kind: "bareMetal", address: "10.0.0.9", setup: [step("firewall")] },
        "hosts vm": { kind: "openstack", address: "10.0.0.10", zone: "a", flavor: "f", setup: [step("firewall")] },
    });
    expect(setupOf(site).map(({ host, hasServices }) => [host, hasServices])).toEqual([["gate", false]]);
    expect(codes(warningsOf(site)).filter((warning) => warning.startsWith("HOST_UNUSED"))).toEqual([
        "HOST_UNUSED hosts.vm",
    ]);
});
