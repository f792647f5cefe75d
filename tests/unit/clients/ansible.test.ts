/** What becomes of a playbook's output, with a shell script in place of Ansible. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type HostResult, runPlaybook } from "../../../clients/ansible";
import { UserError } from "../../../clients/errors";

const variable = "PULUMI_MESOS_ANSIBLE_PLAYBOOK";
const folder = mkdtempSync(join(tmpdir(), "ansible-"));
const line = (host: string, more: object): string =>
    JSON.stringify({
        ...{ host, task: "host : Files, then units", status: "ok", changed: true, changes: [], message: "" },
        ...more,
    });

/** The script gets the playbook's name as its fifth argument. */
const script = `#!/bin/sh
case "$5" in
slow.yml) exec sleep 30 ;;
late.yml) sleep 1 ;;
copy.yml) cp "$2" inventory.json ;;
esac
cat <<'END'
${line("a", { changes: ["/etc/x"] })}
${line("a", {})}
${line("b", { status: "failed", message: "No space left on device" })}
${line("c", { status: "unreachable", message: "Connection timed out" })}
a warning of Ansible
END
`;

beforeEach(() => {
    writeFileSync(join(folder, "ansible-playbook"), script, { mode: 0o700 });
    process.env[variable] = join(folder, "ansible-playbook");
});
afterAll(() => {
    Reflect.deleteProperty(process.env, variable);
    rmSync(folder, { recursive: true });
});

async function run(file: string, hosts: readonly string[], timeoutSec = 20): Promise<(string | readonly string[])[]> {
    const variables = new Map(hosts.map((host) => [host, {}]));
    const results = await runPlaybook({ folder, file, timeoutSec }, variables, () => undefined);
    return results.map((result: HostResult) => ("error" in result ? result.error.message : result.changes));
}

test("each host has its changes or its error, and one without a result has Ansible's other output", async () => {
    expect(await run("host.yml", ["a", "b", "c", "d"])).toEqual([
        ["/etc/x", "files, then units: done"],
        "b: files, then units: No space left on device\n  fix: free some space on the host, then run again",
        expect.stringMatching(/^c: files, then units: lost the connection \(Connection timed out\)/),
        "d: configure: a warning of Ansible",
    ]);
});

test("a run that takes too long is stopped, and the others continue", async () => {
    const [slow, late] = await Promise.all([run("slow.yml", ["a"], 0.3), run("late.yml", ["a"])]);
    expect(slow).toEqual(["a: configure: Ansible was stopped after 0.3 s"]);
    expect(late).toEqual([["/etc/x", "files, then units: done"]]);
});

test("Ansible that cannot be started is an error of the user", async () => {
    process.env[variable] = join(folder, "missing");
    await expect(run("host.yml", ["a"])).rejects.toThrow(UserError);
});

test("texts that look like Jinja are marked as literal", async () => {
    await runPlaybook({ folder, file: "copy.yml" }, new Map([["a", { paths: ["/a", "/{{ b }}"] }]]), () => undefined);
    expect(JSON.parse(readFileSync(join(folder, "inventory.json"), "utf8"))).toEqual({
        all: { hosts: { a: { paths: ["/a", { __ansible_unsafe: "/{{ b }}" }] } } },
    });
});
