/** Marathon and Metronome by `pulumi up`, with the site's work on them: the lab's stand-ins, on real hosts and a real Mesos. */
import { realPackage } from "../../lab/schedulers";
import { agentIds, openSession, operatorCall } from "../e2e/support/endpoints";
import { addressOf, AGENTS, on, QUORUM } from "../e2e/support/hosts";
import { trustVariables } from "../e2e/support/secure";
import { healthy } from "../e2e/support/site";
import { declare, exportState, outputs, preview, pulumi, up } from "../e2e/support/stack";
import { eventually } from "../e2e/support/steps";
import {
    askMarathon,
    askMetronome,
    declareServices,
    FIRST,
    marathonPassword,
    METRONOME_HOST,
    removeDefinition,
    runningTasks,
    SERVERS,
    write,
} from "../e2e/support/work";
import { testHttps } from "./services/https";
import { testYamlProgram } from "./services/yamlProgram";

/** Serves its folder; healthy as soon as it does. */
const server = {
    id: "/e2e/server",
    cmd: "exec python3 -m http.server $PORT0",
    cpus: 0.1,
    mem: 64,
    instances: 2,
    portDefinitions: [{ port: 0 }],
    healthChecks: [
        { protocol: "HTTP", path: "/", gracePeriodSeconds: 5, intervalSeconds: 1, maxConsecutiveFailures: 0 },
    ],
};

let password = "";

test("one up installs them, in order, and runs what is declared on them", async () => {
    write("apps", "server", server);
    write("jobs", "tick", {
        id: "e2e-tick",
        run: { cmd: "true", cpus: 0.1, mem: 32, disk: 0 },
        schedules: [{ id: "minutely", cron: "* * * * *" }],
    });
    declareServices();
    const told = await up();
    const either = `(${SERVERS.join("|")})`;
    expect(told).toMatch(new RegExp(`${either}: (leads|stands by; ${either} leads)`));
    expect((await askMarathon("/v2/info")).status).toBe(401);
    password = await marathonPassword();
    expect(await runningTasks()).toHaveLength(2);
    await up("--refresh", "--expect-no-changes");
    await eventually(
        "the job has run by its schedule",
        async () => {
            const { history } = (await askMetronome("/v1/jobs/e2e-tick?embed=history")).body as {
                history?: { successCount: number };
            };
            return (history?.successCount ?? 0) > 0 ? true : undefined;
        },
        { timeoutSec: 180, everyMs: 2000 },
    );
});

test("their secrets stand in no process list and no file that others may read; nobody else opens their state", async () => {
    const { operator } = await outputs();
    for (const host of SERVERS) {
        const list = await on(host, "ps -eo args");
        expect(list).not.toContain(password);
        expect(list).not.toContain(operator.secret);
        const modes = await on(
            host,
            "stat -c '%a %U %n' /etc/marathon/marathon-secrets.env /etc/marathon/mesos-secret",
        );
        expect(modes.trim().split("\n")).toEqual([
            "600 root /etc/marathon/marathon-secrets.env",
            "600 marathon /etc/marathon/mesos-secret",
        ]);
    }
    const session = await openSession();
    try {
        await expect(session.getChildren("/marathon/state")).rejects.toThrow();
    } finally {
        await session.close();
    }
});

/** What the master tells that an agent keeps for the role `services`: amounts, and volumes by id. */
async function reservedOn(host: string): Promise<Record<string, number>> {
    interface Resource {
        readonly name: string;
        readonly scalar?: { readonly value: number };
        readonly reservations?: readonly { readonly role: string }[];
        readonly disk?: { readonly persistence?: { readonly id: string } };
    }
    const answer = (await operatorCall("GET_AGENTS"))?.["get_agents"] as
        { agents: { agent_info: { hostname: string }; active: boolean; total_resources: Resource[] }[] } | undefined;
    const agent = answer?.agents.find(({ agent_info: info, active }) => info.hostname === host && active);
    return Object.fromEntries(
        (agent?.total_resources ?? [])
            .filter(({ reservations }) => reservations?.[0]?.role === "services")
            .map(({ name, scalar, disk }) => [disk?.persistence?.id ?? name, scalar?.value ?? 0]),
    );
}

test("after a change of their source, two dependent jobs both run", async () => {
    const run = { cmd: "true", cpus: 0.1, mem: 32, disk: 0 };
    const dependents = ["e2e-left", "e2e-right"];
    write("jobs", "tick", { id: "e2e-tick", run });
    // Without its option, the stand-in is the last version, the only one with dependencies.
    if (realPackage("metronome") === undefined) {
        declareServices({}, (site) =>
            Object.assign(site, {
                metronome: { ...(site as unknown as { metronome: object }).metronome, javaOptions: [] },
            }),
        );
        await up();
    }
    for (const id of dependents) write("jobs", id, { id, run, dependencies: [{ id: "e2e-source" }] });
    write("jobs", "source", { id: "e2e-source", run });
    await up();
    write("jobs", "source", { id: "e2e-source", run, description: "changed" });
    expect(await up()).toContain(`restarting Metronome's leader on ${METRONOME_HOST}`);
    await askMetronome("/v1/jobs/e2e-source/runs", "POST");
    for (const id of dependents)
        await eventually(`${id} has run once`, async () => {
            const { body } = await askMetronome(`/v1/jobs/${id}?embed=history`);
            return (body as { history?: { successCount: number } }).history?.successCount === 1 || undefined;
        });
    expect(await up("--refresh", "--expect-no-changes")).not.toContain("restarting");
    for (const name of [...dependents, "source"]) removeDefinition("jobs", name);
    await up();
});

test("resources and a volume are reserved on a pool, outlive its agent, and are mended, taken over and given back", async () => {
    const host = AGENTS[2];
    const declareReserved = (volumes: object | undefined, more: object = {}): void =>
        declareServices({}, (site) =>
            Object.assign(
                site,
                more,
                volumes && {
                    reservations: {
                        services: { pool: "relval", role: "services", resources: { cpus: 0.3, diskMiB: 200 }, volumes },
                    },
                },
            ),
        );
    const all = { cpus: 0.3, disk: 120, data: 80 };
    declareReserved({ data: { sizeMiB: 80 } });
    await up();
    expect(await reservedOn(host)).toEqual(all);

    const file = "/var/lib/mesos/agent/volumes/roles/services/data/kept";
    await on(host, `echo precious > ${file} && systemctl restart mesos-agent`);
    await eventually("its agent is back with all of it", async () =>
        JSON.stringify(Object.entries(await reservedOn(host)).sort()) === JSON.stringify(Object.entries(all).sort())
            ? true
            : undefined,
    );
    await healthy();

    const agent = (await agentIds())[host] ?? "";
    const { operator } = await outputs();
    const resource = {
        name: "cpus",
        type: "SCALAR",
        scalar: { value: 0.1 },
        reservations: [{ type: "DYNAMIC", role: "services", principal: operator.principal }],
    };
    const taken = { unreserve_resources: { agent_id: { value: agent }, resources: [resource] } };
    expect(await operatorCall("UNRESERVE_RESOURCES", taken)).toBeDefined();
    expect(await preview("--refresh")).toMatch(/cpus *: 0\.2 *=> *0\.3/);
    await up("--refresh");
    expect(await reservedOn(host)).toEqual(all);

    const name = `${host}/services`;
    const { resources } = await exportState();
    const urnOf = (end: string): string => resources.find(({ urn }) => urn.endsWith(end))?.urn ?? `none like ${end}`;
    const gone = ["state", "delete", "--yes", "--force", urnOf(`MesosReservation::${name}`)];
    expect(await pulumi(gone)).toMatchObject({ code: 0 });
    const args = [
        "import",
        "--yes",
        "--skip-preview",
        "--generate-code=false",
        "mesos:index:MesosReservation",
        name,
        name,
    ];
    const imported = await pulumi([...args, "--parent", `settings=${urnOf("OperatorSettings::settings")}`], {
        ...(await trustVariables()),
        PULUMI_MESOS_MASTERS: QUORUM.map((master) => `https://${addressOf(master)}:5050`).join(","),
        PULUMI_MESOS_MASTERS_CREDENTIALS: `${operator.principal}:${operator.secret}`,
    });
    expect(imported).toMatchObject({ code: 0 });
    await up("--refresh", "--expect-no-changes");

    declareReserved({});
    const refused = await pulumi(["preview", "--non-interactive"]);
    expect(refused.code).not.toBe(0);
    expect(refused.text).toMatch(/volume data of role services: .* on \w+\n[^]*confirm: lab/);
    declareReserved(undefined);
    expect((await pulumi(["preview", "--non-interactive"])).text).toMatch(
        /volume data of role services: .* on \w+\n[^]*confirm: lab/,
    );
    expect((await on(host, `cat ${file}`)).trim()).toBe("precious");
    declareReserved({}, { confirm: `lab:volumes:services@${host}` });
    await up();
    expect(await reservedOn(host)).toEqual({ cpus: 0.3, disk: 200 });
    declareReserved(undefined);
    expect(await up()).toMatch(/1 deleted/);
    expect(await reservedOn(host)).toEqual({});
});

test("ranges of ports are reserved under labels, changed as a difference, and given back", async () => {
    const host = AGENTS[2];
    const declareLabelled = (...ports: string[]): void =>
        declareServices({}, (site) => {
            const labels = { owner: "e2e" };
            if (ports.length > 0)
                site["reservations"] = { e2e: { hosts: [host], role: "services", resources: { ports }, labels } };
        });
    /** As the leading master tells it. */
    const held = async (): Promise<unknown[]> => {
        const answer = (await operatorCall("GET_AGENTS"))?.["get_agents"] as {
            agents: { agent_info: { hostname: string }; total_resources: Record<string, unknown>[] }[];
        };
        const agent = answer.agents.find(({ agent_info: info }) => info.hostname === host);
        return (agent?.total_resources ?? [])
            .filter(({ reservations = [] }) => (reservations as { role: string }[])[0]?.role === "services")
            .map(({ name, ranges, reservations }) => [
                name,
                (ranges as { range: unknown }).range,
                (reservations as { labels: { labels: unknown } }[])[0]?.labels.labels,
            ]);
    };
    const labels = [{ key: "owner", value: "e2e" }];
    // The last of the pool's: apps that run take the first ones, and what a task uses cannot be reserved.
    declareLabelled("31060-31069", "31080-31089");
    await up();
    expect(await held()).toEqual([
        [
            "ports",
            [
                { begin: 31060, end: 31069 },
                { begin: 31080, end: 31089 },
            ],
            labels,
        ],
    ]);
    await up("--refresh", "--expect-no-changes");
    declareLabelled("31065-31074");
    await up();
    expect(await held()).toEqual([["ports", [{ begin: 31065, end: 31074 }], labels]]);
    declareLabelled();
    expect(await up()).toMatch(/1 deleted/);
    expect(await held()).toEqual([]);
});

describe("a program in YAML", testYamlProgram);
describe("HTTPS", testHttps);

test("taken out of the stack file they end with their framework and their state", async () => {
    declare();
    const told = await up("--refresh");
    expect(told).toMatch(/\w+: framework \S+ was torn down/);
    expect(told).toMatch(/its state in ZooKeeper, \/marathon, is removed/);
    const session = await openSession();
    try {
        expect(await session.nodeExists("/marathon")).toBe(false);
    } finally {
        await session.close();
    }
    expect(
        (await on(FIRST, "ls /etc/marathon 2>/dev/null; systemctl cat marathon.service 2>/dev/null; true")).trim(),
    ).toBe("");
});
