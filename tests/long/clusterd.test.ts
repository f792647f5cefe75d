/** docs/runbooks/clusterd.md, from the lab's own Apache Mesos to the clusterd that PULUMI_MESOS_LAB_MESOS names. */
import { mesosDistribution } from "../../lab/site";
import { agentIds } from "../e2e/support/endpoints";
import { AGENTS, HOSTS, invocations, lab, on, powerOn, QUORUM } from "../e2e/support/hosts";
import { Registry, setLogin } from "../e2e/support/registry";
import { lose } from "../e2e/support/rescue";
import { healthy } from "../e2e/support/site";
import { destroy, failingUp, preview, refusedPreview, up } from "../e2e/support/stack";
import { listRunning, mustVerb } from "../e2e/support/verbs";
import { balanced, balancersServe, underLoad, writeWeb } from "../e2e/support/web";
import { declareServices } from "../e2e/support/work";

const clusterd = mesosDistribution();
const apache = { kind: "apt" };
const [FIRST, SECOND, LAST] = AGENTS;
const docker = { containerizers: ["docker", "mesos"], packages: ["docker.io", "ca-certificates"] };
const bootWith = (argument: string): string => `echo ${argument} >/etc/kernel/cmdline`;
const [ONLY_V1, ONLY_V2] = [
    bootWith("systemd.legacy_systemd_cgroup_controller=1"),
    bootWith("systemd.unified_cgroup_hierarchy=1"),
];

function declareSite(distribution: object, relval: object = {}, build: object = {}): void {
    writeWeb(2);
    declareServices({}, (site) => {
        Object.assign(site, balanced, { distribution });
        // This machine's controllers are taken by v1. In v2, `cgroups/devices` needs none.
        for (const pool of Object.values(site.pools))
            pool["isolation"] = ["cgroups/devices", "filesystem/linux", "namespaces/pid", "disk/du"];
        Object.assign(site.pools["relval"] ?? {}, relval);
        Object.assign(site.pools["build"] ?? {}, build);
    });
}

async function rebootAfter(host: string, command: string): Promise<void> {
    await on(host, command);
    await lab("power-off", host);
    await powerOn(host);
}

(clusterd.flavour === "clusterd" ? describe : describe.skip)("from Apache Mesos to clusterd", () => {
    let ids: Record<string, string>;

    beforeAll(async () => {
        await destroy();
        await lose(...HOSTS);
        for (const host of [FIRST, LAST]) await rebootAfter(host, "rm /etc/kernel/cmdline");
        declareSite(apache);
        await up();
        await balancersServe();
        ids = await agentIds();
    });

    test("the preview refuses hosts on which clusterd's agent would not start", async () => {
        const before = await invocations();
        declareSite(clusterd);
        expect(await refusedPreview()).toMatch(/clusterd replaces Apache Mesos, but .*reboot into cgroup v2.*drain/s);
        expect(await invocations()).toEqual(before);
        declareSite(apache);
        await mustVerb("reboot", FIRST, "--run", ONLY_V1);
    });

    (process.env["PULUMI_MESOS_LAB_DOCKER"] ? test : test.skip)(
        "the preview refuses a new Docker for Apache Mesos",
        async () => {
            for (const host of [FIRST, SECOND]) await on(host, "rm -f /var/lib/apt/lists/*_*");
            declareSite(apache, {}, docker);
            expect(await refusedPreview()).toMatch(/would get Docker \d+.*Apache Mesos starts no task.*clusterd/s);
        },
    );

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
        expect(await mustVerb("exec", "web", "--", "id", "-un")).toBe("task-marathon\n");
        for (const host of HOSTS)
            expect(await on(host, "dpkg -S /usr/libexec/mesos/mesos-executor")).toContain(`${clusterd.package}:`);
        await up("--refresh", "--expect-no-changes");
    });

    describe("with Docker", () => {
        let registry: Registry;
        let image: string;

        function declareDockerApp(build: object = {}): void {
            declareSite(clusterd, {}, { ...docker, ...build });
            const cmd = "trap exit TERM; httpd -f -p $PORT0 & wait";
            writeWeb(2, {
                cmd,
                mem: 64,
                constraints: [["type", "IS", "build"]],
                container: { type: "DOCKER", docker: { image } },
            });
        }

        beforeAll(async () => {
            registry = new Registry(LAST, "site:word", [FIRST, SECOND]);
            await registry.start();
            image = await registry.pushImage("web", "from Docker", "oci");
        });
        afterAll(() => registry.remove());

        test("a pool rolls and serves a Docker app", async () => {
            const login = { registries: { [registry.name]: { loginSecret: "e2e-login" } } };
            declareDockerApp(login);
            await setLogin("site:word");
            expect(await up()).toContain(`${FIRST}: ran a test task with the containerizer docker`);
            await balancersServe();
            const before = (await listRunning("web")).map(({ id }) => id);

            declareDockerApp({ ...login, attributes: { rack: "moved" } });
            await setLogin("site:word");
            const { failed, answers } = await underLoad(async () => {
                const text = await up();
                for (const host of [FIRST, SECOND])
                    expect(text).toContain(`${host}: ran a test task with the containerizer docker`);
            });
            expect(failed).toEqual({});
            expect(Object.keys(answers)).toEqual([expect.stringContaining("from Docker")]);
            expect((await listRunning("web")).filter(({ id }) => !before.includes(id))).toHaveLength(2);
            await healthy();
        });

        test("the cleaner removes a pulled image, and keeps those that exist only on the host", async () => {
            const [unused, renamed] = [
                await registry.pushImage("unused", "a"),
                await registry.pushImage("renamed", "b"),
            ];
            const commands = [
                `docker login -u site --password-stdin ${registry.name}`,
                `docker pull ${renamed} && docker tag ${renamed} renamed:1 && docker pull ${unused}`,
                "tar -c /etc/hostname | docker import - imported:1",
                "tar -c /etc/hosts | docker import - loaded:1",
                "docker save -o /tmp/image loaded:1 && docker rmi loaded:1 && docker load -i /tmp/image",
                `cd /usr/local/lib/pulumi-mesos`,
                `python3 -Bc 'from mesos_cleaner import *; Docker("docker", "/var/run/docker.sock").remove_images(1)'`,
            ];
            await on(FIRST, commands.join(" && "), "word");
            const left = (await on(FIRST, "docker images --format '{{.Repository}}:{{.Tag}}'")).split("\n");
            expect(left).not.toContain(unused);
            expect(left).toEqual(expect.arrayContaining([image, "imported:1", "loaded:1", "renamed:1"]));
        });
    });
});
