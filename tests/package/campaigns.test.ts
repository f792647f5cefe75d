/** A physicist's day on a new lab: real Pythia 8, its verdicts, and the verbs for campaigns. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TaskList } from "../../clients/batch/types";
import { addressOf, on } from "../e2e/support/hosts";
import { siteFetch } from "../e2e/support/siteFetch";
import { eventually } from "../e2e/support/steps";
import { canMakeHosts, makeFolder, mesos, pack, PREFIX, run } from "./support/installed";

const site = makeFolder("campaigns");
const verb = (name: string, ...args: string[]): string => mesos(site, name, "-s", "lab", ...args);
const up = (): string => verb("up", "--yes", "--skip-preview", "--non-interactive");

function edit(file: string, from: string, to: string): void {
    const text = readFileSync(join(site, file), "utf8");
    expect(text).toContain(from);
    writeFileSync(join(site, file), text.replace(from, to));
}

/** As the owner would, with nothing but the address and the token. */
async function fetchResults(campaign: string, ...names: string[]): Promise<string[]> {
    const text = mesos(site, "stack", "output", "-s", "lab", "--show-secrets", "--json", "workloads");
    const { campaigns, campaignTokens } = JSON.parse(text) as Record<string, Record<string, string>>;
    const headers = { authorization: `Bearer ${campaignTokens?.[campaign] ?? ""}`, connection: "close" };
    return Promise.all(
        names.map(async (name) =>
            (await siteFetch(`${campaigns?.[campaign] ?? ""}results/${name}`, { headers })).text(),
        ),
    );
}

const listTasks = (...args: string[]) => (JSON.parse(verb("tasks", "minbias", "--json", ...args)) as TaskList).tasks;

(canMakeHosts ? describe : describe.skip)("the example pythia", () => {
    beforeAll(() => {
        run(site, "npm", "install", pack());
        mesos(site, "lab", "--bare", "--example", "pythia");
    });
    afterAll(() => void mesos(site, "lab", "down"));

    test("agrees with its reference", async () => {
        verb("run", "minbias", "--wait");
        verb("run", "tune", "--wait");
        const [report, plot] = await fetchResults("validation/tune", "compare-00001.txt", "compare-00001.plot.svg");
        expect(report?.match(/: agrees, /g)).toHaveLength(2);
        expect(plot).toContain("this run, 3000 events");
        expect(await fetchResults("production/minbias", "job-000006.xsec.txt")).toEqual([
            expect.stringMatching(/^5\d\.\d+ mb/),
        ]);
        expect(verb("logs", "minbias", "job-000002", "--lines", "all")).toMatch(/Random:seed +\| +2000002/);
        expect(verb("status")).toMatch(/^production +minbias +ok +passed, 7 of 7 tasks done$/m);
    });

    test("differs with another tune, and keeps the report", async () => {
        edit("lab-work/pythia/minbias.cmnd", "Tune:pp = 14", "Tune:pp = 3");
        up();
        verb("run", "minbias", "--wait");
        expect(() => verb("run", "tune", "--wait")).toThrow(/exit status 1[^]*differs from the reference/);
        expect(() => verb("why", "tune")).toThrow("results/compare-00001.plot.svg");
        for (const text of await fetchResults("validation/tune", "compare-00001.txt", "compare-00001.plot.svg"))
            expect(text).toContain("differs, chi2");
        expect(verb("tasks", "validation/tune", "--all")).toMatch(/^compare-00001 +done .* 0$/m);
    });

    test("a restored production keeps its jobs, and takes more", async () => {
        const [store, manager] = [`${PREFIX}1`, `${PREFIX}6`];
        const recipients = [/age1\w+/.exec(run(site, "sh", "-c", "age-keygen | tee age.key"))?.[0]];
        const hostKeys = [
            (await on(store, "mkdir /srv/store; cut -d' ' -f1,2 /etc/ssh/ssh_host_ed25519_key.pub")).trim(),
        ];
        const timer = { to: `ssh://root@${addressOf(store)}/srv/store`, hostKeys };
        const backup = { recipients, to: "backups", timer, data: { mc: { workload: "productions.minbias" } } };
        edit("Pulumi.lab.yaml", "backup: false", `backup: ${JSON.stringify(backup)}`);
        up();
        verb("backup");
        const readLogs = () =>
            on(manager, "tail -qn1 /var/lib/mesos-campaign/production-minbias/current/logs/job-00000[1-6].log");
        const logs = await readLogs();
        await on(manager, "rm -r /var/lib/mesos-campaign/production-minbias/current/*/");
        verb("restore", "--data", "mc", "--replace", "mc");
        edit("Pulumi.lab.yaml", "jobs: 6", "jobs: 7");
        up();
        verb("run", "minbias", "--wait");
        expect(verb("why", "minbias")).toContain("passed, 8 of 8 tasks done.");
        expect(await readLogs()).toBe(logs);
    });

    test("a preview counts the jobs that a restart would lose, and more jobs lose none", async () => {
        edit("Pulumi.lab.yaml", "command: /opt/pythia", "command: date +%s%N; sleep 800; /opt/pythia");
        up();
        const readStart = () => Promise.resolve(/^\d+$/m.exec(verb("logs", "minbias", "job-000001"))?.[0]);
        await eventually("each agent runs a job", () => Promise.resolve(listTasks().length === 3 || undefined), {
            timeoutSec: 120,
        });
        const began = await eventually("a running job's output is there", readStart);
        edit("Pulumi.lab.yaml", "jobs: 7", "jobs: 8");
        up();
        verb("run", "minbias", "--pause");
        expect([listTasks("--all").length, listTasks().length, await readStart()]).toEqual([9, 3, began]);
        edit("Pulumi.lab.yaml", "sleep 800; ", "");
        expect(verb("preview")).toMatch(/loses 3 running jobs/);
        verb("run", "minbias", "--cancel", "--task", "job-000002");
        expect(() => verb("why", "minbias")).toThrow(/job-000002 failed on .*its owner cancelled it/);
        verb("run", "minbias", "--cancel");
        expect(listTasks()).toMatchObject([{ task: "job-000002", state: "failed" }]);
        expect(JSON.parse(verb("run", "minbias", "--json"))).toMatchObject({
            message: expect.stringMatching(/queued again: 1.*continues/) as string,
        });
    });
});
