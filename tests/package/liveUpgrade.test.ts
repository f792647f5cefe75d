/** A site that a released version has built, with tasks running, gets its first `up` from today's package. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { schedulerSource } from "../../lab/schedulers";
import { AGENTS, HOSTS, lab, on, QUORUM } from "../e2e/support/hosts";
import { baseSite } from "../e2e/support/stack";
import { canMakeHosts, makeFolder, mesos, pack, root, run } from "./support/installed";

const RELEASES = ["a66aec9", "52f782f"];
const UP = ["up", "--yes", "--skip-preview", "--non-interactive"];

const web = {
    id: "/web",
    cmd: "exec python3 -m http.server $PORT0",
    cpus: 0.1,
    mem: 64,
    instances: 3,
    user: "nobody",
    constraints: [["hostname", "UNIQUE"]],
    portDefinitions: [{ port: 10000 }],
    labels: { HAPROXY_GROUP: "external" },
    healthChecks: [{ protocol: "MESOS_HTTP", portIndex: 0, path: "/", intervalSeconds: 5, timeoutSeconds: 4 }],
};

const listProcesses = (): Promise<string[]> =>
    Promise.all(AGENTS.map((host) => on(host, "pgrep -f '^python3 -m http.server'")));

(canMakeHosts ? describe : describe.skip).each(RELEASES)("a site of %s", (release) => {
    const site = makeFolder(`upgraded-${release}`);
    beforeAll(() => lab("up", String(HOSTS.length)));
    afterAll(() => {
        mesos(site, "stack", "rm", "live", "--force", "--yes");
        run(root, process.execPath, "lab/hosts.mjs", "down", "--purge");
    });

    test("is upgraded without a restart of a task", async () => {
        run(site, "npm", "install", `git+file://${root}#${release}`);
        mesos(site, "init", "live");
        const declaration = {
            ...baseSite(),
            marathon: { members: [QUORUM[0], QUORUM[1]], ...schedulerSource("marathon") },
            // Those releases need /leader.
            metronome: {
                members: [QUORUM[2]],
                ...schedulerSource("metronome"),
                javaOptions: [],
                principal: "marathon",
            },
            loadBalancer: { hosts: [QUORUM[2]] },
            apps: ["work"],
            quotas: { services: { limits: { cpus: 2 } } },
        };
        const file = join(site, "Pulumi.live.yaml");
        const [salt = ""] = /^encryptionsalt: .*\n/m.exec(readFileSync(file, "utf8")) ?? [];
        writeFileSync(file, salt + stringify({ config: { "pulumi-mesos:site": declaration } }));
        run(site, "mkdir", "work");
        writeFileSync(join(site, "work", "web.json"), JSON.stringify(web));
        mesos(site, "stack", "select", "--create", "live");
        mesos(site, ...UP);
        const before = await listProcesses();

        run(site, "npm", "install", pack());
        mesos(site, ...UP);
        expect(await listProcesses()).toEqual(before);
        mesos(site, "preview", "--refresh", "--expect-no-changes");
        expect(mesos(site, "status")).toMatch(/^app +\/web +ok /m);
    });
});
