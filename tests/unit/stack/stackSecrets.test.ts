/** The secrets of queries, with a stand-in for the engine that records its calls. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ExcerptStack } from "../../../stack/excerptStack";
import { readStackSecrets } from "../../../stack/stackSecrets";
import { startScript } from "../../support/engineScript";
import { serviceInputs } from "../../support/serviceInputs";
import { changed, planOf } from "../site/sites";

const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-secrets-"));
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => jest.restoreAllMocks());

const plan = planOf(changed({}));
const operator = { principal: "operator", secret: "s3cret" };
const asSecret = (value: unknown): object => ({
    "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
    plaintext: JSON.stringify(value),
});
const printState = (...resources: object[]): string =>
    `console.log(JSON.stringify(${JSON.stringify({ deployment: { resources } })}));`;

function openStack(script: string): ExcerptStack {
    const record = `(await import("node:fs")).appendFileSync("calls", process.argv.slice(2, 5).join(" "));`;
    writeFileSync(join(folder, "pulumi.mjs"), record + script);
    writeFileSync(join(folder, "calls"), "");
    return new ExcerptStack({ folder, stack: "lab" }, {}, startScript(join(folder, "pulumi.mjs")));
}

test("the engine starts once for the operator's credential and the passwords", async () => {
    const state = openStack(
        printState(
            {
                urn: "urn:pulumi:lab::p::t::lab",
                type: "pulumi:pulumi:Stack",
                outputs: { operator: asSecret(operator), authorities: "PEM" },
            },
            {
                urn: "urn:pulumi:lab::p::t::api",
                type: "mesos:index:GeneratedSecret",
                outputs: { value: asSecret("pw") },
            },
        ),
    );
    expect(await readStackSecrets(plan, state)).toMatchObject({ operator });
    expect(await state.readSecret("api")).toBe("pw");
    expect(readFileSync(join(folder, "calls"), "utf8")).toBe("stack export --show-secrets");
});

test.each(["old", "new"])(
    "after an unfinished rotation, Marathon is asked with the %s password that it has",
    async (password) => {
        const secured = planOf(
            changed({
                marathon: { members: ["bm1"], authentication: true },
                frameworks: { marathon: { roles: ["services"] } },
            }),
        );
        const resource = (name: string, type: string, parts: object) => ({
            urn: `urn:pulumi:lab::p::t::${name}`,
            type,
            ...parts,
        });
        const secrets = { "principal-operator": "old", "marathon-http": "old" };
        const files = {
            "/etc/marathon/marathon-secrets.env": {
                content: asSecret(`MARATHON_HTTP_CREDENTIALS=marathon:${password}`),
            },
        };
        const state = printState(
            resource("secrets", "pulumi-mesos:shared:SiteSecrets", { outputs: { siteRecord: asSecret({ secrets }) } }),
            ...Object.keys(secrets).map((name) =>
                resource(name, "mesos:index:GeneratedSecret", { outputs: { value: asSecret("new") } }),
            ),
            resource("m1", "mesos:index:HostConfig", {
                inputs: { host: "m1", service: { kind: "marathon" }, rollout: { tier: "marathon" }, files },
            }),
        );
        expect(await readStackSecrets(secured, openStack(state))).toMatchObject({
            operator: { secret: "new" },
            previousOperator: { secret: "old" },
            passwords: { "marathon-http": password },
        });
    },
);

test.each([
    ["s3cret", true],
    ["its own", false],
])("an agent with the password %j shares the masters' login: %s", async (secret, agentsShareLogin) => {
    const content = asSecret(JSON.stringify({ credentials: [{ principal: "operator", secret }] }));
    const files = { "/etc/mesos/agent-http-credentials.json": { content } };
    const state = printState(
        {
            urn: "urn:pulumi:lab::p::t::lab",
            type: "pulumi:pulumi:Stack",
            outputs: { operator: asSecret(operator), authorities: "PEM" },
        },
        { urn: "urn:pulumi:lab::p::t::w1", type: "mesos:index:HostConfig", inputs: serviceInputs({ files }) },
    );
    expect(await readStackSecrets(plan, openStack(state))).toMatchObject({ agentsShareLogin });
});

test.each([
    [printState(), "no up has recorded the site yet"],
    [
        'console.log("s3cret"); console.error("error: incorrect passphrase"); process.exitCode = 1;',
        "pulumi stack export: exit status 1: error: incorrect passphrase",
    ],
    [
        `console.error("error: no stack named 'lab' found"); process.exitCode = 6;`,
        "this stack has not been deployed yet",
    ],
])("without the credential, a query continues and says why (%#)", async (script, reason) => {
    const write = jest.spyOn(process.stderr, "write").mockReturnValue(true);
    expect((await readStackSecrets(plan, openStack(script))).operator).toBeUndefined();
    expect(write.mock.calls).toEqual([[`continuing without the operator's credential: ${reason}\n`]]);
});
