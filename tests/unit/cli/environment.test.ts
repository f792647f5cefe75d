/** `check` cannot read an environment of Pulumi ESC, so the values that the stack file lacks are unknown. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Issue } from "../../../common/issue";
import { changed } from "../site/sites";
import { pulumiMesos } from "./runCommandLine";

const folder = mkdtempSync(join(tmpdir(), "environment-"));
afterAll(() => rmSync(folder, { recursive: true }));
mkdirSync(join(folder, "apps"));
writeFileSync(join(folder, "Pulumi.yaml"), "name: shop\n");

const site = changed({
    frameworks: { marathon: { roles: ["services"] } },
    marathon: { members: ["bm1"] },
    apps: ["apps"],
});

async function check(fields: object, environment: unknown = ["shop/prod"], declared: unknown = site) {
    const stack = { environment, config: { "pulumi-mesos:site": declared ?? undefined } };
    writeFileSync(join(folder, "Pulumi.s.yaml"), JSON.stringify(stack));
    const app = { id: "/web", cmd: "serve", cpus: 0.1, mem: 32, ...fields };
    writeFileSync(join(folder, "apps", "web.json"), JSON.stringify(app));
    const { stdout } = await pulumiMesos("check", "--json", "-C", folder, "-s", "s");
    const { issues, warnings = [] } = JSON.parse(stdout) as { issues: Issue[]; warnings?: Issue[] };
    return { issues, unknown: warnings.filter(({ code }) => code === "VALUE_UNKNOWN").map(({ path }) => path) };
}

test.each([
    [{ env: { DB: "${secret:db}" } }, "env/DB"],
    [{ cmd: "serve ${config:version}" }, "cmd"],
    [{ requirePorts: "${boolean:fixed}" }, "requirePorts"],
    // What stands in for these is not valid.
    [{ backoffFactor: "${number:factor}" }, "backoffFactor"],
    [{ killSelection: "${config:order}" }, "killSelection"],
])("%j gets a warning", async (fields, path) => {
    expect(await check(fields)).toEqual({ issues: [], unknown: [`apps/web.json/${path}`] });
});

test("so does a value of a setup step, and an environment that is a map", async () => {
    const setup = [{ name: "join", script: "true", environment: { TOKEN: "${secret:token}" } }];
    expect(await check({}, { imports: ["a"] }, changed({ "masters setup": setup }, structuredClone(site)))).toEqual({
        issues: [],
        unknown: ["masters.setup[0].environment.TOKEN"],
    });
});

test("an app with an unknown variable is still checked", async () => {
    const { issues } = await check({ env: { DB: "${secret:db}" }, mem: 640_000 });
    expect(issues).toMatchObject([{ file: "apps/web.json", code: expect.stringMatching(/^APP_/) as string }]);
});

test("without an environment, a missing value is an error", async () => {
    expect((await check({ env: { DB: "${secret:db}" } }, [])).issues).toMatchObject([{ code: "FILE_VALUE_MISSING" }]);
});

test("the site itself cannot come from it", async () => {
    const fix = expect.stringContaining("`environment`") as string;
    expect((await check({}, ["shop/prod"], null)).issues).toMatchObject([{ code: "SITE_MISSING", fix }]);
});
