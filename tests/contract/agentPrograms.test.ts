/** What the real agent and executors require of a plan, for every combination of the settings that matter to them. */
import { planRestarts } from "../../provider/host/config";
import { checkChange } from "../../provider/resources/hostChecks";
import { previewAgentChange } from "../../provider/rollout/agentEffects";
import { readFlags } from "../../site/change/plannedFlags";
import { agentPaths } from "../../site/plan/paths";
import { hostConfig } from "../fakes/host";
import { changed, planOf, type Tree } from "../unit/site/sites";

function planAgent(changes: Tree) {
    const spec = planOf(changed(changes)).pools[0]?.agents[0];
    if (spec === undefined) throw new Error("no agent");
    return hostConfig(spec.host, spec.service, spec);
}

const choices: Record<string, unknown[]> = {
    "distribution flavour": ["apache", "clusterd"],
    "masters tls": [false, { mode: "offered" }, { mode: "required" }],
    "pools work containerizers": [["mesos"], ["docker"], ["mesos", "docker"]],
};
const agents = Object.entries(choices)
    .reduce<Tree[]>(
        (sites, [path, values]) => sites.flatMap((site) => values.map((value) => ({ ...site, [path]: value }))),
        [{ "pools work flags": { executor_environment_variables: "{}" } }],
    )
    .map(planAgent)
    .map((agent) => ({ ...agent, flags: readFlags(agent.files, agentPaths.env) }));

// src/slave/main.cpp: any other socket gets the agent's TLS, which executors do not speak there.
test("an agent that refuses plain text gets its executors' socket from systemd", () => {
    const strict = agents.filter(({ flags }) => flags["LIBPROCESS_SSL_SUPPORT_DOWNGRADE"] === "false");
    expect(strict).toHaveLength(6);
    for (const { flags, files } of strict) {
        const [kind, unit = ""] = flags["domain_socket_location"]?.split(":") ?? [];
        expect(kind).toBe("systemd");
        expect(files[agentPaths.unit]?.content).toContain(`Requires=${unit}\n`);
        expect(files[`/etc/systemd/system/${unit}`]?.content).toContain(
            "ListenStream=/run/mesos/agent.sock\nSocketMode=0666",
        );
    }
});

// src/launcher/docker_executor.cpp reads both without a check, and the isolator network/cni refuses a missing directory.
test("clusterd's Docker executor gets both directories of CNI, and no other agent does", () => {
    for (const { flags, directories, preflight } of agents) {
        const paths = [flags["network_cni_config_dir"], flags["network_cni_plugins_dir"]];
        const isNeeded = preflight.flavour === "clusterd" && flags["containerizers"]?.includes("docker") === true;
        expect(paths.map((path) => path && path in directories)).toEqual(
            isNeeded ? [true, true] : [undefined, undefined],
        );
    }
});

test("a pool's own directories of CNI stay", () => {
    const flags = { network_cni_config_dir: "/etc/cni", network_cni_plugins_dir: "/opt/cni" };
    const { files } = planAgent({
        "distribution flavour": "clusterd",
        "pools work containerizers": ["docker"],
        "pools work flags": flags,
    });
    expect(readFlags(files, agentPaths.env)).toMatchObject(flags);
});

// src/checks/checker_process.cpp
test("every agent gets curl for HTTP checks, and none restarts for it", () => {
    for (const agent of agents) {
        const others = agent.packages.filter(({ name }) => name !== "curl");
        expect(others).toHaveLength(agent.packages.length - 1);
        expect(planRestarts({ ...agent, packages: others }, agent)).toEqual([]);
    }
});

test.each(["apt", "package"])("the move between Apache Mesos and clusterd takes one run, with a drain: %s", (kind) => {
    const withFlavour = (flavour: string, digit: string) =>
        planAgent({
            distribution: {
                kind,
                flavour,
                ...(kind === "package" && { source: "https://a.test/m.deb", sha256: digit.repeat(64) }),
            },
        });
    const [apache, clusterd] = [withFlavour("apache", "1"), withFlavour("clusterd", "2")];
    const released = { ...apache, preflight: { ...apache.preflight, flavour: undefined } };
    for (const before of [apache, released]) {
        expect(checkChange(before, clusterd)).toEqual([]);
        expect(previewAgentChange(clusterd, before)).toBe("drains, then restarts: clusterd replaces Apache Mesos");
        expect(previewAgentChange(apache, before)).toBe("no service restarts");
    }
    expect(previewAgentChange(apache, clusterd)).toBe("drains, then restarts: Apache Mesos replaces clusterd");
});

test("test tasks borrow a principal whose role may use the pool, and whose user exists there", () => {
    const frameworks = {
        a: { roles: ["web"] },
        b: { roles: ["batch"], users: ["ldap"] },
        c: { roles: ["web", "batch/small"], users: ["root"] },
    };
    const site = { frameworks, "pools work defaultRole": "batch" };
    expect(planAgent(site).rollout.testTasks).toEqual({ principal: "c", roles: ["batch/small"], user: "root" });
    expect(planAgent({ ...site, "pools work testTasks": false }).rollout.testTasks).toBeUndefined();
});
