import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { PROJECT_DIR } from "../../../common/project";
import { declareRealSchedulers } from "../../../lab/schedulers";
import { sha256Of } from "../../../programs/service/files";
import { planOf } from "../site/sites";

const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-lab-"));
const archive = join(dir, "server.tgz");
const env = { PULUMI_MESOS_LAB_MARATHON: archive, PULUMI_MESOS_LAB_METRONOME: archive };
const original = readFileSync(join(PROJECT_DIR, "lab/Pulumi.lab.yaml"), "utf8");

beforeEach(() => writeFileSync(archive, "first"));
afterAll(() => rmSync(dir, { recursive: true }));

test("named archives are added to the stack file once, and its comments stay", () => {
    const { text } = declareRealSchedulers(original, "bm", env);
    const { config } = parse(text) as { config: { "pulumi-mesos:site": Record<string, unknown> } };
    const server = { members: [{ artifacts: [{ source: archive, sha256: sha256Of("first") }] }] };
    expect(planOf(config["pulumi-mesos:site"]).schedulers).toMatchObject([server, server]);
    expect(text).toContain("# the hosts are containers");
    expect(declareRealSchedulers(text, "bm", env)).toEqual({ text, notes: [] });
});

test("a section for another server is kept, with a note", () => {
    const { text } = declareRealSchedulers(original, "bm", env);
    writeFileSync(archive, "second");
    const again = declareRealSchedulers(text, "bm", env);
    expect(again.text).toBe(text);
    expect(again.notes[0]).toContain(sha256Of("second"));
});

test.each([
    ["marathon.tgz", "must be the absolute path"],
    ["/opt/marathon.rpm", "of a .deb, .tgz"],
    ["/nowhere/marathon.deb", "there is no such file"],
])("the package %s is refused", (file, reason) => {
    const program = 'import("./lab/settings.mjs").then((settings) => settings.readSchedulerFiles())';
    const { stderr } = spawnSync(process.execPath, ["-e", program], {
        cwd: PROJECT_DIR,
        env: { PULUMI_MESOS_LAB_MARATHON: file },
        encoding: "utf8",
    });
    expect(stderr.split("\n").find((line) => line.includes(`is "${file}"`))).toContain(reason);
});
