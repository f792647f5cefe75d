/**
 * A site gives the same resources with the same inputs, or the same errors, as a stack file and as a program.
 *
 * `PULUMI_MESOS_SEED` chooses other sites and mistakes, and `PULUMI_MESOS_RUNS` their number.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RunError } from "@pulumi/pulumi";
import fc from "fast-check";
import * as mesos from "../../api";
import { isObject } from "../../common/json";
import { exchanges } from "../contract/recordings";
import { declareAsProgram } from "../support/asProgram";
import { applySample, masterSamples, poolSamples, samplePool, zookeeperSamples } from "../support/fieldSamples";
import { countRuns } from "../support/searches";
import { declare, kinds, mistakes, siteForTasks } from "../support/taskKinds";
import { changed, cloudSections, type Tree } from "../unit/site/sites";
import { register, type Registered, siteOf } from "./register";

const seed = Number(process.env["PULUMI_MESOS_SEED"] ?? 1);
const ROOT = join(__dirname, "..", "..");
const NAME = "the-program";

const folder = mkdtempSync(join(tmpdir(), "both-forms-"));
afterAll(() => rmSync(folder, { recursive: true }));
let written = 0;
beforeEach(() => void jest.spyOn(console, "warn").mockImplementation());

/** Adds a folder with the definitions to the site. */
function withWork(site: Tree, definitions: readonly Tree[]): Tree {
    const own = join(folder, String(written++));
    for (const field of ["apps", "jobs"]) mkdirSync(join(own, field), { recursive: true });
    for (const [index, definition] of definitions.entries())
        writeFileSync(join(own, "run" in definition ? "jobs" : "apps", `${index}.json`), JSON.stringify(definition));
    return { ...site, apps: [join(own, "apps")], jobs: [join(own, "jobs")] };
}

/** Passwords and SSH keys that are derived from the site's secrets. */
const DERIVED =
    /(?<=secret\\": \\")[\da-f]{64}|(?<=ssh-ed25519 )AAAAC3[\w+/]+|(?<=BEGIN OPENSSH PRIVATE KEY-----)[^-]+/g;

/** Without the site's prefix, which the mocks also put into ids and secrets. */
function describeInputs(all: readonly Registered[]): Record<string, unknown> {
    const own = all.filter(({ type }) => /^(mesos|openstack|command):/.test(type));
    const described = own.map(({ type, name, inputs, options: { protect, retainOnDelete, deleteBeforeReplace } }) => [
        `${type} ${name}`,
        // The option `protect` of a host is inherited by all parts of its machine.
        { inputs, protect: protect && !/:Machine$|^openstack:/.test(type), retainOnDelete, deleteBeforeReplace },
    ]);
    const text = JSON.stringify(Object.fromEntries(described)).replaceAll(`${NAME}:`, "");
    return JSON.parse(text.replaceAll(DERIVED, "")) as Record<string, unknown>;
}

type Outcome = { resources: Record<string, unknown> } | { errors: string[] };

async function observe(registering: Promise<Registered[]>): Promise<Outcome> {
    try {
        return { resources: describeInputs(await registering) };
    } catch (error) {
        if (!RunError.isInstance(error)) throw error;
        const errors = error.message.match(/(?<=^error )[A-Z_]+/gm) ?? [error.message];
        return { errors: [...new Set(errors)].sort() };
    }
}

/** @returns the outcome of both */
async function compareForms(site: Tree, config: Record<string, string> = {}): Promise<Outcome> {
    const ofFile = await observe(register(site, config));
    const program = (): unknown => declareAsProgram(mesos, site, { name: NAME, folder: ROOT });
    expect(await observe(register(undefined, config, undefined, program))).toEqual(ofFile);
    return ofFile;
}

test("the model site", async () => {
    const text = JSON.stringify(siteOf("Pulumi.prod.yaml")).replaceAll('"prod/', `"${ROOT}/prod/`);
    const secrets = ["forge-token", "login-client-secret", "robot-certificate", "robot-key"];
    const hosts = ["", "-alibuild03", "-alimetal01", "-alimetal02", "-alirelval01", "-alirelval02"];
    secrets.push(...hosts.flatMap((host) => [`backup-s3-access-key${host}`, `backup-s3-secret-key${host}`]));
    const config = Object.fromEntries(secrets.map((name) => [`pulumi-mesos:${name}`, `given-${name}`]));
    const outcome = await compareForms(JSON.parse(text) as Tree, config);
    expect(outcome).toHaveProperty(["resources", "mesos:index:MarathonApp web/pages"]);
});

describe("generated sites", () => {
    const sections: Tree[] = [
        { monitoring: { hosts: ["bm1"] } },
        { discovery: { hosts: ["bm[1-2]"] } },
        { frontPage: { hosts: ["bm2"], from: ["10.9.0.0/16"] } },
        { backup: { recipients: [`age1${"q".repeat(58)}`], to: "ssh://backup@store.test/srv/backups" } },
        { quotas: { services: { limits: { cpus: 8, memMiB: 8192 } }, jobs: { guarantees: { cpus: 1 } } } },
        { weights: { services: 2 } },
        { "marathon onFailure": "keep", "marathon timeoutSec": 90 },
        { "marathon handOver": ["/web"] },
        { "masters tls": false },
        { ...cloudSections(), "hosts bm[4-6] kind": "openstack", "hosts bm[4-6] flavor": "small" },
    ];
    const task = { cmd: "serve", cpus: 0.1, mem: 64 };
    const served = { labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "web.test" } };
    const volumes = [{ containerPath: "data", mode: "RW", persistent: { size: 100 } }];
    const web = { id: "/web", ...task, ...served, healthChecks: [{ protocol: "MESOS_HTTP", path: "/", portIndex: 0 }] };
    const work: Tree[] = [
        { id: "/shop/canary", ...task, ...served },
        { id: "/shop/database", ...task, container: { type: "MESOS", volumes } },
        { id: "/shop/docker", ...task, container: { type: "DOCKER", docker: { image: "web:1" } } },
        { id: "/shop/worker", ...task, dependencies: ["/web"], constraints: [["hostname", "UNIQUE"]] },
        { ...declare("pod", {}), id: "/pod" },
        { ...declare("job", {}), id: "report", schedules: [{ id: "daily", cron: "0 4 * * *" }] },
        { id: "docker", run: { ...task, disk: 0, docker: { image: "web:1" } } },
    ];
    const samples = Object.entries({
        "pools work": poolSamples,
        masters: masterSamples,
        zookeeper: zookeeperSamples,
    })
        .flatMap(([section, all]) => all.map((sample) => ({ section, sample })))
        // These name hosts of another site. A program passes objects, so it cannot make that mistake.
        .filter(({ sample }) => !/^(members|hosts)\b/.test(sample.field));
    const sites = fc.record({
        changes: fc.subarray(sections),
        fields: fc.shuffledSubarray(samples, { maxLength: 2 }),
        definitions: fc.subarray(work, { minLength: 3 }),
    });

    const drawn = fc.sample(sites, { seed, numRuns: countRuns(6, 300) });
    let accepted = 0;

    test.each(drawn)(
        "site %# has the same files on hosts, and the same definitions",
        async ({ changes, fields, definitions }) => {
            const pool = { ...samplePool, imageProviders: ["docker"], hosts: ["bm[4-6]"] };
            const frameworks = { marathon: { roles: ["services"] }, metronome: { roles: ["jobs"] } };
            let site = structuredClone(siteForTasks({ "pools work": pool, frameworks }));
            for (const change of changes) site = changed(structuredClone(change), site);
            for (const { section, sample } of fields) [, site] = applySample(site, section, sample);
            if ("resources" in (await compareForms(withWork(site, [web, ...definitions])))) accepted++;
        },
    );

    test("most of them are valid", () => expect(accepted).toBeGreaterThanOrEqual(drawn.length / 2));
});

describe("a bad definition has the same errors", () => {
    const ofOurChecks = kinds.flatMap((kind) =>
        mistakes.map(([task]) => [`${kind} with ${JSON.stringify(task)}`, [declare(kind, task)]] as const),
    );
    const ofRealServers = ["marathon-1.11", "metronome-0.6"]
        .flatMap(exchanges)
        .filter(({ request, response }) => response.status === 422 && /^\/v\d\/(apps|pods|jobs)$/.test(request.path))
        .flatMap(({ name, request: { body } }) =>
            isObject(body) && ["cmd", "run", "containers"].some((key) => key in body) ? [[name, [body]] as const] : [],
        );

    const all = [...ofOurChecks, ...ofRealServers];
    const size = Math.min(all.length, countRuns(8));
    const [drawn = []] = fc.sample(fc.shuffledSubarray(all, { minLength: size, maxLength: size }), {
        seed,
        numRuns: 1,
    });

    test.each(drawn)("%s", async (_name, definitions) => {
        await compareForms(withWork(siteForTasks(), definitions));
    });

    const app = declare("app", {});
    const port = { portDefinitions: [{ port: 10080 }] };
    test.each<[string, Tree[]]>([
        ["more memory than an agent has", [declare("app", { mem: 64000 })]],
        ["a user that Marathon may not use", [declare("pod", { user: "alice" })]],
        ["a constraint that matches no agent", [declare("app", { constraints: [["rack", "IS", "a"]] })]],
        ["Docker without a pool for it", [{ ...app, container: { type: "DOCKER", docker: { image: "web:1" } } }]],
        ["a job with more memory than an agent has", [declare("job", { mem: 64000 })]],
        [
            "one service port in two apps",
            [
                { ...app, ...port },
                { ...app, ...port, id: "/b" },
            ],
        ],
        ["one id in two apps", [app, { ...app, id: "a" }]],
    ])("%s", async (_name, definitions) => {
        expect(await compareForms(withWork(siteForTasks(), definitions))).toHaveProperty("errors");
    });
});
