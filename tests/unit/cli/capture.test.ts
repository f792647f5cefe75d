import { readFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { formatDefinition } from "../../../cli/capture/command";
import { Passwords } from "../../../cli/capture/passwords";
import { tidyItem, tidyJob } from "../../../cli/capture/tidy";
import { readDefinitions } from "../../../clients/definitions/files";
import { normalizeApp, plainMarathon } from "../../../clients/marathon/definitions";
import { normalizeJob } from "../../../clients/metronome/definitions";
import { applyEscapes } from "../../../common/formats/escapes";
import type { JsonObject } from "../../../common/json";

/** Also checks that the file means the same as the definition. */
function capture(fields: JsonObject, others: JsonObject[] = []): { text: string; values: string[] } {
    const live = { id: "/a", cpus: 1, ...fields };
    const { definition, secrets } = new Passwords([live, ...others], () => false).extract(live, "app-a");
    const text = formatDefinition(definition);
    const read = readDefinitions(
        [{ path: "a.yaml", text }],
        {
            config: () => undefined,
            hasSecret: (name) => secrets.has(name),
            secretMark: (name, escapes) => applyEscapes(secrets.get(name) ?? "", escapes),
        },
        plainMarathon,
    );
    expect(read.definitions[0]?.definition).toEqual(live);
    return { text, values: [...secrets.values()] };
}

test("the real Marathon's answers lose their defaults, and keep their service ports", () => {
    const [first = ""] = readFileSync(join(__dirname, "../../contract/facts/marathon-1.11.jsonl"), "utf8").split("\n");
    const { app, pod } = JSON.parse(first) as Record<"app" | "pod", JsonObject>;
    const { definition, unknown } = tidyItem("app", { ...app, ofAFork: 1 }, plainMarathon);
    expect(formatDefinition(definition)).toBe(
        "id: /onechar\ncmd: xy\ninstances: 1\ncpus: 1\nmem: 128\nportDefinitions:\n  - port: 10000\n    name: default\n",
    );
    expect(unknown).toEqual(["/ofAFork"]);
    expect(Object.keys(tidyItem("pod", pod, plainMarathon).definition)).toEqual(["id", "containers"]);
});

test("a role that a group enforces stays", () => {
    const facts = { ...plainMarathon, enforcedGroups: ["dev"] };
    expect(tidyItem("app", normalizeApp({ id: "/dev/a", cmd: "ls" }, facts), facts).definition["role"]).toBe("dev");
});

test("a job keeps its schedule", () => {
    const job = { id: "a", run: { cmd: "ls", cpus: 1, mem: 32, disk: 0 } };
    const schedule = { id: "daily", cron: "0 4 * * *", enabled: false };
    const live = { ...normalizeJob(job), schedules: [{ ...schedule, timezone: "UTC", nextRunAt: "2030-01-01" }] };
    expect(tidyJob(live).definition).toEqual({ ...job, schedules: [schedule] });
});

test.each<JsonObject>([
    { env: { DB_PASSWORD: "s3%40t", PGPASSWORD: "s3%40t", apiKey: "s3%40t", SECRET_KEY_BASE: "s3%40t" } },
    { labels: { HAPROXY_0_AUTH: "s3%40t" } },
    { fetch: [{ uri: "https://ann:s3%40t@example.org/a?token=s3%40t&b" }] },
    { cmd: "TOKEN='s3%40t' serve --db-password s3%40t -Dpass=s3%40t; curl -H 'Authorization: Bearer s3%40t'" },
    { args: ["--password", "s3%40t"], env: { CONFIG: '{"password": "s3%40t"}' } },
])("the password leaves %j", (fields) => {
    expect(capture(fields)).toEqual({ text: expect.not.stringContaining("s3%40t") as string, values: ["s3%40t"] });
});

test("what only points to a password stays", () => {
    const env = { PASSWORD_FILE: "/run/a", PASSENGERS: "3", TOKEN: { secret: "a" }, USE_AUTH: "true" };
    expect(capture({ env, cmd: 'serve --password "$PASSWORD" http://a:80/b@c' }).values).toEqual([]);
});

test("a secret of the stack is never overwritten", () => {
    const { secrets } = new Passwords([], (name) => name === "app-x-token").extract(
        { env: { TOKEN: "a", token: "b" } },
        "app-/x",
    );
    expect([...secrets.keys()]).toEqual(["app-x-token-2", "app-x-token-3"]);
});

test("any text survives", () => {
    const unit = fc.constantFrom(
        "token=",
        "--pass ",
        "://a:",
        "@",
        '"',
        "'",
        "\\",
        "\n",
        " ",
        "$",
        "{",
        "#",
        ": ",
        "on",
        "010",
        "é",
    );
    fc.assert(
        fc.property(fc.string({ unit, maxLength: 12 }), (text) => {
            expect(capture({ cmd: text, env: { A: text, TOKEN: text } }).text).toContain("id: /a");
        }),
        { seed: 1 },
    );
});

const HUSH = "hush-made-up-1";

test.each(["DB_PW", "dbPasswordProd", "X-Api-Key", "SECRET_KEY_BASE", "ENCRYPTION_KEY", "traefik.frontend.auth.basic"])(
    "%s names a password in every form",
    (name) => {
        const [pair, line] = [`${name}=${HUSH}`, `${name}: ${HUSH}`];
        const json = JSON.stringify({ [name]: HUSH });
        const texts = [`${pair} a`, `A=-D${pair}`, `a --${name} '${HUSH}'`, `a -H '${line}' b`, `a:\n  ${line}\nb: c`];
        const forms: JsonObject[] = [
            { env: { [name]: HUSH } },
            { labels: { [name]: HUSH } },
            { args: [`--${name}`, HUSH] },
            { container: { docker: { parameters: [{ key: "env", value: pair }] } } },
            ...[...texts, json, `echo ${JSON.stringify(json)}`].map((cmd) => ({ cmd })),
        ];
        for (const form of forms) expect([form, capture(form).values]).toEqual([form, [HUSH]]);
    },
);

test.each([
    `git clone https://${HUSH}@git.test/a ssh://git@git.test/b`,
    `curl -su backup:${HUSH} https://store.test`,
    `mysqldump -uroot -p${HUSH} shop; mkdir -pv a`,
    `notify https://chat.test/hooks/${HUSH}`,
])("the password leaves %s", (cmd) => expect(capture({ cmd }).values).toEqual([HUSH]));

test("a password of another app is replaced in any text", () => {
    const noise = fc.string({ unit: fc.constantFrom(" ", "'", '"', "\\", "$", "@", "%", "-p", "token=", "\n", "a") });
    const spelling = fc.constantFrom<(text: string) => string>(String, encodeURIComponent, JSON.stringify);
    const property = fc.property(noise, noise, noise, spelling, (before, inner, after, spell) => {
        const password = `hush${inner}hush`;
        const text = before + spell(password) + after;
        const fields = { cmd: text, args: [text], env: { A: text }, healthChecks: [{ command: { value: text } }] };
        expect(capture(fields, [{ env: { PASSWORD: password } }]).text).not.toContain("hush");
    });
    fc.assert(property, { seed: 1 });
});

test("apps share one secret, also with those that are declared already", () => {
    const app = { env: { TOKEN: HUSH, A: "declared-before" } };
    const passwords = new Passwords([app], () => false, new Map([["old", "declared-before"]]));
    const definition = { env: { TOKEN: "${secret:a-token}", A: "${secret:old}" } };
    expect(passwords.extract(app, "a")).toMatchObject({ definition, secrets: new Map([["a-token", HUSH]]) });
    expect(passwords.extract(app, "b")).toEqual({ definition, secrets: new Map(), isExposed: false });
});

test("a weak password replaces neither names nor parts of words, and is reported", () => {
    const kept = { id: "/mysql", cmd: "mysqld 1", container: { docker: { image: "mysql:8" } } };
    const app = { ...kept, env: { PASSWORD: "mysql", USE_AUTH: "1" } };
    expect(new Passwords([app], () => false).extract(app, "a")).toMatchObject({ definition: kept, isExposed: true });
});

test("passwords that begin alike are told apart", () => {
    const stored = new Map(["1", "2", "12"].map((end) => [`s${end}`, `password-${end}`]));
    const { definition } = new Passwords([], () => false, stored).extract(
        { cmd: "a password-12 password-3 password-2" },
        "a",
    );
    expect(definition).toEqual({ cmd: "a ${secret:s12:raw} password-3 ${secret:s2:raw}" });
});
