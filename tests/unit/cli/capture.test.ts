import { readFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { formatDefinition } from "../../../cli/capture/command";
import { Passwords } from "../../../cli/capture/passwords";
import { tidyItem, tidyJob } from "../../../cli/capture/tidy";
import { readDefinitions } from "../../../definitions/files";
import { normalizeApp, plainMarathon } from "../../../definitions/marathon";
import { normalizeJob } from "../../../definitions/metronome";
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

test.each([
    ["GITHUB", `ghp_${"r8Kq2ZxW9vTb4LmN7cYd".repeat(2)}`],
    ["NODES", "WZQKXJHDNVBRTYPLMGFC"],
    ["AWS", "q7Rt/K2mXw+Zp9/bLx4VnCe1Ys8/HdJ3uGf6Ta0o"],
    ["SESSION", "eyJhbGciOiJub25lIn0.eyJzdWIiOiJhbm4ifQ.x9Kd2LqP7w"],
    ["CONSUL", "3f2a9c1e-77b0-4d1c-9a55-0c6e1b2d4f88"],
    ["SEED", "9f86d081884c7d659a2feaa0c55ad015"],
    ["LOGIN", "YW5uOmh1c2gtbWFkZS11cA=="],
])("a random value leaves, although it is only called %s", (name, value) => {
    const forms: JsonObject[] = [{ env: { [name]: value } }, { args: [value] }, { cmd: `${name}=${value} serve` }];
    for (const form of forms) expect([form, capture(form).values]).toEqual([form, [value]]);
});

test.each<[JsonObject, string]>([
    [{ env: { DB: "k#9Lp!2xQ&z7mW" } }, "k#9Lp!2xQ&z7mW"],
    [{ env: { RABBITMQ_ERLANG_COOKIE: "biscuit" } }, "biscuit"],
    [{ fetch: [{ uri: "https://store.test/a.tgz?sv=2030-01-01&sig=abc%2Bdef%3D&sp=r" }] }, "abc%2Bdef%3D"],
    [{ fetch: [{ uri: "https://store.test/s/Zp9bLx4VnCe1Ys8H/a.tgz" }] }, "Zp9bLx4VnCe1Ys8H"],
])("only the secret part of %j leaves", (fields, value) => expect(capture(fields).values).toEqual([value]));

test.each([
    "org.apache.spark.deploy.mesos.MesosClusterDispatcher",
    "-XX:+UseG1GC -XX:+UseConcMarkSweepGC -XX:+UseCMSInitiatingOccupancyOnly -Xmx512m",
    "/cvmfs/sw.example.org/el9-x86_64/Packages/O2/v1.2.3-1/bin/o2-sim",
    "https://example.org/downloads/spark-2.4.8-bin-hadoop2.7.tgz?mirror=eu-west-1",
    `registry.example.org:5000/team/web@sha256:${"9f86d081".repeat(8)}`,
    "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
    "9223372036854775807",
    "2030-01-01T00:00:00Z",
])("%s stays readable", (text) => expect(capture({ cmd: `serve ${text}`, env: { A: text } }).values).toEqual([]));

test("ids and images stay readable, even if they look random", () => {
    const container = { docker: { image: "web:9f86d081884c7d659a2f" } };
    expect(capture({ id: "/3f2a9c1e-77b0-4d1c-9a55-0c6e1b2d4f88", container }).values).toEqual([]);
});
