/** A site from nothing, by the installed package, from a laptop that reaches only a bastion. The tests build on each other. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { schedulerSource } from "../../lab/schedulers";
import type { SiteStatus } from "../../operations/observe/status/model";
import type { TaskList } from "../../operations/observe/tasks/taskList";
import { addressOf, AGENTS, lab, on, powerOn, PREFIX, QUORUM } from "../e2e/support/hosts";
import { LAB, ROOT } from "../e2e/support/places";
import { baseSite } from "../e2e/support/stack";
import { canMakeHosts } from "./support/installed";
import { Laptop, type Outcome } from "./support/laptop";
import { packInto } from "./support/pack";

const BASTION = `${PREFIX}7`;
const NOW = ["--yes", "--skip-preview", "--suppress-outputs"];

(canMakeHosts ? describe : describe.skip)("behind a bastion", () => {
    let laptop: Laptop;
    let recipient = "";

    const tryMesos = (...args: string[]): Outcome => laptop.run("./node_modules/.bin/pulumi-mesos", ...args);

    function mesos(...args: string[]): string {
        const { code, text } = tryMesos(...args);
        if (code !== 0) throw new Error(`pulumi-mesos ${args.join(" ")}: exit status ${code}\n${text}`);
        return text;
    }

    const readStatus = (): SiteStatus => JSON.parse(tryMesos("status", "--json").stdout) as SiteStatus;

    function declare(ssh: object, cpus: number): void {
        const base = baseSite();
        const site = {
            ...base,
            ssh,
            hosts: { ...base.hosts, [BASTION]: { kind: "bareMetal", address: addressOf(BASTION), zone: "zone-a" } },
            frameworks: {
                marathon: { roles: ["services"] },
                metronome: { roles: ["jobs"] },
            },
            marathon: { members: QUORUM.slice(0, 2), ...schedulerSource("marathon") },
            metronome: { members: QUORUM.slice(2), ...schedulerSource("metronome") },
            loadBalancer: { hosts: [BASTION] },
            quotas: { services: { limits: { cpus } } },
            apps: ["apps"],
            jobs: ["jobs"],
            backup: { recipients: [recipient], to: "backups" },
        };
        const stack = parseDocument(readFileSync(join(laptop.folder, "Pulumi.site.yaml"), "utf8"));
        stack.setIn(["config", "pulumi-mesos:site"], site);
        laptop.write("my site/Pulumi.site.yaml", stack.toString());
        const small = { cpus: 0.1, mem: 32 };
        laptop.write(
            "my site/apps/web.json",
            JSON.stringify({ id: "/web", cmd: `echo serving; exec sleep ${cpus}0000`, ...small }),
        );
        laptop.write(
            "my site/jobs/tick.json",
            JSON.stringify({ id: "tick", run: { cmd: `echo ${cpus}`, disk: 0, ...small } }),
        );
    }

    const readBastionLog = (): Promise<string> => on(BASTION, "journalctl -u ssh -o cat --no-pager");
    const countLogins = async (): Promise<number> =>
        (await readBastionLog()).match(/Accepted .* from \S+\.253 /g)?.length ?? 0;

    /** The plugin and the verbs each reach the site's servers, and its hosts. */
    async function expectReached(): Promise<void> {
        const before = await countLogins();
        expect(mesos("preview", "--refresh", "--expect-no-changes")).not.toMatch(/cannot|not checked/);
        // A slow start of the engine may leave the shared login idle for long enough to end.
        expect((await countLogins()) - before).toBeLessThanOrEqual(3);
        expect(readStatus()).toMatchObject({ problems: [], tasks: { running: 1 }, undeclared: { unchecked: [] } });
        expect(mesos("logs", "/web")).toContain("serving");
        expect(mesos("ssh", QUORUM[0], "uname -n")).toBe(`${QUORUM[0]}\n`);
    }

    async function expectEverydayVerbs(): Promise<void> {
        await expectReached();
        expect(mesos("report")).toMatch(/no change; \d+ unchanged; no drift/);
        expect(mesos("why", "/web")).toContain("/web");
        expect(mesos("why", "tick")).toContain("tick");
        const readTasks = (): TaskList["tasks"] => (JSON.parse(mesos("tasks", "--json")) as TaskList).tasks;
        const [task] = readTasks();
        expect(task?.used.memMiB).toBeGreaterThan(0);
        expect(mesos("exec", "/web", "--", "cat", "stdout")).toContain("serving");
        expect(mesos("logs", QUORUM[0], "master", "-n", "1")).toContain("mesos-master: ");
        expect(mesos("run", "tick", "--wait")).toMatch(/^\d$[^]*has succeeded/m);
        expect(mesos("restart", "/web")).toContain("/web is restarted");
        expect(readTasks().map(({ id }) => id)).not.toContain(task?.id);
        mesos("backup");
        expect(await readBastionLog()).not.toContain("MaxStartups");
    }

    const removeHosts = (): unknown =>
        execFileSync(process.execPath, [join(ROOT, "cli", "pulumi-mesos.mjs"), "lab", "host", "down", "--purge"]);

    beforeAll(async () => {
        removeHosts();
        await lab("up", "7");
        laptop = new Laptop();
        laptop.install(packInto(laptop.home), addressOf(BASTION));
        mesos("init", "site");
        recipient = /age1\w+/.exec(laptop.run("age-keygen", "-o", "../backup.key").text)?.[0] ?? "";
    });

    afterAll(() => {
        laptop.remove();
        removeHosts();
    });

    test("the laptop has no Python and no way to the site, and the bastion has sshd's defaults", async () => {
        expect(laptop.run("sh", "-c", "command -v python3 python").stdout).toBe("");
        expect(laptop.run("ssh", `root@${addressOf(QUORUM[0])}`, "true").text).toContain("Network is unreachable");
        expect(await on(BASTION, "sshd -T | grep ^maxstartups")).toBe("maxstartups 10:30:100\n");
    });

    test("ssh.bastion: up creates the site with an app, a job and a quota", async () => {
        declare({ bastion: BASTION }, 1);
        expect(mesos("up", ...NOW)).toMatch(/\d+ created/);
        await expectReached();
    });

    test("ssh.proxyJump", async () => {
        const ssh = { proxyJump: `root@${addressOf(BASTION)}` };
        // The hosts' rules now admit the masters as administrators, in place of the bastion.
        declare(ssh, 1);
        expect(mesos("up", ...NOW)).toMatch(/\d+ updated/);
        declare(ssh, 2);
        expect(mesos("up", ...NOW)).toContain("3 updated");
        await expectReached();
    });

    test("a ProxyJump that is only in the SSH configuration, with all everyday verbs", async () => {
        const hosts = addressOf(BASTION).replace(/\d+$/, "*");
        laptop.write(
            ".ssh/config",
            `Host gate\nHostName ${addressOf(BASTION)}\nUser root\nHost ${hosts}\nProxyJump gate\n`,
        );
        declare({}, 1);
        expect(mesos("up", ...NOW)).toContain("3 updated");
        await expectEverydayVerbs();
    });

    test("the masters come back from the backup, and the app keeps running", async () => {
        const listTasks = (): Promise<string[]> => Promise.all(AGENTS.map((host) => on(host, "pgrep -x sleep; true")));
        const before = await listTasks();
        expect(before.join("")).not.toBe("");
        for (const host of QUORUM) await lab("remove", host);
        await lab("up", "7");
        laptop.write(".ssh/known_hosts", readFileSync(join(LAB, "known_hosts"), "utf8"));
        expect(mesos("restore", "-i", "../backup.key")).toContain("everything is as declared");
        expect(readStatus()).toMatchObject({ problems: [], tasks: { running: 1 } });
        expect(await listTasks()).toEqual(before);
    });

    test("a host that is off is down", async () => {
        await lab("power-cut", QUORUM[2]);
        expect(readStatus().problems).toContainEqual(expect.stringContaining(`nothing on ${QUORUM[2]} answers`));
        expect(tryMesos("ssh", QUORUM[2], "true")).toMatchObject({
            code: 255,
            text: expect.stringContaining(`error: ${QUORUM[2]}: login: `) as string,
        });
        await powerOn(QUORUM[2]);
    });

    test("without the bastion, or without a route, the site is not reported as down", async () => {
        await lab("power-cut", BASTION);
        const withoutBastion = readStatus();
        laptop.write(".ssh/config", "");
        const withoutRoute = readStatus();
        expect(withoutBastion.problems[0]).toContain("cannot connect through the bastion gate");
        expect(withoutRoute.problems[0]).toContain("this machine has no route there");
        for (const { zones, problems } of [withoutBastion, withoutRoute]) {
            const states = zones.flatMap(({ hosts }) =>
                hosts.flatMap(({ services }) => services.map(({ state }) => state)),
            );
            expect(new Set(states)).toEqual(new Set(["unknown"]));
            expect(problems.join("\n")).not.toMatch(/quorum|is down|no leader/);
        }
    });
});
