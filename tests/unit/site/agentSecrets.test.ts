/** Searches all that the model site, the lab and its examples put on their agents for secrets that control the masters. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { stringify } from "yaml";
import { AgentClient } from "../../../clients/mesos/agent";
import { asObject, objectsIn } from "../../../common/json";
import { LabStackFile } from "../../../lab/stackFile";
import { fillSecrets, type HostSpec, type SitePlan } from "../../../site";
import { parseStack } from "../../../site/load";
import { agentPaths, masterPaths } from "../../../site/plan/paths";
import { listServices } from "../../../site/plan/services";
import { changed, planOf, type Tree } from "./sites";

const root = join(__dirname, "../../..");
const read = (...names: string[]): string => readFileSync(join(root, ...names), "utf8");

const ROOM = "{resources: {cpus: 4, memMiB: 4096, diskMiB: 8192}}";

/** Some examples build on others. */
function withAllExamples(): string {
    const bare = read("lab", "Pulumi.lab.yaml");
    const file = new LabStackFile(bare, bare);
    file.add(`pools: {build: ${ROOM}, relval: ${ROOM}}`);
    for (const name of readdirSync(join(root, "examples")))
        if (existsSync(join(root, "examples", name, "site.yaml"))) file.add(read("examples", name, "site.yaml"));
    const tarball = { source: "https://example.org/scheduler.tgz", sha256: "1".repeat(64) };
    file.add(stringify({ marathon: { tarball }, metronome: { tarball } }));
    return file.text;
}

const LAB = "the lab with all examples";
const SITES = [
    ["the model site", read("Pulumi.prod.yaml")],
    [LAB, withAllExamples()],
    ...readdirSync(join(root, "tests/sites"))
        .filter((name) => name.endsWith(".yaml"))
        .map((name) => [name, read("tests/sites", name)]),
] as [string, string][];

/** Each secret has the value `<NAME>`. */
const fill = (text: string): string => fillSecrets(text, new Proxy({}, { get: (_, name) => `<${String(name)}>` }));
const readTexts = ({ files }: HostSpec): string =>
    fill(
        Object.values(files)
            .map(({ content }) => content)
            .join("\n"),
    );

/** By the masters' own files: ZooKeeper's password, and that of each principal with a right besides reading and being an agent. */
function listControllingSecrets({ masters }: SitePlan): string[] {
    const readFile = (path: string): string => fill(masters.members[0]?.files[path]?.content ?? "");
    const principals = Object.entries(asObject(JSON.parse(readFile(masterPaths.acls))))
        .filter(([action]) => !/^(view_|get_|register_agents$)/.test(action))
        .flatMap(([action, acls]) =>
            objectsIn(acls)
                .flatMap((acl) => asObject(acl["principals"])["values"] ?? [])
                // Mesos demands this right of an agent with a `defaultRole`.
                .filter((principal) => principal !== "agent" || action !== "reserve_resources"),
        );
    const { credentials } = JSON.parse(readFile(masterPaths.credentials)) as {
        credentials: { principal: string; secret: string }[];
    };
    return [
        ...credentials.filter(({ principal }) => principals.includes(principal)).map(({ secret }) => secret),
        ...(readFile(masterPaths.zk).match(/<.+>/) ?? []),
    ];
}

test.each(SITES)("%s: no agent holds a secret that controls the masters", (name, text) => {
    const plan = planOf(parseStack(text).config as Tree);
    const secrets = listControllingSecrets(plan);
    expect(secrets).toEqual(expect.arrayContaining(["<principal-operator>", "<zookeeper-digest>"]));
    const agents = new Set(plan.pools.flatMap((pool) => pool.agents.map(({ host }) => host)));
    const found = listServices(plan)
        .filter(({ host }) => agents.has(host))
        .flatMap((spec) => {
            const texts = readTexts(spec);
            return secrets
                .filter((secret) => texts.includes(secret))
                .map((secret) => [spec.host, spec.service.kind, secret]);
        });
    // The build store and the example of DDS are frameworks on agents. docs/security.md says what their logins can do.
    const store = plan.workloads.buildMetrics?.name;
    expect(found).toEqual([
        ...(store === undefined ? [] : [[store, "mesosAgent", "<principal-builds>"]]),
        ...(name === LAB ? [["bm6", "dds", "<principal-dds>"]] : []),
    ]);
});

const readAgentPassword = ({ files }: HostSpec): string =>
    /"secret": "(.+)"/.exec(fill(files[agentPaths.httpCredentials]?.content ?? ""))?.[1] ?? "";

test("no two agents have the same password for the operator", () => {
    const agents = planOf(parseStack(read("Pulumi.prod.yaml")).config as Tree).pools.flatMap((pool) => pool.agents);
    expect(new Set(agents.map(readAgentPassword)).size).toBe(agents.length);
});

describe("a client", () => {
    const operator = { principal: "operator", secret: "<principal-operator>" };

    /** @returns whether an agent with this password has answered, and the passwords that it was sent */
    async function askAgent(password: string, hostname: string, mayShare: boolean): Promise<[boolean, string[]]> {
        const sent: string[] = [];
        const server = createServer(({ headers }, response) => {
            sent.push(atob(headers.authorization?.slice("Basic ".length) ?? "").slice("operator:".length));
            response.writeHead(sent.at(-1) === password ? 200 : 401).end('{"get_state": {}}');
        });
        await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
        const agent = { host: hostname, address: "127.0.0.1", port: (server.address() as AddressInfo).port };
        const answer = await new AgentClient(agent, operator, {}, mayShare).listTasks().catch(() => undefined);
        server.close();
        return [answer !== undefined, sent];
    }

    test("logs in to an agent whose address is a DNS name", async () => {
        const hosts = { "hosts w1": { kind: "bareMetal", address: "w1.example.org", zone: "a" } };
        const pool = { hosts: ["w1"], resources: { cpus: 1, memMiB: 1000, diskMiB: 1000 } };
        const [agent] = planOf(changed({ ...hosts, pools: { named: pool } })).pools.flatMap((one) => one.agents);
        expect((await askAgent(readAgentPassword(agent as HostSpec), "w1", false))[0]).toBe(true);
    });

    test("sends an agent that refuses it neither the masters' password nor that of another agent", async () => {
        const agents = planOf(changed({})).pools.flatMap((pool) => pool.agents);
        const [, sent] = await askAgent("other", agents[0]?.connection.address ?? "", false);
        expect(sent).toHaveLength(2);
        expect([operator.secret, ...agents.map(readAgentPassword)].filter((one) => sent.includes(one))).toEqual([]);
    });

    test("still reads from an agent that has not been upgraded", async () => {
        expect((await askAgent(operator.secret, "w1", true))[0]).toBe(true);
    });
});
