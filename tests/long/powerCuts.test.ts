/**
 * A host with its own kernel loses its power, and with it all that is not on its disks. The tests build on the first two.
 * `PULUMI_MESOS_SEED` chooses other moments, and `PULUMI_MESOS_RUNS` their number.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readLibrary, toPython } from "../../provider/host/library";
import { countRuns } from "../support/searches";
import { below, chance } from "../unit/clients/scheduler/random";
import { lab, on, powerOn } from "../e2e/support/hosts";
import {
    awaitAnswer,
    createHosts,
    cutPower,
    declareSite,
    HEAD,
    HOLD,
    JOBS,
    onVictim,
    raise,
    run,
    start,
    startOn,
    STEP_NUMBER,
    TOOLS,
    UP,
    VICTIM,
    WAIT,
} from "../e2e/support/powerSite";
import { NO_SITE, startFrom } from "../e2e/support/startingPoints";
import { eventually, pause, tell } from "../e2e/support/steps";

const SEED = Number(process.env["PULUMI_MESOS_SEED"] ?? 1);
const IDENTITY = "cd /data/mesos/agent; readlink meta/slaves/latest; cat volumes/roles/*/*/born";
const TASK = "pgrep -xf 'sleep 9999999'";
const REPOSITORY = `/srv/store/restic/power/files/${VICTIM}`;

startFrom(NO_SITE);

/** Shortly after a new file has appeared. */
interface Moment {
    readonly pattern: string;
    readonly delayMs: number;
}

const awaitHealth = (): Promise<string> => awaitAnswer("status", 0);
const awaitOnVictim = (script: string): Promise<string> =>
    eventually(script, () => onVictim(script).catch(() => undefined), WAIT);

/** Begins some work, cuts the power at the moment, and boots the host again. */
async function cutDuring<T>({ pattern, delayMs }: Moment, begin: () => T): Promise<T> {
    const program = readFileSync(join(__dirname, "../e2e/support/awaitFile.py"), "utf8");
    const watcher = startOn(
        pattern.startsWith(REPOSITORY) ? HEAD : VICTIM,
        `python3 - '${pattern}' ${WAIT.timeoutSec}`,
        program,
    );
    await watcher.says(/watching/);
    const work = begin();
    await watcher.says(/found/, WAIT.timeoutSec);
    await pause(delayMs);
    await cutPower();
    await powerOn(VICTIM);
    return work;
}

async function cutUp(moment: Moment): Promise<void> {
    const number = raise(STEP_NUMBER, 1);
    await onVictim(`dpkg --purge ${TOOLS.join(" ")}; sync`);
    await cutDuring(moment, async () => {
        const { code, text } = await start(`${UP} --refresh`).ended;
        // If the moment never comes, this says why.
        if (code === 0) tell(text.slice(text.indexOf("Diagnostics:")));
    });
    await run(`${UP} --refresh`);
    await onVictim(`seq 100000 | cmp - /data/files/step-${number}; dpkg -s ${TOOLS.join(" ")}`);
    // The lab's hosts leave out the documentation.
    expect(await onVictim(`dpkg --audit; dpkg --verify ${TOOLS.join(" ")} | sed '/^missing .*usr.share/d'`)).toBe("");
}

async function cutBackup(moment: Moment): Promise<void> {
    const digests = await onVictim("cd /data/files; head -c 40M /dev/urandom >random; sync; sha256sum *");
    await cutDuring(moment, () => startOn(VICTIM, "systemctl start --no-block mesos-data-backup-files"));
    await onVictim("systemctl start mesos-data-backup-files");
    const restored = await on(
        HEAD,
        `set -e; export RESTIC_PASSWORD=$(cat) RESTIC_REPOSITORY=${REPOSITORY}; rm -rf /srv/restored
        restic --no-lock check --read-data >&2; restic --no-lock restore latest --target /srv/restored >&2
        cd "$(find /srv/restored -name random -printf %h)"; sha256sum *`,
        await onVictim("cat /etc/pulumi-mesos/data-backup/files.password"),
    );
    expect(restored).toBe(digests);
}

async function checkReleases(): Promise<void> {
    const records = await onVictim(
        "cd /data/builds/store/releases; for file in */*.json; do cat $file; printf '\\0'; done",
    );
    const releases = records
        .split("\0")
        .slice(0, -1)
        .map((text) => JSON.parse(text) as { run: string; packages: { sha256: string; tarball: string }[] });
    const digests = releases.flatMap(({ packages }) =>
        packages.map(({ sha256, tarball }) => `${sha256}  ${tarball}\n`),
    );
    expect(
        await onVictim(
            "cd /data/builds/store; sha256sum --quiet -c; find . -xtype l; find ../results -name run.json -empty",
            digests.join(""),
        ),
    ).toBe("");
    const newest =
        releases
            .map((release) => release.run)
            .sort()
            .at(-1) ?? "";
    await awaitOnVictim(`ls /data/web/state/deb/${newest}.json /data/web/files/tarballs/*/${newest}.tar.gz`);
    await onVictim(`cd /data/web/files/tarballs/*; sha256sum -c *.sha256; cd /data/web/files/deb/*
        awk '/^Filename/ { file = $2 } /^SHA256/ { print $2, file }' Packages | sha256sum -c
        awk '/Packages$/ { print $1, $3 }' Release | sha256sum -c`);
}

async function cutPublication(moment: Moment): Promise<void> {
    // With a new variable, all packages are built again.
    const line = `build good --env CUT=${Date.now()}`;
    const { code, text } = await cutDuring(moment, () => start(line).ended);
    if (code !== 0) {
        // An upload that the store had not accepted yet may be damaged, but never passes for published.
        expect(text).toMatch(/refused/);
        await awaitHealth();
        await run(line);
    }
    await checkReleases();
}

async function cutProduction(moment: Moment): Promise<void> {
    const jobs = raise(JOBS, 30);
    // Otherwise all jobs could finish before `up` does.
    await Promise.all([on(HEAD, `touch ${HOLD}`), onVictim(`touch ${HOLD}`)]);
    await run(UP);
    await cutDuring(moment, () => [HEAD, VICTIM].map((host) => startOn(host, `rm ${HOLD}`)));
    await awaitOnVictim(`test $(wc -l </data/mc/current/_outputs) = ${jobs}`);
    await onVictim("cd /data/mc/current; sha256sum -c results.sha256");
    const seeds = await onVictim("head -qn1 /data/mc/current/results/*");
    expect(new Set(seeds.trim().split("\n")).size).toBe(jobs);
    expect(await onVictim("tail -qn1 /data/mc/current/results/*")).toBe("20000\n".repeat(jobs));
}

/** The patterns are files that appear in the course of the work. */
const activities = [
    {
        name: "up",
        cut: cutUp,
        withinMs: 1000,
        patterns: ["/var/lib/dpkg/updates/0*", "/data/files/step-*", "/var/lib/pulumi-mesos/installing"],
    },
    {
        name: "a backup",
        cut: cutBackup,
        withinMs: 500,
        patterns: ["data/*/*", "locks/*", "snapshots/*"].map((path) => `${REPOSITORY}/${path}`),
    },
    {
        name: "a publication",
        cut: cutPublication,
        withinMs: 500,
        patterns: [
            "/data/builds/store/TARS/*/store/*/*",
            "/data/builds/incoming/*/tars",
            "/data/web/files/deb/*/*.deb",
        ],
    },
    { name: "a production", cut: cutProduction, withinMs: 8000, patterns: ["/data/mc/current/results/*"] },
];

function planCuts(count: number) {
    const random = chance(SEED);
    const planRound = (round: number) =>
        activities.map(({ name, cut, withinMs, patterns }) => ({
            name,
            cut,
            pattern: patterns[round % patterns.length] ?? "",
            delayMs: below(random, withinMs),
        }));
    return Array.from({ length: count }, (_, round) => planRound(round))
        .flat()
        .slice(0, count);
}

test("a power cut loses what was only written, but not a program that counts as installed", async () => {
    await createHosts();
    const digest = await onVictim("cd /srv; seq 100000 >tool.jar; tar -cf tool.tar tool.jar; sync; sha256sum tool.tar");
    const artifact = {
        kind: "tarball",
        source: "file:///srv/tool.tar",
        sha256: digest.slice(0, 64),
        prefix: "/data/tool",
    };
    await onVictim(
        "python3 -; echo text >/data/unsynced",
        `${readLibrary(["host_install"])}\ninstall_artifact(${toPython(artifact)})`,
    );
    await cutPower();
    await powerOn(VICTIM);
    await awaitOnVictim("mountpoint /data");
    expect(
        await onVictim(
            "test ! -s /data/unsynced; cmp /srv/tool.jar /data/tool/tool.jar; ls /var/lib/pulumi-mesos/artifacts",
        ),
    ).toBe(`${artifact.sha256}\n`);
});

test("the site is deployed, and its tasks run in the executors' slice", async () => {
    await declareSite();
    await run(UP);
    await on(HEAD, "apt-get install -qy restic");
    await run("backup");
    await awaitHealth();
    expect(await onVictim(`cat /proc/$(${TASK})/cgroup`)).toMatch(/name=systemd:\/mesos/);
    await onVictim("systemctl is-active mesos_executors.slice");
});

test("a deployed host gains the units' drop-ins without a restart", async () => {
    const processes = `systemctl show -p MainPID 'mesos*.service' | sort; ${TASK}`;
    const before = await onVictim(
        `rm /etc/systemd/system/*.d/{mounts,leftovers}.conf; systemctl daemon-reload; ${processes}`,
    );
    await run(`${UP} --refresh`);
    expect(await onVictim("systemctl show -p Requires mesos-agent")).toContain("data.mount");
    expect(await onVictim(processes)).toBe(before);
});

test("the leftovers of a crash keep neither the agent nor ZooKeeper down", async () => {
    const before = await onVictim(`${IDENTITY}; ${TASK}`);
    await onVictim(`systemctl stop mesos-agent
        for executors in /data/mesos/agent/meta/slaves/latest/frameworks/*/executors; do
            mkdir -p $executors/collected/runs; ln -s $executors/collected/runs/gone $executors/collected/runs/latest
        done
        systemctl start mesos-agent`);
    await on(
        HEAD,
        "systemctl stop zookeeper; install -o zookeeper /dev/null /var/lib/zookeeper/version-2/log.fffffff; systemctl start zookeeper",
    );
    await awaitOnVictim(
        "journalctl _SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID mesos-agent) | grep Re-registered",
    );
    await awaitHealth();
    expect(await onVictim(`${IDENTITY}; ${TASK}`)).toBe(before);
});

test("without its data disk, the host starts nothing on the mount point, and the volume returns with the disk", async () => {
    const before = await onVictim(IDENTITY);
    await lab("power-off", VICTIM);
    await lab("power-on", VICTIM, "--without-data-disk");
    await lab("wait", VICTIM);
    expect(await run(`why ${VICTIM}`, 1)).toContain("Nothing is mounted on /data");
    const answer = await awaitAnswer("why /db", 1, /nothing is mounted on \/data/);
    tell(answer);
    expect(answer).not.toMatch(/wipe|restore/);
    expect((await start(`${UP} --refresh`).ended).text).toContain("preflight: /data is not mounted");
    expect(await onVictim("systemctl is-system-running --wait >&2 || true; ls -A /data")).toBe("");
    await lab("power-off", VICTIM);
    await powerOn(VICTIM);
    await run(`${UP} --refresh`);
    await awaitHealth();
    expect(await onVictim(IDENTITY)).toBe(before);
});

test.each(planCuts(countRuns(activities.length, 20)))(
    `cut $# of seed ${SEED}: during $name, $delayMs ms after $pattern`,
    async ({ cut, ...moment }) => {
        const before = await onVictim(IDENTITY);
        await cut(moment);
        await awaitOnVictim(TASK);
        await awaitHealth();
        expect(await onVictim(IDENTITY)).toBe(before);
    },
);

test("after a reboot, the site is as declared", async () => {
    const boot = "cat /proc/sys/kernel/random/boot_id";
    const before = await onVictim(boot);
    await lab("reboot", VICTIM);
    await lab("wait", VICTIM);
    expect(await awaitOnVictim(`${TASK} >&2; ${boot}`)).not.toBe(before);
    await awaitHealth();
    await run(`${UP} --refresh --expect-no-changes`);
});
