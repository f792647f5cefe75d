/** A site's own repository, for suites that work with the users' commands alone. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, parseDocument, stringify } from "yaml";
import { copyDir } from "../../e2e/support/places";
import { type Result, Running } from "../../e2e/support/processes";
import { tell } from "../../e2e/support/steps";
import { emptyProjects } from "./cloud";
import { CLOUDS_FILE } from "./stack";

const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-campus-"));
const COMMAND_SEC = 1200;

/** Each user has a clouds.yaml of their own, with the same name for the cloud. */
function workAs(user: string): void {
    const { clouds } = parse(readFileSync(CLOUDS_FILE, "utf8")) as { clouds: Record<string, unknown> };
    writeFileSync(join(folder, "clouds.yaml"), stringify({ clouds: { campus: clouds[user] } }), { mode: 0o600 });
}

function start(...args: string[]): Running {
    tell(`pulumi-mesos ${args.join(" ")}`);
    const env = { ...process.env, PULUMI_MESOS_STATE: join(folder, ".state"), NO_COLOR: "1" };
    const all = [join(copyDir(), "bin", "pulumi-mesos.js"), ...args];
    return new Running("pulumi-mesos", process.execPath, all, { cwd: folder, env, timeoutSec: COMMAND_SEC });
}

const tryCommand = (...args: string[]): Promise<Result> => start(...args).ended;

async function run(...args: string[]): Promise<string> {
    const { code, text } = await tryCommand(...args);
    if (code !== 0) throw new Error(`pulumi-mesos ${args.join(" ")}: exit status ${code}\n${text}`);
    return text;
}

/** @param fields by their paths in the site */
function edit(fields: Record<string, unknown>): void {
    const file = join(folder, "Pulumi.campus.yaml");
    const document = parseDocument(readFileSync(file, "utf8"));
    for (const [path, value] of Object.entries(fields))
        document.setIn(["config", "pulumi-mesos:site", ...path.split(".")], document.createNode(value));
    writeFileSync(file, String(document));
}

export function useCampus() {
    beforeAll(async () => {
        await emptyProjects();
        mkdirSync(join(folder, "node_modules"));
        symlinkSync(copyDir(), join(folder, "node_modules", "pulumi-mesos"));
        workAs("lab-one");
    });

    afterAll(() => {
        if (process.env["PULUMI_MESOS_E2E_KEEP"] === undefined) rmSync(folder, { recursive: true });
    });

    beforeEach(() => tell(`▸ ${expect.getState().currentTestName ?? ""}`));

    return { folder, workAs, start, tryCommand, run, edit };
}
