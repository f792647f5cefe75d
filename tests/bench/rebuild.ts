/** A rebuild with the data, against a first `up` plus a plain `restic restore`. Three masters, two agents, and a store behind SSH. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { freshHosts, removeLab, seed, settings, stackText, UP } from "./lab.mjs";
import { judge, measure, type Measured, note, type PartResult, project, projectDir, round } from "./lib.mjs";

const [SMALL_MIB, LARGE_MIB] = [200, 2048];
const [AGENT, STORE] = [4, 6];
const DATA = "/srv/data";
const FILES = "/etc/pulumi-mesos/data-backup/bulk";

const on = (host: number, command: string): Promise<Measured> =>
    measure("ssh", ["-F", settings.sshConfig, `${settings.prefix}${host}`, command]);

/** The peaks of the command, the program and the plugin. */
const ownMiB = ({ kinds }: Measured): number =>
    ["node, other", "program", "plugin mesos"].reduce((sum, kind) => sum + (kinds[kind]?.peakMiB ?? NaN), 0);

function declareSite(recipient: string): string {
    const to = `ssh://root@${settings.net}.${10 + STORE}/srv/store`;
    const data = { bulk: { path: DATA, hosts: [`${settings.prefix}${AGENT}`] } };
    const backup = JSON.stringify({ recipients: [recipient], to, data });
    return stackText(10)
        .replace(/^ {6}relval:\n( {8}.*\n)+/m, "")
        .replace(/backup: false.*/, `backup: ${backup}`);
}

function restoreWithRestic(): Promise<Measured> {
    const ssh = `ssh -i ${FILES}.id -o UserKnownHostsFile=${FILES}.known_hosts ${settings.net}.${10 + STORE} -s sftp`;
    const repository = `sftp:store:/srv/store/restic/lab/bulk/${settings.prefix}${AGENT}`;
    return on(
        AGENT,
        `restic -r ${repository} -o sftp.command='${ssh}' -p ${FILES}.password restore latest -t /srv/plain`,
    );
}

async function measureRebuilds(): Promise<PartResult> {
    await freshHosts();
    const identity = execFileSync("age-keygen", { encoding: "utf8", stdio: "pipe" });
    const { dir, env } = await project("rebuild", { lab: declareSite(/age1\w+/.exec(identity)?.[0] ?? "") });
    writeFileSync(join(dir, "age.key"), identity);
    const [command, options] = [join(projectDir, "bin", "pulumi-mesos.js"), { cwd: dir, env }];
    const run = (line: string): Promise<Measured> =>
        measure("node", [command, ...line.split(" "), "-s", "lab"], options);
    const first = await measure("node", [command, ...UP], options);
    const digest = async (): Promise<string> => (await on(AGENT, `cat ${DATA}/* | cksum`)).output;

    async function measureSize(sizeMiB: number) {
        await on(AGENT, `rm -rf ${DATA}; mkdir ${DATA}; head -c ${sizeMiB}M /dev/urandom | split -b 8M - ${DATA}/`);
        const saved = await digest();
        await run("backup");
        const plain = await restoreWithRestic();
        await run("stack rm --force --yes --preserve-config");
        await freshHosts(STORE);
        const ours = await run("restore -i age.key");
        note(ours.output.slice(ours.output.lastIndexOf("\nzookeeper: from")));
        if ((await digest()) !== saved) throw new Error("the restored data differs");
        return { sizeMiB, plain, ours };
    }

    const [small, large] = [await measureSize(SMALL_MIB), await measureSize(LARGE_MIB)];
    return {
        goals: [
            ...[small, large].map(({ sizeMiB, plain, ours }) =>
                judge(
                    `rebuild with ${sizeMiB} MiB: wall time against a first \`up\` plus restic`,
                    ours.wall,
                    first.wall + plain.wall,
                    1.5,
                ),
            ),
            judge(
                `our memory with ${LARGE_MIB} MiB against ${SMALL_MIB} MiB`,
                ownMiB(large.ours),
                ownMiB(small.ours),
                1.1,
            ),
        ],
        tables: [
            {
                title: "Five empty hosts, and no state",
                head: [
                    "data, MiB",
                    "first `up`, s",
                    "`restic restore`, s",
                    "`restore`, s",
                    "our MiB",
                    "all processes, MiB",
                ],
                rows: [small, large].map(({ sizeMiB, plain, ours }) =>
                    [sizeMiB, first.wall, plain.wall, ours.wall, ownMiB(ours), ours.peakMiB].map((value) =>
                        round(value, 0),
                    ),
                ),
            },
        ],
        notes: [
            "Single runs. Our memory is the sum of the peaks of command, program and plugin. All processes include the engine and SSH, at one moment; restic runs on the host.",
        ],
    };
}

export async function measurePart(): Promise<PartResult> {
    seed();
    try {
        return await measureRebuilds();
    } finally {
        await removeLab();
    }
}
