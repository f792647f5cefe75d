/** Runs that version 1.3 began keep their folders. */
import { execFileSync } from "node:child_process";
import {
    mkdirSync,
    mkdtempSync,
    readFileSync,
    realpathSync,
    rmSync,
    symlinkSync,
    utimesSync,
    writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { prepareFolder } from "../../../../workloads/campaigns/program/folder";
import { RunChooser } from "../../../../workloads/campaigns/program/runChoice";
import { listRuns } from "../../../../workloads/campaigns/program/runRecord";
import { campaignSchema } from "../../../../workloads/campaigns/program/settings";

let root: string;
beforeEach(() => (root = realpathSync(mkdtempSync(join(tmpdir(), "campaign-")))));
afterEach(() => rmSync(root, { recursive: true }));

const workers = { digest: "1", environment: {}, volumes: [] };

async function open(work: object, more: object = {}, isAsked = false) {
    const campaign = campaignSchema.parse({
        name: "pilot",
        dir: root,
        catalogs: [""],
        port: 1,
        statusPort: 2,
        workers,
        work,
        ...more,
    });
    const chooser = new RunChooser(campaign, new AbortController().signal);
    if (isAsked) chooser.giveUpCurrent(campaign);
    const run = await chooser.find(campaign);
    if (run === undefined) throw new Error("there is no run");
    return { id: basename(run.path), campaign, record: await prepareFolder(campaign, run, "2") };
}

/** The digest as version 1.3 computed it. */
const nameOldRun = (...identity: unknown[]): string =>
    `run-${execFileSync("openssl", ["sha256", "-r"], { input: JSON.stringify(identity), encoding: "utf8" }).slice(0, 12)}`;

const command = "sim {seed} {output}";
const production = (more: object = {}) => ({ kind: "production", jobs: 1, eventsPerJob: 2, seed: 3, command, ...more });

function beginProduction(chunk: number): string {
    const id = nameOldRun("production", [command, 2, 3, "out", chunk], [], []);
    mkdirSync(join(root, id, "results"), { recursive: true });
    return id;
}

test.each([undefined, 1000, 7, 20_000])(
    "of two runs that differed in chunk, the current one goes on with %s",
    async (chunk) => {
        const [, current] = [beginProduction(1000), beginProduction(9999)];
        symlinkSync(current, join(root, "current"));
        expect((await open(production({ chunk }))).id).toBe(current);
        const other = await open(production({ seed: 4 }));
        expect(listRuns(other.campaign, undefined)).toHaveLength(3);
        expect((await open(production())).id).toBe(current);
    },
);

test("a run goes on when its image is pinned, but not with another digest", async () => {
    const inImage = (image: string) => open(production(), { workers: { ...workers, digest: image, image } });
    const { id } = await inImage("sim:1");
    expect(await inImage("sim:1@sha256:a")).toMatchObject({ id, record: { workers: { image: "sim:1@sha256:a" } } });
    expect((await inImage("sim:1@sha256:b")).id).not.toBe(id);
});

test("an earlier run is found again", async () => {
    const earlier = beginProduction(37);
    await open(production({ seed: 4 }));
    expect((await open(production())).id).toBe(earlier);
});

test.each([
    ["on the host", false],
    ["in the project", true],
])("the upgrade of a real run whose file has changed %s; a new run: %s", async (_, isAnnounced) => {
    execFileSync("tar", ["-xzf", join(__dirname, "../../../released/6d63fc8/lab/campaign.tgz"), "-C", root]);
    const dir = join(root, "var/lib/mesos-campaign/production-pilot");
    const settings = readFileSync(join(root, "etc/mesos-campaign/production-pilot.json"), "utf8");
    const { work } = JSON.parse(settings) as { work: { files: string[] } };
    const files = work.files.map((file) => join(root, file));
    const before = basename(realpathSync(join(dir, "current")));
    for (const file of files) writeFileSync(file, "edited");
    const { id, record } = await open(
        { ...work, files, chunk: undefined },
        { dir, projectFiles: isAnnounced ? files : [] },
    );
    expect([id !== before, record.firstRecorded === undefined]).toEqual([isAnnounced, isAnnounced]);
});

test("a validation's inputs get their digests, and one that was modified meanwhile allows a new run", async () => {
    const input = join(root, "input");
    const stage = { name: "a", kind: "each", command: "cp {input} {output}" };
    const work = { kind: "validation", inputs: [input], stages: [stage] };
    const old = nameOldRun("validation", [[input], [["a", "each", stage.command, "out", 10]]], [], []);
    mkdirSync(join(root, old));
    symlinkSync(old, join(root, "current"));
    writeFileSync(join(root, old, "_inputs"), `${input}\n`);
    utimesSync(join(root, old, "_inputs"), 1000, 1000);
    writeFileSync(input, "");
    expect(await open(work)).toMatchObject({ id: old, record: { modifiedInputs: [input] } });
    expect(readFileSync(join(root, old, "_inputs"), "utf8")).toMatch(/^\S+ e3b0c44298fc1c14\w{48}\n$/);
    expect((await open(work)).id).toBe(old);
    expect((await open(work, {}, true)).id).not.toBe(old);
});
