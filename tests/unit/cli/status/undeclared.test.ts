/** Work that the servers have, but the site does not declare. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { renderPage } from "../../../../cli/status/page";
import { formatTable } from "../../../../cli/status/table";
import { openSsh } from "../../../../clients/ssh/ssh";
import { PROJECT_DIR } from "../../../../common/project";
import { SiteServers } from "../../../../operations/observe/servers";
import { addProblems } from "../../../../operations/observe/status/problems";
import { readDefinedWork } from "../../../../operations/observe/work/definitions";
import { formatIssues } from "../../../../site";
import { planDeclaredWork } from "../../../../stack/declaredWork";
import { planStackFile } from "../../../../stack/location";
import { AnsweringServer } from "../../../fakes/answers";
import { NO_FINDINGS } from "./samples";

const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-undeclared-"));
const file = join(folder, "Pulumi.test.yaml");
const server = new AnsweringServer({});
let urls: string[];

const withIds = (...ids: string[]) => ids.map((id) => ({ id }));

beforeAll(async () => {
    urls = [await server.start()];
    const site = {
        cluster: "small",
        distribution: { kind: "installed" },
        zookeeper: { existing: { servers: ["127.0.0.1:1"] } },
        masters: { existing: { addresses: { m1: "127.0.0.1" } } },
        marathon: { existing: { urls } },
        metronome: { existing: { urls } },
        apps: ["apps"],
        jobs: ["jobs"],
    };
    writeFileSync(file, stringify({ config: { "pulumi-mesos:site": site } }));
    const run = { cmd: "sleep 9", cpus: 1, mem: 64, disk: 0 };
    const definitions = { apps: { id: "/shop", apps: [{ id: "web", ...run }] }, jobs: { id: "db.nightly", run } };
    for (const [kind, definition] of Object.entries(definitions)) {
        mkdirSync(join(folder, kind));
        writeFileSync(join(folder, kind, "one.json"), JSON.stringify(definition));
    }
});
afterAll(async () => {
    await server.stop();
    rmSync(folder, { recursive: true });
});

/** Whatever the stack file says, only this suite's server is asked. */
function connect(stackFile = file, root = folder): SiteServers {
    const { result } = planStackFile(stackFile);
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    const { site, plan } = result;
    const work = planDeclaredWork({ file: stackFile, folder: root }, site, plan);
    const access = {
        site,
        plan: {
            ...plan,
            schedulers: [],
            masters: { ...plan.masters, endpoints: [] },
            services: { ...plan.services, loadBalancer: [] },
        },
        work,
        operator: undefined,
        passwords: new Map<string, string>(),
        ssh: openSsh,
    };
    return new SiteServers(access, { marathon: { urls }, metronome: { urls } });
}

const readUndeclared = async (servers: SiteServers) => (await readDefinedWork(servers)).undeclared;

test("it is listed in JSON, table and page, and is not a problem", async () => {
    server.answers = {
        "/v2/apps": { apps: withIds("/shop/web", "/shop/old") },
        "/v2/deployments": [],
        "/v2/pods/::status": withIds("/pair"),
        "/v1/jobs": withIds("db.nightly", "weekly"),
    };
    const status = addProblems({ ...NO_FINDINGS, undeclared: await readUndeclared(connect()) });
    expect(status).toMatchObject({
        undeclared: { apps: ["/shop/old"], pods: ["/pair"], jobs: ["weekly"], unchecked: [] },
        problems: [],
    });
    expect(formatTable(status)).toContain(
        "1 app, 1 pod, 1 job\nnot declared: app /shop/old (on an existing Marathon)\n",
    );
    expect(formatTable(status, { rows: 10 }).match(/not declared/g)).toHaveLength(1);
    expect(renderPage(status)).toContain("<li>job weekly (on an existing Metronome)</li>");
});

test("the build store is the site's own, but a build that is left in Metronome is not", async () => {
    const servers = connect(join(PROJECT_DIR, "tests/sites/Pulumi.builds.yaml"), PROJECT_DIR);
    server.answers = {
        "/v2/deployments": [],
        "/v2/pods/::status": [],
        "/v2/apps": { apps: [{ id: "/builds/store" }] },
        "/v1/jobs": withIds("builds.daily.now.el9"),
    };
    expect(await readUndeclared(servers)).toMatchObject({ apps: [], jobs: ["builds.daily.now.el9"], shared: [] });
});

test("a server that cannot be read is named, and the other one is still checked", async () => {
    server.answers = { "/v2/apps": { apps: withIds("/old") }, "/v2/deployments": [], "/v2/pods/::status": [] };
    const servers = connect();
    if (servers.metronome)
        jest.spyOn(servers.metronome, "listJobsWithResults").mockRejectedValue(new Error("Metronome is down"));
    expect(await readUndeclared(servers)).toMatchObject({ apps: ["/old"], unchecked: ["Metronome is down"] });
});

test("nothing is called undeclared while a definition has errors", async () => {
    writeFileSync(join(folder, "apps", "one.json"), "{");
    expect(await readUndeclared(connect())).toMatchObject({
        apps: [],
        unchecked: [expect.stringContaining("have errors")],
    });
});
