/** The policy pack on the real engine: what it refuses, what it only says, and how a site tunes it. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ChangeReport } from "../../operations/report/report";
import { type Services, startServices } from "./services";
import { labWith, type Site, Stack, TOKEN } from "./stack";

const pack = join(__dirname, "..", "..", "policy");
const stack = Stack.deployedLab();
let services: Services;

function declare(changes: Site, variables: object = {}): void {
    stack.declare(labWith({ marathon: { existing: { urls: [services.marathon] } }, apps: ["apps"], ...changes }));
    const env = { DB_PASSWORD: "${secret:token}", ...variables };
    stack.writeDefinition("apps/web.json", { id: "/shop/web", cmd: "serve", cpus: 0.1, mem: 32, env });
}

beforeAll(async () => {
    services = await startServices();
});
afterAll(() => {
    services.stop();
    stack.remove();
});

test("quorums in one zone are refused, and the lab hears what else could be better", () => {
    declare({ "hosts bm[1-3] zone": "zone-a" });
    const { ok, text } = stack.preview("--policy-pack", pack);
    expect(text).toMatch(/zookeeper: 3 hosts in 1 zone \(zone-a\); 3 are required/);
    expect(new Set(text.match(/(?<=\[mandatory\] +)\S+/g))).toEqual(new Set(["zones"]));
    expect(text).toMatch(/advisory[^]*protection[^]*is not protected, but it is part of a quorum/);
    expect(text).toMatch(/versions[^]*package mesos has no version/);
    expect(text).not.toContain(TOKEN);
    expect(ok).toBe(false);
});

test("a report has the violations under a site's own settings, and names a plain secret without its value", () => {
    const config = join(stack.dir, "policy.json");
    writeFileSync(
        config,
        JSON.stringify({
            protection: "disabled",
            "no-plain-secret": { except: ["API_*"] },
            versions: { allowed: { mesos: ["1.10.*"] } },
            naming: { hosts: "^alibuild" },
        }),
    );
    declare({ "distribution version": "1.11.0-1" }, { API_TOKEN: "public", MAIL_PASSWORD: "hunter2-in-plain" });
    const options = ["--look", "no", "--json", "-", "--policy-pack", pack, "--policy-pack-config", config];
    const { status, stdout, stderr } = stack.tool("report", ...options);
    expect(status).toBe(1);
    const { dangers } = JSON.parse(stdout) as ChangeReport;
    expect(dangers.flatMap(({ kind, text }) => (kind === "policy" ? text : [])).join("\n")).toMatch(
        /no-plain-secret \(mandatory\): .*: MAIL_PASSWORD is plain text/,
    );
    expect(stdout).toContain("package mesos 1.11.0-1 is not one of 1.10.*");
    expect(stdout).toContain("the name of host bm1 does not match ^alibuild");
    expect(stdout + stderr).not.toMatch(/(DB_PASSWORD|API_TOKEN) is plain text|hunter2-in-plain|is not protected/);
});
