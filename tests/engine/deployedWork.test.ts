/** Previews that depend on what the stack has deployed. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { LAST_SOURCE } from "../../lab/metronome/releases";
import { type Services, startServices } from "./services";
import { siteOf, Stack } from "./stack";

let stack: Stack;
let services: Services;

const run = { cmd: "work", cpus: 0.1, mem: 32, disk: 0 };
const source = { id: "source", run, schedules: [{ id: "nightly", cron: "0 4 * * *" }] };
const dependent = (id: string): object => ({ id, run, dependencies: [{ id: "source" }] });
const app = (id: string, format = ""): object => ({
    ...run,
    id,
    cmd: `serve \${config:opts${format}} \${secret:key${format}}`,
});

function write(name: string, ...definitions: object[]): void {
    writeFileSync(join(stack.dir, "work", name), JSON.stringify(definitions));
}

beforeAll(async () => {
    services = await startServices("", LAST_SOURCE);
    stack = new Stack({
        ...siteOf("lab/Pulumi.lab.yaml"),
        marathon: { existing: { urls: [services.marathon] } },
        metronome: { existing: { urls: [services.metronome] } },
        apps: ["work"],
    });
    mkdirSync(join(stack.dir, "work"));
    write("apps.json", app("/raw", ":raw"), app("/escaped", ":escaped"));
    write("jobs.json", source, ...["first", "second", "third"].map(dependent));
    write("later.json");
    stack.pulumi("config", "set", "-s", "test", "pulumi-mesos:opts", "a b");
    stack.pulumi("config", "set", "-s", "test", "--secret", "pulumi-mesos:key", "open sesame");
    expect(stack.up()).toMatchObject({ ok: true });
});
afterAll(() => {
    services.stop();
    stack.remove();
});

test("references without a format change no deployed app", () => {
    write("apps.json", app("/raw"), app("/escaped"));
    const result = stack.preview("--expect-no-changes");
    expect(result).toMatchObject({ ok: true });
    expect(result.text).toContain("write ${secret:key:raw} to keep this");
    expect(result.text).not.toMatch(/sesame|miss a run/);
});

test("the report of a changed job names the jobs that miss a run", () => {
    write("jobs.json", { ...source, description: "new" }, ...["first", "second", "third"].map(dependent));
    const events = join(stack.dir, "report.events");
    expect(stack.tool("report", "--save-events", events).stdout).toContain("second, third will miss a run");
    expect(readFileSync(events, "utf8")).toMatch(/pulumi-mesos fact: .*missedRun/);
});

test("an empty file stops a removal", () => {
    write("jobs.json", { id: "source", run }, dependent("first"), dependent("second"));
    const { ok, text } = stack.preview();
    expect(text).toContain("holds no definition, and third would be removed");
    expect(ok).toBe(false);
});

test("the preview of deletions names the job that misses a run", () => {
    write("later.json", { id: "later", run });
    const { ok, text } = stack.preview();
    expect(text).toContain("after the deletion of job third, the schedule of source, second will miss a run");
    expect(ok).toBe(true);
});
