/** The policy pack by the real engine: what it refuses, what it only says, and how a site tunes it. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Report } from "../../operations/report/report";
import { type Services, startServices } from "./services";
import { type Site, siteOf, Stack } from "./stack";

const pack = join(__dirname, "..", "..", "policy");
const lab = siteOf("lab/Pulumi.lab.yaml");
const app = (env: object): string => JSON.stringify({ id: "/shop/web", cmd: "serve", cpus: 0.1, mem: 32, env });

let stack: Stack;
let services: Services;
let site: Site;

const check = (...args: string[]): ReturnType<Stack["preview"]> => stack.preview("--policy-pack", pack, ...args);

beforeAll(async () => {
    stack = new Stack(lab);
    services = await startServices();
    site = { ...lab, marathon: { existing: { urls: [services.marathon] } }, apps: ["apps"] };
    mkdirSync(join(stack.dir, "apps"));
    writeFileSync(join(stack.dir, "apps", "web.json"), app({ DB_PASSWORD: "${secret:token}" }));
    stack.declare(site);
    stack.pulumi("config", "set", "-s", "test", "--secret", "pulumi-mesos:token", "geheim-und-lang");
});
afterAll(() => {
    services.stop();
    stack.remove();
});

test("the lab passes, and hears what could be better", () => {
    const { ok, text } = check();
    expect(text).toMatch(/advisory[^]*protection[^]*is not protected, but it is part of a quorum/);
    expect(text).toMatch(/versions[^]*package mesos has no version/);
    expect(text).not.toContain("geheim-und-lang");
    expect(text).not.toMatch(/\[mandatory\]/);
    expect(ok).toBe(true);
});

test("authentication that is off is refused", () => {
    stack.declare({ ...site, authentication: { http: false } });
    const { ok, text } = check();
    expect(ok).toBe(false);
    expect(text).toMatch(/authenticate_http_readonly, authenticate_http_readwrite are off/);
});

test("quorums in one zone are refused", () => {
    stack.declare({
        ...site,
        hosts: {
            "bm[1-3]": { kind: "bareMetal", address: "10.213.0.[11-13]", zone: "zone-a" },
            "bm[4-6]": { kind: "bareMetal", address: "10.213.0.[14-16]", zone: "zone-a" },
        },
    });
    const { ok, text } = check();
    expect(ok).toBe(false);
    expect(text).toMatch(/zookeeper: 3 hosts in 1 zone \(zone-a\); 3 are required/);
    expect(stack.done()).toEqual([]);
    stack.declare(site);
});

test("a report says that a secret in plain is refused: by name, without its value; one of the stack is not", () => {
    writeFileSync(
        join(stack.dir, "apps", "web.json"),
        app({ DB_PASSWORD: "${secret:token}", API_TOKEN: "hunter2-in-plain" }),
    );
    const { status, stdout, stderr } = stack.tool("report", "--look", "no", "--json", "-", "--policy-pack", pack);
    expect(status).toBe(1);
    const said = `${stdout}${stderr}`;
    expect(said).toContain("API_TOKEN is plain text in its definition");
    expect(said).not.toContain("DB_PASSWORD is plain text");
    expect(said).not.toContain("hunter2-in-plain");
    const { dangers } = JSON.parse(stdout) as Report;
    expect(
        dangers
            .filter(({ kind }) => kind === "policy")
            .map(({ text }) => text)
            .join("\n"),
    ).toMatch(/no-plain-secret \(mandatory\): .*: API_TOKEN is plain text/);
});

test("up refuses too, before anything is made of it", () => {
    const { ok } = stack.up("--policy-pack", pack);
    expect(ok).toBe(false);
    expect(stack.pulumi("stack", "export", "-s", "test").text).not.toContain("MarathonApp::");
});

test("a site's own pack knows stack, project and configuration", () => {
    const own = join(stack.dir, "own-pack");
    mkdirSync(own);
    writeFileSync(join(own, "package.json"), JSON.stringify({ name: "own", version: "1.0.0" }));
    writeFileSync(join(own, "PulumiPolicy.yaml"), "runtime: { name: nodejs, options: { typescript: false } }\n");
    writeFileSync(
        join(own, "index.js"),
        `const { PolicyPack } = require("@pulumi/policy");
        const { Config, getProject, getStack } = require("@pulumi/pulumi");
        const validateStack = (_, report) => {
            const config = new Config("pulumi-mesos");
            if (getStack() === "test" && config.requireSecret("token")) report(getProject() + " in " + config.get("region"));
        };
        new PolicyPack("own", { policies: [{ name: "where", description: "-", enforcementLevel: "mandatory", validateStack }] });`,
    );
    stack.pulumi("config", "set", "-s", "test", "pulumi-mesos:region", "geneva");
    const { ok, text } = stack.preview("--policy-pack", own);
    expect(text).toContain("pulumi-mesos in geneva");
    expect(ok).toBe(false);
});

test("a site's own settings", () => {
    const config = join(stack.dir, "policy.json");
    writeFileSync(
        config,
        JSON.stringify({
            protection: "disabled",
            "no-plain-secret": { except: ["API_*"] },
            versions: { enforcementLevel: "mandatory", allowed: { mesos: ["1.10.*"] } },
            naming: { enforcementLevel: "mandatory", hosts: "^alibuild" },
        }),
    );
    stack.declare({ ...site, distribution: { kind: "apt", package: "our-mesos", version: "1.11.0-1" } });
    const { ok, text } = check("--policy-pack-config", config);
    expect(ok).toBe(false);
    expect(text).toContain("package our-mesos 1.11.0-1 is not one of 1.10.*");
    expect(text).toContain("the name of host bm1 does not match ^alibuild");
    expect(text).not.toContain("is not protected");
    expect(text).not.toContain("API_TOKEN is plain text");
});
