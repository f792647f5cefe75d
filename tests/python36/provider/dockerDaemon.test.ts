/** A Docker that is down, from the hosts' own code to `status`, `why` and drift. Its client and systemctl are scripts. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Ssh } from "../../../clients/ssh/ssh";
import { explainHost } from "../../../operations/diagnose/reasons/host";
import { findCause } from "../../../operations/diagnose/reasons/taskEnd";
import { readDocker, readDockerDaemons } from "../../../operations/observe/status/dockerStatus";
import type { SiteStatus } from "../../../operations/observe/status/model";
import { addProblems } from "../../../operations/observe/status/problems";
import type { HostConfigInputs } from "../../../provider/host/config";
import { buildHostRequest, findDrift, type Observation, requiresRestart } from "../../../provider/host/inspect";
import { toPython } from "../../../provider/host/library";
import { readObservedInputs } from "../../../provider/host/observedInputs";
import type { HostSpec } from "../../../site";
import { observation } from "../../fakes/host";
import { runLibrary } from "../../support/hostLibrary";
import { hostTest } from "../../support/hostTest";
import { changed, planOf } from "../../unit/site/sites";

const dir = mkdtempSync(join(tmpdir(), "docker-daemon-"));
const [client, socket, calls, broken] = [join(dir, "client"), join(dir, "socket"), join(dir, "calls"), join(dir, "no")];
const DOWN = `Cannot connect to the Docker daemon at unix://${socket}. Is the docker daemon running?`;
const env = { PATH: `${dir}:${process.env["PATH"] ?? ""}` };

const pool = { "pools work containerizers": ["docker"], "pools work flags": { docker: client, docker_socket: socket } };
const [spec] = planOf(changed(pool)).pools[0]?.agents as [HostSpec];
const config: HostConfigInputs = { ...spec, cluster: "test" };
const request = toPython({ docker: buildHostRequest(config).docker });
const agent = { what: "agent", state: "active" } as const;

const ssh = {
    runCommand: async (_host: string, _connection: unknown, _command: string, { stdin }: { stdin: string }) =>
        JSON.stringify(await runLibrary(dir, stdin.slice(stdin.lastIndexOf("\ndocker = ")), env)),
} as unknown as Ssh;

beforeAll(() => {
    const write = (file: string, text: string): void => writeFileSync(file, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    write(client, `[ -e "\${2#unix://}" ] || { echo "${DOWN}" >&2; exit 1; }`);
    write(join(dir, "systemctl"), `echo "$*" >>${calls}; [ "$1" != start ] || [ -e ${broken} ] || touch ${socket}`);
});
beforeEach(() => [socket, calls, broken].forEach((file) => rmSync(file, { force: true })));
afterAll(() => rmSync(dir, { recursive: true }));

const converge = () => runLibrary(dir, `report_changes(converge, request=${request}, phase="all")`, env);

hostTest("python3")("status and why name it", async () => {
    const [docker] = await readDockerDaemons(ssh, [{ spec, service: agent }]);
    const services = [agent, docker?.service];
    const status = { zones: [{ hosts: [{ name: "bm4", services }] }], expiries: [], backups: [] };
    expect(addProblems(status as unknown as SiteStatus).problems).toEqual([`Docker on bm4 is down: ${DOWN}`]);
    const ask = async () => {
        const statuses = [agent, await readDocker(ssh, spec)];
        const facts = statuses.map((one) => ({ spec, status: one }));
        return explainHost("bm4", facts, undefined, 0);
    };
    expect(await ask()).toMatchObject({
        state: "wrong",
        summary: "Agent bm4: agent active, Docker down.",
        reasons: [{ evidence: [DOWN], fix: expect.stringContaining("up --refresh") as string }],
    });
    writeFileSync(socket, "");
    expect((await ask()).summary).toBe("Agent bm4 runs as declared: agent active, Docker serving.");
});

hostTest("python3")("it is drift, whose repair starts Docker and restarts nothing", async () => {
    const { dockerFault } = (await runLibrary(dir, `print(json.dumps(inspect(${request})))`, env)) as Observation;
    const [sound, seen] = [observation(config), observation(config, { dockerFault })];
    expect(findDrift(config, seen)).toEqual([`Docker is down: ${DOWN}`]);
    expect(readObservedInputs(config, seen)).not.toEqual(readObservedInputs(config, sound));
    expect(readObservedInputs(readObservedInputs(config, seen), sound)).toEqual(readObservedInputs(config, sound));
    expect(requiresRestart(config, seen)).toBe(false);
    expect(await converge()).toEqual({ changes: ["unit docker.service started"] });
    expect(readFileSync(calls, "utf8")).not.toMatch(/restart|stop/);
    rmSync(calls);
    expect(await converge()).toEqual({ changes: [] });
    expect(existsSync(calls)).toBe(false);
});

hostTest("python3")("a Docker that does not start fails the run", async () => {
    writeFileSync(broken, "");
    expect(await converge()).toEqual({ error: expect.stringContaining("journalctl -u docker") as string });
});

test("a large site is asked about its idlest agents", async () => {
    const agents = Array.from({ length: 200 }, (_, index) => {
        const usage = { used: index === 150 ? 0 : 4, total: 4 };
        return { spec: { ...spec, host: `w${index}` }, service: { ...agent, load: { cpus: usage, memMiB: usage } } };
    });
    const asked = await readDockerDaemons({ runCommand: () => Promise.resolve("null") } as unknown as Ssh, agents);
    expect(asked).toHaveLength(64);
    expect(asked.map((one) => one.spec.host)).toContain("w150");
});

test("a task that it has failed does not point to the registry", () => {
    const message = `Failed to launch container: Failed to run 'docker -H unix://${socket} pull sim:1': exited with status 1; stderr='${DOWN}'`;
    const cause = findCause({ state: "TASK_FAILED", message, host: "bm4", time: 0 }, 64);
    expect(cause?.text).toBe("Docker was down on that host");
});
