/** Labs on one machine share what was made once. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-labs-"));
afterAll(() => rmSync(dir, { recursive: true }));

const at = (name: string): string => join(dir, name);

function script(text: string): { status: number | null; stdout: string } {
    const code = `import * as users from "${join(process.cwd(), "lab", "users.mjs")}"; const at = (name) => ({ dir: "${dir}/" + name }); ${text}`;
    const env = { ...process.env, PULUMI_MESOS_CACHE: at("cache") };
    return spawnSync(process.execPath, ["--input-type=module", "-e", code], { env, encoding: "utf8" });
}

const others = (of: string): unknown =>
    JSON.parse(script(`console.log(JSON.stringify(users.listOtherLabs(at("${of}"))))`).stdout);

test("a lab is another's concern from its first host to its last, whether hosts are on or off", () => {
    script(`users.registerLab(at("one")); users.registerLab(at("two"))`);
    expect(others("one")).toEqual([]);
    mkdirSync(join(at("one"), "hosts", "bm1"), { recursive: true });
    mkdirSync(join(at("two"), "hosts", "bm1"), { recursive: true });
    expect([others("one"), others("two"), others("three")]).toEqual([[at("two")], [at("one")], [at("one"), at("two")]]);
    script(`users.unregisterLab(at("two"))`);
    expect(others("one")).toEqual([]);
});

test("what is shared is not deleted while another lab is there, before anything is touched", () => {
    const env = {
        ...process.env,
        PULUMI_MESOS_CACHE: at("cache"),
        PULUMI_MESOS_LAB: at("mine"),
        PULUMI_MESOS_LAB_PREFIX: "zz",
        PULUMI_MESOS_LAB_BRIDGE: "br-none",
    };
    mkdirSync(join(at("mine"), "base"), { recursive: true });
    const { status, stderr } = spawnSync(process.execPath, ["cli/pulumi-mesos.mjs", "lab", "down", "--all"], {
        env,
        encoding: "utf8",
    });
    expect(stderr).toContain(`nothing was removed: tree, packages and caches are used by another lab: ${at("one")}. `);
    expect([status, existsSync(join(at("mine"), "base")), existsSync(at("cache"))]).toEqual([1, true, true]);
});
