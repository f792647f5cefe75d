/** Servers lose their data, and `up` reaches them before `restore` does. It leaves a database, whose volume has "v1 precious". */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { SiteStatus } from "../../../operations/observe/status/model";
import { AGENTS, on, QUORUM } from "../../e2e/support/hosts";
import { ROOT } from "../../e2e/support/places";
import { database, keyFile, listSleepers, readVolumes, setUpBackups, sleeper } from "../../e2e/support/rebuild";
import { refused, succeeds } from "../../e2e/support/rescue";
import { healthy } from "../../e2e/support/site";
import { failingUp, NOW, pulumi } from "../../e2e/support/stack";
import { eventually, tell } from "../../e2e/support/steps";
import { mustVerb, startVerb, tryVerb } from "../../e2e/support/verbs";
import { declareServices, FIRST, marathonPassword, runningTasks, write } from "../../e2e/support/work";

const CONFIRMED = { PULUMI_MESOS_CONFIRM: "lab:empty:cluster,lab:empty:/e2e/db" };

let original: { tasks: string[]; processes: string[] };

const readStatus = async (): Promise<SiteStatus> =>
    JSON.parse((await startVerb("status", "--json").ended).stdout) as SiteStatus;

const readCommands = (runbook: string): string =>
    /```sh\n(.*?)```/s.exec(readFileSync(join(ROOT, "docs/runbooks", runbook), "utf8"))?.[1] ?? "false";

async function deploy(env: NodeJS.ProcessEnv, ...flags: string[]): Promise<void> {
    const { code, text } = await pulumi(["up", ...NOW, ...flags], env);
    if (code !== 0) throw new Error(text);
}

export function testEmptyCluster(): void {
    test("a site with a database is backed up", async () => {
        const backup = await setUpBackups();
        write("apps", "db", database("db", "v1", AGENTS[0]));
        write("apps", "web", sleeper("web"));
        declareServices({}, (site) => {
            Object.assign(site["marathon"] as object, { members: [FIRST] });
            Object.assign(site, { backup, jobs: [] });
        });
        await deploy({});
        await on(AGENTS[0], "echo precious | tee -a /var/lib/mesos/agent/volumes/roles/*/e2e_db*/starts");
        await succeeds("backup");
        await marathonPassword();
        original = { tasks: await runningTasks(), processes: await listSleepers() };
        expect(original.processes).toHaveLength(2);
    });

    test("`why` explains a member with damaged data, and its runbook repairs it", async () => {
        const host = QUORUM[2];
        await on(
            host,
            "systemctl stop zookeeper; rm /var/lib/zookeeper/version-2/snapshot.*; systemctl start zookeeper",
        );
        const hasCrashed = async () => Number(await on(host, "systemctl show -P NRestarts zookeeper")) > 1 || undefined;
        await eventually("it crashes again and again", hasCrashed, { timeoutSec: 180, everyMs: 2000 });
        const { text } = await startVerb("why", host).ended;
        tell(text);
        await on(host, readCommands("masters.md"));
        await healthy();
        expect(text).toMatch(/crash\s+loop.*No snapshot found.*runbooks\/masters\.md/s);
    });

    test("all servers are emptied: status, preview and `up` name `restore`, and nothing starts", async () => {
        const wipe = `for unit in marathon metronome mesos-master zookeeper; do systemctl disable --now $unit; rm -f /etc/systemd/system/$unit.service; done
        rm -r /var/lib/zookeeper /var/lib/mesos/master && systemctl daemon-reload`;
        await Promise.all(QUORUM.map((host) => on(host, wipe)));
        expect((await readStatus()).problems[0]).toMatch(/the quorum is lost.*`restore`/);
        const refusal = /ZooKeeper's data is missing on .*\n.*fix: pulumi-mesos restore.*confirm: lab/;
        expect(await failingUp("--refresh")).toMatch(refusal);
        const preview = await pulumi(["preview", "--non-interactive"]);
        expect(preview.text).toMatch(refusal);
        expect(preview.code).not.toBe(0);
        for (const host of QUORUM) await on(host, "test ! -e /var/lib/zookeeper");
    });

    test("with a confirmation an empty cluster forms, and status reports the orphans", async () => {
        await deploy(CONFIRMED, "--target", "**:HostConfig::**");
        await healthy();
        expect(await failingUp("--refresh")).toContain("/e2e/db would start on empty volumes");
        await deploy(CONFIRMED);
        expect(await listSleepers()).toHaveLength(4);
        expect((await readStatus()).problems).toEqual([
            expect.stringContaining(
                "no scheduler for 2 tasks and 1 volume (/e2e/db) of marathon, which now runs under",
            ),
        ]);
    });

    test("`restore --replace` brings the old cluster back: each app once, the database on its old volume", async () => {
        const restore = ["restore", "-i", keyFile()];
        expect(await refused(...restore)).toMatch(/the agents have 2 tasks and 1 volume of .*fix: --replace lab/s);
        expect(await succeeds(...restore, "--replace", "lab", "--check")).toContain("also runs 2 tasks");
        expect(await listSleepers()).toHaveLength(4);
        tell(await succeeds(...restore, "--replace", "lab"));
        expect({ tasks: await runningTasks(), processes: await listSleepers() }).toEqual(original);
        expect(await readVolumes()).toEqual(["db: v1", "db: v1 precious"]);
        expect(await succeeds(...restore, "--check")).not.toContain("another cluster");
    });

    test("`restore discard` removes the volume that the empty cluster has left", async () => {
        const orphans = (await readStatus()).work?.filter(({ kind }) => kind === "orphan") ?? [];
        expect(orphans.map(({ text }) => text)).toEqual([expect.stringContaining("for 1 volume (/e2e/db)")]);
        const id = orphans[0]?.name ?? "";
        expect((await tryVerb("restore", "discard", id)).text).toContain(`lab:forget:${id}`);
        process.env["PULUMI_MESOS_CONFIRM"] = `lab:forget:${id}`;
        await mustVerb("restore", "discard", id).finally(() => delete process.env["PULUMI_MESOS_CONFIRM"]);
        expect((await readStatus()).problems).toEqual([]);
        expect(await readVolumes()).toEqual(["db: v1 precious"]);
    });
}
