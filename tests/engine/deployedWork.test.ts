/** Previews that depend on what the stack has deployed. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { LAST_SOURCE } from "../../lab/metronome/releases";
import { parseEvents } from "../../stack/preview/events";
import { readPreview } from "../../stack/preview/steps";
import { type Services, startServices } from "./services";
import { LAB, Stack } from "./stack";

const stack = Stack.deployedLab();
let services: Services;

const run = { cmd: "work", cpus: 0.1, mem: 32, disk: 0 };
const source = { id: "source", run, schedules: [{ id: "nightly", cron: "0 4 * * *" }] };
const dependent = (id: string): object => ({ id, run, dependencies: [{ id: "source" }] });
const app = (id: string, format = ""): object => ({
    ...run,
    id,
    cmd: `serve \${config:opts${format}} \${secret:token${format}}`,
});

function write(name: string, ...definitions: object[]): void {
    stack.writeDefinition(`work/${name}`, definitions);
}

beforeAll(async () => {
    services = await startServices("", LAST_SOURCE);
    stack.declare({
        ...LAB,
        marathon: { existing: { urls: [services.marathon] } },
        metronome: { existing: { urls: [services.metronome] } },
        apps: ["work"],
    });
    write("apps.json", app("/raw", ":raw"), app("/escaped", ":escaped"));
    write("jobs.json", source, ...["first", "second", "third"].map(dependent));
    write("later.json");
    stack.setValue("opts", "a b");
    stack.pulumi("config", "set", "-s", "test", "--secret", "token", "open sesame");
    stack.deploy();
});
afterAll(() => {
    services.stop();
    stack.remove();
});

test("the report names the apps whose values change without a format, and the jobs that miss a run", () => {
    write("apps.json", app("/raw"), app("/escaped"));
    write("jobs.json", { ...source, description: "new" }, ...["first", "second", "third"].map(dependent));
    const events = join(stack.dir, "report.events");
    const { stdout } = stack.tool("report", "--look", "no", "--save-events", events);
    expect(stdout).toContain("second, third will miss a run");
    const log = readFileSync(events, "utf8");
    const changes = readPreview(parseEvents(log)).steps.filter(({ change }) => change !== "same");
    expect(changes.map(({ name }) => name).sort()).toEqual(["escaped", "raw", "source"]);
    expect(log).toMatch(/pulumi-mesos fact: .*missedRun/);
    expect(log + stdout).not.toContain("sesame");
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
