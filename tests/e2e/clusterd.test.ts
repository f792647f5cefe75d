/** docs/runbooks/clusterd.md, from the lab's own Apache Mesos to the clusterd that PULUMI_MESOS_LAB_MESOS names. */
import { mesosDistribution } from "../../lab/distribution";
import { agentIds } from "./support/endpoints";
import { AGENTS, HOSTS, invocations, lab, on, powerOn, QUORUM } from "./support/hosts";
import { lose } from "./support/rescue";
import { healthy, tellName } from "./support/site";
import { declare, destroy, failingUp, preview, refusedPreview, up } from "./support/stack";
import { mustVerb } from "./support/verbs";
import { balanced, balancersServe, underLoad, writeWeb } from "./support/web";
import { declareServices, removeDefinitions } from "./support/work";

const clusterd = mesosDistribution();
const apache = { kind: "apt" };
const [FIRST, , LAST] = AGENTS;
const bootWith = (argument: string): string => `echo ${argument} >/etc/kernel/cmdline`;
const [ONLY_V1, ONLY_V2] = [
    bootWith("systemd.legacy_systemd_cgroup_controller=1"),
    bootWith("systemd.unified_cgroup_hierarchy=1"),
];

function declareSite(distribution: object, relval: object = {}): void {
    writeWeb(2);
    declareServices({}, (site) => {
        Object.assign(site, balanced, { distribution });
        // This machine's controllers are taken by v1. In v2, `cgroups/devices` needs none.
        for (const pool of Object.values(site.pools))
            pool["isolation"] = ["cgroups/devices", "filesystem/linux", "namespaces/pid", "disk/du"];
        Object.assign(site.pools["relval"] ?? {}, relval);
    });
}

async function rebootAfter(host: string, command: string): Promise<void> {
    await on(host, command);
    await lab("power-off", host);
    await powerOn(host);
}

async function emptyLab(): Promise<void> {
    await destroy();
    await lose(...HOSTS);
}

(clusterd.flavour === "clusterd" ? describe : describe.skip)("from Apache Mesos to clusterd", () => {
    let ids: Record<string, string>;

    beforeAll(async () => {
        declare();
        await emptyLab();
        for (const host of [FIRST, LAST]) await rebootAfter(host, "rm /etc/kernel/cmdline");
        declareSite(apache);
        await up();
        await balancersServe();
        ids = await agentIds();
    });
    beforeEach(tellName);
    afterAll(async () => {
        await emptyLab();
        removeDefinitions();
    });

    test("the preview refuses hosts on which clusterd's agent would not start", async () => {
        const before = await invocations();
        declareSite(clusterd);
        expect(await refusedPreview()).toMatch(/clusterd replaces Apache Mesos, but .*reboot into cgroup v2.*drain/s);
        expect(await invocations()).toEqual(before);
        declareSite(apache);
        await mustVerb("reboot", FIRST, "--run", ONLY_V1);
    });

    test("a failed installation gives dpkg's reason, and leaves masters that can start", async () => {
        const control = "Package: obstacle\nVersion: 1\nArchitecture: all\nMaintainer: a\nDescription: a\n";
        const install =
            "cd $(mktemp -d); mkdir -p p/DEBIAN p/usr/bin; cat >p/DEBIAN/control; touch p/usr/bin/mesos-agent; dpkg -b p; dpkg -i p.deb";
        for (const host of QUORUM) await on(host, install, control);
        declareSite(clusterd, { distribution: apache });
        const text = await failingUp();
        expect(text).toMatch(/which is also in package obstacle.*mesos was put back/s);
        await on(
            /(\w+): install packages:/.exec(text)?.[1] ?? "",
            "systemctl daemon-reload; systemctl restart mesos-master",
        );
        await healthy();
        for (const host of QUORUM) await on(host, "dpkg --purge obstacle");
    });

    test("masters and a pool move in turn, and no request fails", async () => {
        expect(await preview()).toContain(`${FIRST}: drains, then restarts: clusterd replaces Apache Mesos`);
        expect((await underLoad(() => up())).failed).toEqual({});
        expect(await mustVerb("reboot", FIRST, "--run", ONLY_V2)).toContain("ran a test task");
    });

    test("a drained pool moves with a single reboot", async () => {
        declareSite(clusterd, { distribution: apache, state: "drained" });
        await up();
        await rebootAfter(LAST, ONLY_V2);
        declareSite(clusterd);
        expect(await up()).toContain(`${LAST}: ran a test task`);
        await healthy();
        expect(await agentIds()).toEqual(ids);
        expect(await mustVerb("exec", "web", "--", "id", "-un")).toBe("nobody\n");
        for (const host of HOSTS)
            expect(await on(host, "dpkg -S /usr/libexec/mesos/mesos-executor")).toContain(`${clusterd.package}:`);
        await up("--refresh", "--expect-no-changes");
    });
});
