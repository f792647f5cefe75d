/** The verbs on the site of a program, which has a campaign. The fake plugin's campaigns always run two jobs. */
import { execFile } from "node:child_process";
import { rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { ChangeReport } from "../../operations/report/report";
import { COMMAND_FILE } from "./command";
import { MARATHON_PASSWORD, ProgramSite } from "./programSite";
import { RUNS } from "./programVerbs";

const site = new ProgramSite();
const { stack } = site;
const teamFolder = `${stack.dir}-team`;

beforeAll(() => site.deploy());
afterAll(async () => {
    await site.stop();
    rmSync(teamFolder, { recursive: true, force: true });
});

interface Outputs {
    readonly workloads: Record<"campaigns" | "campaignTokens", Record<string, string>>;
}

const readOutputs = (...options: string[]): Outputs =>
    JSON.parse(stack.pulumi("stack", "output", "-s", "test", "--json", ...options).text) as Outputs;

test.each(RUNS)("$verb $args", async ({ verb, args, shows, status = 0 }) => {
    const words = args.replace("KEY", site.keyFile).replace("COMMIT", site.commit).split(" ").filter(Boolean);
    const outcome = await site.run(...verb.split(" "), "-s", "test", ...words);
    expect(outcome.text).toMatch(shows);
    expect(outcome.status === status ? status : outcome).toBe(status);
});

test("an app can be imported beside the program's", async () => {
    const options = ["-s", "test", "--preview-only", "--generate-code=false"];
    expect(await site.succeed("import", ...options, "mesos:index:MarathonApp", "again", "/shop/web")).toContain(
        "1 to import",
    );
});

test("the stack has the outputs of a stack file's, in which only the secrets are hidden", () => {
    expect(readOutputs()).toMatchObject({
        cluster: "shop",
        endpoints: { masters: [{ address: "m2.invalid" }] },
        operator: { principal: "operator", secret: "[secret]" },
        authorities: expect.stringContaining("BEGIN CERTIFICATE") as unknown,
        frameworks: { workqueue: { secret: "[secret]" } },
        workloads: { campaigns: { "production/mc": expect.stringContaining("w1.invalid") as unknown } },
    });
    const token = readOutputs("--show-secrets").workloads.campaignTokens["production/mc"];
    expect(token).toHaveLength(32);
    for (const secret of [token, MARATHON_PASSWORD]) expect(stack.readState()).not.toContain(secret);
});

async function report(changes: Record<string, unknown>): Promise<ChangeReport> {
    site.declare(changes);
    const { text } = await site.run("report", "-s", "test", "--json");
    return JSON.parse(text.slice(text.indexOf("{"), text.lastIndexOf("}") + 1)) as ChangeReport;
}

test("the report names the jobs that a new seed costs, and a renamed app in one line", async () => {
    const { dangers, warnings, work } = await report({ seed: 9, app: "front" });
    const lost = dangers.flatMap(({ kind, text }) => (kind === "tasks" ? text : []));
    expect(lost.join()).toMatch(/mc starts a new run.*the restart of production mc loses 2 running jobs/);
    expect(JSON.stringify(dangers)).not.toContain("/shop/web");
    expect(work).toMatchObject([{ id: "/shop/web", verdict: "is taken over: nothing restarts" }]);
    expect(warnings.join()).not.toContain("running jobs");
    expect(warnings.join()).toContain("CCTOOLS_MIXED");
});

test("it names those that a move costs", async () => {
    const { dangers } = await report({ host: "m2" });
    expect(JSON.stringify(dangers)).toContain("the removal of production mc loses 2 running jobs");
});

test("a campaign in a file of its own gets free ports, and the verbs find them in the state", async () => {
    const before = readOutputs().workloads.campaigns;
    const resources = { memMiB: 50, diskMiB: 50 };
    const first = {
        kind: "production",
        host: "w1",
        jobs: 5,
        eventsPerJob: 1,
        seed: 100,
        command: "sim {seed} {output}",
        resources,
    };
    stack.writeDefinition("campaigns/first.json", first);
    site.declare({}, { campaigns: ["campaigns"] });
    expect(await site.succeed("up", "-s", "test", "--yes", "--skip-preview")).not.toContain("restart of production mc");
    const { "production/first": page = "", ...others } = readOutputs().workloads.campaigns;
    expect(others).toEqual(before);
    const { text } = await site.run("run", "-s", "test", "first", "--list");
    expect(text).toContain(`:${new URL(page).port}/ cannot be reached`);
});

test("the steps that init prints give a team's stack a project of its own, and Marathon's password", async () => {
    const advice = await site.succeed("init", "team", "--apps-of", "test");
    expect(advice).toContain("team needs its own project");
    // The package is linked, not installed, and the lab's plugin is not a fake, so the steps end with check.
    const [steps = "", output = ""] =
        /\nNext:\n([^]*?) {2}npm install[^]*?# marathon.password in: (.*)/.exec(advice)?.slice(1) ?? [];
    const runScript = (script: string, cwd: string) =>
        promisify(execFile)("sh", ["-ec", script.replaceAll("npx pulumi-mesos", `node ${COMMAND_FILE}`)], {
            cwd,
            env: { ...stack.env(), ...site.env },
        });
    await runScript(steps, stack.dir);
    symlinkSync(join(stack.dir, "node_modules"), join(teamFolder, "node_modules"));
    expect((await runScript(output, teamFolder)).stdout).toContain(MARATHON_PASSWORD);
    await runScript("npx pulumi-mesos config set -s team --secret marathon-password any", teamFolder);
    expect((await runScript("npx pulumi-mesos check -s team", teamFolder)).stdout).toContain(
        "Pulumi.team.yaml: no errors",
    );
});
