/**
 * A job gives on the site what it gives alone, and leaves nothing behind. The oracle is plain bash in a fresh folder, with an empty /tmp and $HOME.
 * `PULUMI_MESOS_SEED` and `PULUMI_MESOS_RUNS` search further.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import fc from "fast-check";
import type { TaskList } from "../../../../clients/batch/types";
import { makeAuthority, makeCertificate } from "../../../../clients/x509/issue";
import { type CampaignBed, campaignTest, installations, NAMESPACES, production } from "../../../support/campaignBed";
import { countRuns } from "../../../support/searches";
import { until } from "../../../support/until";
import { JOB_SIZE, startWorker } from "../workQueue/taskBed";
import { FILES, generateJobs, type Job, PLAIN_BASH } from "./habits";

const seed = Number(process.env["PULUMI_MESOS_SEED"] ?? 1);
/** It holds a lock for as long as it lives. */
const HELPER = "flock -s $BED/helpers sleep 300 >/dev/null 2>&1";

const WORKERS = ["a", "b", "c", "d"];

const HABITS = [
    "ls -A . results",
    "for name in *; do [ -d $name ] || wc -c $name; done",
    "sed -i s/SEED/{seed}/ card; cat card",
    "echo spoiled 1<>steps.sh; chmod 0 gen.sh; cat steps.sh; chmod 644 gen.sh",
    "find . -maxdepth 1 -type f -delete; ls",
    "mkdir logs; echo {seed} >logs/job.log; cat logs/*",
    "mkdir -p work/deep; cp card work/deep; (cd work/deep; echo {seed} >>card; cat card); chmod -R a-w work",
    'cd "$(dirname "$0")"; cat card',
    'file=$(mktemp); echo {seed} >"$file"; cat "$file"',
    "echo {seed} >/tmp/card; sleep 0.5; cat /tmp/card",
    "echo {seed} >>/tmp/.seeds; mkdir /tmp/cache; cp /tmp/.seeds /tmp/cache; chmod a-w /tmp/cache; ls -A /tmp; cat /tmp/.seeds",
    "echo {seed} >$HOME/card; sleep 0.5; cat ~/card",
    "mkdir -p ~/.config/sim; echo {seed} >>~/.config/sim/seeds; ls -A ~; cat ~/.config/sim/seeds; chmod -R a-w ~/.config",
    "cat; read -r answer || echo no input",
    "umask 077; touch private; stat -c %a private",
    `${HELPER} & echo started`,
    `nohup setsid ${HELPER} & echo started`,
    `(env -i ${HELPER} &); echo started`,
    `env -i setsid ${HELPER} & echo started`,
    "{ sleep 0.2; echo early >note; } & wait; cat note",
    "echo {seed} | tee >(sleep 0.3; cat >>{output}) >/dev/null; exit",
    "{ for n in 1 2 3 4 5 6; do sleep 0.5; echo $n; done; } >>{output} & exit",
    "sleep 300 & trap '' TERM; kill 0; echo survived",
    "echo half; kill -SEGV $$",
    "echo half; sh -c 'kill -ABRT $$'",
    "no-such-program",
    "trap 'echo cleaned up' EXIT; exit 0",
    "head -c 600000 /dev/zero | tr '\\0' x",
];

const nameResult = (job: number): string => `results/job-${String(job).padStart(6, "0")}.out`;

/** Waits for all that still write to the job's output, as a terminal's user would. The namespace ends the others. */
async function runAlone(bed: CampaignBed, { plain }: Job, job: number): Promise<string> {
    const [cwd, output] = [bed.path(`alone-${job}`), nameResult(job)];
    mkdirSync(join(cwd, "results"), { recursive: true });
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(cwd, name), text);
    const command = plain.replaceAll("{seed}", String(100 + job)).replaceAll("{output}", output);
    const wrapper = ["bash", "-o", "pipefail", "-c", 'mount -t tmpfs none /tmp && setsid "$@" 2>&1 | cat', "-"];
    const env = { ...process.env, BED: cwd, TMPDIR: bed.dir, HOME: mkdtempSync(bed.path("home-")) };
    const child = spawn("unshare", [...NAMESPACES, ...wrapper, ...PLAIN_BASH, command], { cwd, env, stdio: "ignore" });
    const [status] = (await once(child, "exit")) as [number];
    return status === 0 ? readFileSync(join(cwd, output), "utf8") : `exit status ${status}`;
}

const listSandboxes = (folder: string): string[] =>
    readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((path) => /\/t\.\d+$/.test(path));

installations.forEach((installation, index) =>
    campaignTest(
        `generated jobs end as in plain bash, on the framework's workers of one host, with ${installation}`,
        async (bed) => {
            // Between them, the installations try each habit alone too.
            const single = HABITS.filter((_, at) => at % installations.length === index).flatMap((habit) =>
                fc.sample(generateJobs(true, [habit], "only"), 1),
            );
            // These show a fault only if two jobs have them.
            const sharing = HABITS.filter((habit) => /\/tmp|~/.test(habit));
            single.push(...sharing.flatMap((habit) => fc.sample(generateJobs(true, [habit], "only"), 2)));
            const numRuns = Math.min(400, countRuns(12));
            const jobs = [...single, ...fc.sample(generateJobs(true, HABITS), { numRuns, seed: seed + index })];
            const cases = jobs.map((job, at) => `${at + 1}) ${job.command};;\n`);
            const files = Object.entries(FILES).map(([name, text]) => bed.write(name, text));
            await bed.start(
                production(jobs.length, "", { command: `case {job} in\n${cases.join("")}esac`, files, retries: 0 }),
            );
            await bed.until(({ state }) => state === "running");
            for (const name of WORKERS) startWorker(bed, name, { size: JOB_SIZE });
            const alone = await Promise.all(jobs.map((job, at) => runAlone(bed, job, at + 1)));
            await bed.until(({ summary }) => summary !== undefined, 250_000);
            const { tasks } = JSON.parse(await bed.get("tasks.json")) as TaskList;
            const onSite = tasks.map(({ cause, files: [file = ""] }) => cause?.replace(/:.*/, "") ?? bed.read(file));
            const differences = jobs.flatMap(({ command }, at) =>
                onSite[at] === alone[at]
                    ? []
                    : { command, onSite: onSite[at]?.slice(0, 300), alone: alone[at]?.slice(0, 300) },
            );
            expect(differences).toEqual([]);
            expect(spawnSync("flock", ["-n", bed.path("helpers"), "true"]).status).toBe(0);
            expect(WORKERS.flatMap((name) => listSandboxes(bed.path(name)))).toEqual([]);
        },
        installation,
    ),
);

const INPUT_HABITS = [
    "cat {input}",
    "echo edited >>{input}; cat {input}",
    "cat {input} >>~/inputs; cat ~/inputs",
    "mv {input} card; sh gen.sh $(cat card) 0 | cat",
];

/** Serves the texts at /0, /1 and so on. Workers must trust the bed's file `cert`. */
async function serveInputs(bed: CampaignBed, texts: readonly string[]): Promise<string[]> {
    const subject = { organisation: "test", name: "store", names: ["127.0.0.1"], days: 1 };
    const authority = await makeAuthority({ ...subject, name: "authority" }, Date.now());
    const { key, certificate } = await makeCertificate(subject, authority, Date.now());
    bed.write("cert", authority.certificate);
    const server = createServer({ key, cert: certificate }, ({ url = "" }, response) =>
        response.end(`${texts[Number(url.slice(1))]}\n`),
    );
    await once(server.listen(0, "127.0.0.1").unref(), "listening");
    return texts.map((_, at) => `https://127.0.0.1:${(server.address() as AddressInfo).port}/${at}`);
}

campaignTest("a verified validation has the results of its remote inputs as they are now", async (bed) => {
    const texts = INPUT_HABITS.map((_, at) => `first-${at}`);
    const cases = INPUT_HABITS.map((habit, at) => `in/0000${at + 1}/*) ${habit};;\n`);
    const stages = [{ name: "a", kind: "each", command: `exec >{output}; case {input} in\n${cases.join("")}esac` }];
    const files = Object.entries(FILES).map(([name, text]) => bed.write(name, text));
    bed.addWorker("a", 2, { CURL_CA_BUNDLE: bed.path("cert") });
    await bed.run({ kind: "validation", inputs: await serveInputs(bed, texts), files, stages, retries: 0 });
    const changes = fc.subarray([...texts.keys()], { minLength: 1, maxLength: 2 });
    const rounds = [...fc.sample(changes, { numRuns: Math.min(10, countRuns(1)), seed }), []];
    for (const [round, changed] of rounds.entries()) {
        for (const at of changed) texts[at] = `round-${round}-${at}`;
        await bed.post("verify");
        if ((await bed.ended()).needsNewRun === true) await bed.post("new-run");
        expect((await bed.ended()).state).toBe("passed");
        const alone = INPUT_HABITS.map((habit, at) => {
            const plain = `exec >{output}; echo ${texts[at]} >input; ${habit.replaceAll("{input}", "input")}`;
            return runAlone(bed, { command: habit, plain }, 10 * round + at);
        });
        expect(texts.map((_, at) => bed.read(`results/a-0000${at + 1}.out`))).toEqual(await Promise.all(alone));
    }
});

campaignTest("a helper that has left the process group ends with a job that is cancelled", async (bed) => {
    const isHelping = (): boolean => spawnSync("flock", ["-n", bed.path("helpers"), "true"]).status !== 0;
    const before = `[ {job} = 2 ] || { setsid ${HELPER} & }; echo | python3 -c 'import time; held = bytearray(b"x") * 80 * 2**20; time.sleep(300)'`;
    await bed.start(production(2, `head -c 9M /dev/urandom >scratch; ${before}`));
    bed.addWorker();
    await bed.until(({ running }) => running.length === 2 && running.every(({ sec = 0 }) => sec > 10) && isHelping());
    await bed.post("cancel?task=job-000001");
    await until(() => !isHelping());
    const { tasks } = JSON.parse(await bed.get("tasks.json")) as TaskList;
    const [start] = tasks[0]?.history ?? [];
    expect([tasks[1]?.state, start?.end, start?.peakDiskMiB]).toEqual(["running", "its owner cancelled it", 10]);
    expect(Math.floor((start?.peakMemMiB ?? 0) / 40)).toBe(2);
});

campaignTest("a worker with several cores that somebody has started runs one job at a time", async (bed) => {
    await bed.start(production(3, "mkdir $BED/busy; sleep 0.5; rmdir $BED/busy", { retries: 0 }));
    bed.addWorker("a", 1);
    expect((await bed.ended()).state).toBe("passed");
});

campaignTest("a command that counts on the folder logs of earlier versions still finds it", async (bed) => {
    expect((await bed.run(production(1, "echo started >logs/own.txt", { retries: 0 }))).state).toBe("passed");
    expect(existsSync(bed.current("logs/own.txt"))).toBe(false);
});
