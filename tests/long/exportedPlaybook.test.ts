/** Plain ansible-playbook repairs the site from an export, without Pulumi. The tests build on each other. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { agentIds } from "../e2e/support/endpoints";
import { AGENTS, invocations, on, QUORUM } from "../e2e/support/hosts";
import { copyDir, ROOT } from "../e2e/support/places";
import { must, type Result, run } from "../e2e/support/processes";
import { healthy } from "../e2e/support/site";
import { NOW, preview, pulumi } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";

startFrom(asProgram());

const [AGENT] = AGENTS;
const CREDENTIALS = "/etc/mesos/agent-credential.json";
const EDIT_ZOOKEEPER = "echo maxClientCnxns=7 >>/etc/zookeeper/conf/zoo.cfg";
const scratch = mkdtempSync(join(tmpdir(), "pulumi-mesos-export-"));
const folder = join(scratch, "exported site");
const passwordFile = join(scratch, "vault-password");
afterAll(() => rmSync(scratch, { recursive: true }));

const exportSite = (...args: string[]): Promise<Result> =>
    run(process.execPath, ["cli/pulumi-mesos.mjs", "export", "ansible", folder, "-s", "lab", ...args], {
        cwd: copyDir(),
    });

async function play(...args: string[]): Promise<Result> {
    const program = (await must(process.execPath, ["toolchain/python.mjs"], { cwd: ROOT, timeoutSec: 600 })).trim();
    const env = { ...process.env, LC_ALL: "C.UTF-8" };
    return run(program, ["site.yml", ...args], { cwd: folder, env, timeoutSec: 540 });
}

test("--check names what differs and changes nothing; a missing secret needs an export with secrets", async () => {
    expect(await exportSite()).toMatchObject({ code: 0 });
    const lives = await invocations();
    await on(AGENT, "echo MESOS_GC_DELAY=1hrs >>/etc/mesos/agent.env");
    const check = await play("--check", "-v", "--limit", AGENT);
    expect(check).toMatchObject({ code: 0 });
    expect(check.text).toMatch(/changed: .*"differences": \["\/etc\/mesos\/agent\.env"/);
    expect(await on(AGENT, "tail -n 1 /etc/mesos/agent.env")).toContain("1hrs");

    await on(AGENT, `rm ${CREDENTIALS}`);
    const { code, text } = await play("--limit", AGENT);
    expect(text).toContain(`${CREDENTIALS} is missing, and not in the export: for a secret, export again`);
    expect(code).not.toBe(0);
    expect(await invocations()).toEqual(lives);
});

test("a member is not restarted while the quorum needs it", async () => {
    const [first, second] = QUORUM;
    const lives = await invocations([first]);
    await on(first, EDIT_ZOOKEEPER);
    await on(second, "systemctl stop zookeeper");
    const { code, text } = await play("--limit", first, "--tags", "zookeeper");
    expect(text).toContain(`A restart on ${first} would lose the quorum`);
    expect(code).not.toBe(0);
    expect((await invocations([first]))[`${first}/zookeeper`]).toBe(lives[`${first}/zookeeper`]);
});

test("files, a secret, a package and stopped services are repaired; the preview is then empty", async () => {
    writeFileSync(passwordFile, "pässword\n", { mode: 0o600 });
    expect(await exportSite("--vault-password-file", passwordFile)).toMatchObject({ code: 0 });
    const ids = await agentIds();
    await on(QUORUM[2], `${EDIT_ZOOKEEPER}; echo MESOS_CLUSTER=other >>/etc/mesos/master.env`);
    await on(AGENT, "systemctl disable --now mesos-agent; dpkg --remove mesos");
    const result = await play("-vvv", "--vault-password-file", passwordFile);
    expect(result).toMatchObject({ code: 0 });
    const { secret } = JSON.parse(await on(AGENT, `cat ${CREDENTIALS}`)) as { secret: string };
    expect(result.text).not.toContain(secret);
    await healthy();
    expect(await agentIds()).toEqual(ids);
    await preview("--refresh", "--expect-no-changes");
});

test("a state that has recorded damage is not exported", async () => {
    await on(AGENT, "echo MESOS_GC_DELAY=1hrs >>/etc/mesos/agent.env");
    expect(await pulumi(["refresh", ...NOW])).toMatchObject({ code: 0 });
    const { code, text } = await exportSite();
    expect(text).toContain(`differs from its declaration in lab:agent-${AGENT}`);
    expect(code).toBe(1);
});
