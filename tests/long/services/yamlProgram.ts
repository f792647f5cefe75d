/** The example in YAML runs its work on the lab's site, and `why` explains what runs there and what does not. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { operatorAuth, operatorCall } from "../../e2e/support/endpoints";
import { addressOf, QUORUM } from "../../e2e/support/hosts";
import { copyDir } from "../../e2e/support/places";
import { must, run } from "../../e2e/support/processes";
import { trustVariables } from "../../e2e/support/secure";
import { NOW, up } from "../../e2e/support/stack";
import {
    appNow,
    askMarathon,
    askMetronome,
    changeMarathon,
    declareServices,
    MARATHON_PORT,
    marathonPassword,
    METRONOME_HOST,
    METRONOME_PORT,
    removeDefinitions,
    SERVERS,
} from "../../e2e/support/work";

const folder = join(copyDir(), "examples", "yaml");
const command = join(copyDir(), "cli", "pulumi-mesos.mjs");
const urlsOf = (hosts: readonly string[], port: number): string =>
    hosts.map((host) => `https://${addressOf(host)}:${port}`).join(",");
let env: NodeJS.ProcessEnv;

const inExample = (...args: string[]): Promise<string> =>
    must(process.execPath, [command, ...args], { cwd: folder, env });
const why = async (name: string): Promise<string> =>
    (await run(process.execPath, [command, "why", name, "-s", "lab"], { cwd: copyDir() })).text;

export function testYamlProgram(): void {
    beforeAll(async () => {
        await must(process.execPath, ["toolchain/languages.mjs"], { cwd: copyDir(), timeoutSec: 900 });
        declareServices({}, (site) => Object.assign(site, { apps: [], jobs: [], quotas: {} }));
        await up();
        removeDefinitions();
        mkdirSync(join(folder, "state"));
        env = {
            ...process.env,
            PULUMI_BACKEND_URL: `file://${folder}/state`,
            PULUMI_CONFIG_PASSPHRASE: "test",
            ...(await trustVariables()),
            PULUMI_MESOS_MARATHON: urlsOf(SERVERS, MARATHON_PORT),
            PULUMI_MESOS_MARATHON_CREDENTIALS: `marathon:${await marathonPassword()}`,
            PULUMI_MESOS_METRONOME: urlsOf([METRONOME_HOST], METRONOME_PORT),
            PULUMI_MESOS_MASTERS: urlsOf(QUORUM, 5050),
            PULUMI_MESOS_MASTERS_CREDENTIALS: await operatorAuth(),
        };
        await inExample("stack", "init", "test");
    });

    test("an up starts the app and sets the job and the quota; the next one has nothing to do", async () => {
        await inExample("up", "-s", "test", ...NOW);
        expect(await appNow("shop/web")).toMatchObject({ tasksHealthy: 2 });
        expect((await askMetronome("/v1/jobs/shop.cleanup/schedules")).body).toMatchObject([{ id: "nightly" }]);
        expect(JSON.stringify(await operatorCall("GET_QUOTA"))).toContain("limits");
        await inExample("up", "-s", "test", ...NOW, "--refresh", "--expect-no-changes");
    });

    test("why explains an app that no agent can take, and a job", async () => {
        await changeMarathon("/v2/apps/far", "PUT", {
            cmd: "sleep 100",
            cpus: 0.1,
            mem: 32,
            constraints: [["rack", "LIKE", "r9"]],
        });
        const answer = await why("/far");
        await changeMarathon("/v2/apps/far?force=true", "DELETE");
        expect(answer).toMatch(/rack.*r9/);
        expect(await why("shop.cleanup")).toMatch(/Job shop\.cleanup/);
    });

    test("a destroy leaves nothing behind", async () => {
        await inExample("destroy", "-s", "test", "--yes", "--skip-preview");
        expect((await askMarathon("/v2/apps/shop/web")).status).toBe(404);
        expect((await askMetronome("/v1/jobs")).body).toEqual([]);
        // Mesos keeps an empty entry for the role.
        expect(JSON.stringify(await operatorCall("GET_QUOTA"))).not.toContain("limits");
    });
}
