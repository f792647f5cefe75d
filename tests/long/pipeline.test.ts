/** A pipeline on bad days, with the state in S3 and each job on a machine of its own. No laptop helps. The tests build on each other. */
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { findStateFolder } from "../../clients/pulumiProject";
import { type S3, startS3 } from "../support/s3";
import { cancelWhen, createAgeKey, findConsent, listUnsavedSecrets, Team } from "../support/team";
import { addressOf, AGENTS, lab, on, QUORUM } from "../e2e/support/hosts";
import { copyDir } from "../e2e/support/places";
import { healthy } from "../e2e/support/site";
import { baseSite, pulumi, type Site } from "../e2e/support/stack";
import { eventually } from "../e2e/support/steps";

const [SERVER] = QUORUM;
const [FIRST, SECOND, THIRD] = AGENTS;
const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-pipeline-"));
const pathOf = (name: string): string => join(folder, name);
const site: Site = baseSite();
let s3: S3;
let team: Team;

function write(check = "true"): void {
    const file = pathOf("Pulumi.lab.yaml");
    writeFileSync(
        file,
        stringify({ ...(parse(readFileSync(file, "utf8")) as object), config: { "pulumi-mesos:site": site } }),
    );
    const healthChecks = [
        { protocol: "COMMAND", command: { value: check }, intervalSeconds: 3, timeoutSeconds: 2, delaySeconds: 0 },
    ];
    const app = {
        id: "/web",
        cmd: `exec sleep ${check === "true" ? 77771 : 77772}`,
        cpus: 0.1,
        mem: 32,
        constraints: [["hostname", "IS", THIRD]],
        healthChecks,
    };
    writeFileSync(pathOf("apps/web.json"), JSON.stringify(app));
}

const listVersions = async (): Promise<string[]> => (await on(THIRD, "ps -eo args")).match(/^sleep 7777\d/gm) ?? [];

async function merge(edit = write): Promise<void> {
    const { isMerged, text } = await team.request(edit);
    expect(isMerged || text).toBe(true);
}

function markOffline(...hosts: string[]): void {
    for (const host of AGENTS) Object.assign(site.hosts[host] ?? {}, { offline: hosts.includes(host) || undefined });
}

beforeAll(async () => {
    s3 = await startS3("state");
    for (const name of ["bin", "node_modules", "package.json"]) symlinkSync(join(copyDir(), name), pathOf(name));
    for (const name of ["Pulumi.yaml", "Pulumi.lab.yaml"]) copyFileSync(join(copyDir(), name), pathOf(name));
    mkdirSync(pathOf("apps"));
    const env = {
        ...process.env,
        PULUMI_BACKEND_URL: `s3://state?endpoint=${s3.endpoint}&use_path_style=true&region=us-east-1`,
        PULUMI_CONFIG_PASSPHRASE_FILE: join(findStateFolder(), "passphrase"),
        AWS_ACCESS_KEY_ID: s3.accessKey,
        AWS_SECRET_ACCESS_KEY: s3.secretKey,
        AWS_EC2_METADATA_DISABLED: "true",
    };
    team = new Team({ folder, stack: "lab", env, hasOwnMachines: true });
    await pulumi(["stack", "export", "--file", pathOf("state.json")]);
    await team.onLaptop("stack", "init", "--no-select", "--secrets-provider", "passphrase").succeed();
    await team.onLaptop("stack", "import", "--file", "state.json").succeed();
    const zones = ["zone-a", "zone-b", "zone-c"];
    site.hosts = Object.fromEntries(
        [...QUORUM, ...AGENTS].map((host, index) => [
            host,
            { kind: "bareMetal", address: addressOf(host), zone: zones[index % 3] },
        ]),
    );
    Object.assign(site, {
        marathon: { members: [SERVER], package: { name: "marathon-stand-in" }, program: "/usr/bin/marathon-stand-in" },
        apps: ["apps"],
        backup: { recipients: [createAgeKey(pathOf("age.key"))], to: pathOf("backups") },
    });
    await team.start();
});
afterAll(async () => {
    await Promise.all([team.stop(), s3.stop()]);
    rmSync(folder, { recursive: true });
});

test("a merged request is deployed, and the state is backed up", async () => {
    await merge();
    expect(await team.startJob(["deploy"]).succeed()).toContain("## Deployed lab");
    expect(await listUnsavedSecrets(team, pathOf("backups"), pathOf("age.key"))).toEqual([]);
    const { text } = await team.startJob(["audit"]).ended;
    expect(text).toContain("## Audit of lab");
    expect(text).not.toMatch(/backup of the state|changes to deploy/);
});

test("the revert of a cancelled deployment is deployed", async () => {
    await merge(() => write("false"));
    await cancelWhen(team.startJob(["deploy"]), async () => (await listVersions()).includes("sleep 77772"), 3000);
    await merge();
    expect(await team.startJob(["deploy"]).succeed()).toMatch(/removed the lock of a killed run[^]*## Deployed lab/);
    await eventually(
        "only the old version runs",
        async () => (await listVersions()).join() === "sleep 77771" || undefined,
    );
});

test("with two dead agents of a pool, a request marks one offline", async () => {
    for (const host of [FIRST, SECOND]) await lab("partition", host);
    markOffline(FIRST);
    await merge();
    expect(await team.startJob(["deploy"]).succeed()).toContain("## Deployed lab");
});

test("a request removes the other with the consent that its preview names", async () => {
    Reflect.deleteProperty(site.hosts, SECOND);
    Object.assign(site.pools["build"] ?? {}, { hosts: [FIRST] });
    const refusal = await team.request(write);
    expect([refusal.isMerged, findConsent(refusal.text)]).toEqual([false, `lab:forget:${SECOND}`]);
    site["confirm"] = findConsent(refusal.text);
    await merge();
    const deleted = `3 deleted: agent-${SECOND}, firewall-${SECOND}, mesos-${SECOND}`;
    expect(await team.startJob(["deploy"]).succeed()).toContain(deleted);
    await healthy([THIRD]);
});
