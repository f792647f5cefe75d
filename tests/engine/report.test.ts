/** Reports of real previews. `tests/golden/report.test.ts` has the whole pages of a larger site. */
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { listTree } from "../../common/listTree";
import type { ChangeReport } from "../../operations/report/report";
import { factOf, parseEvents } from "../../stack/preview/events";
import { type Services, startServices } from "./services";
import { findLabSecrets, LAB, type Site, Stack } from "./stack";

const web = { id: "/shop/web", cmd: "serve", instances: 4, cpus: 0.1, mem: 64, env: { TOKEN: "${secret:token}" } };
const stack = Stack.deployedLab();
let services: Services;
let site: Site;

function report(...args: string[]) {
    const pathOf = (end: string): string => join(stack.dir, `report.${end}`);
    const read = (end: string): string => readFileSync(pathOf(end), "utf8");
    const files = ["--json", pathOf("json"), "--markdown", pathOf("md"), "--save-events", pathOf("events")];
    const { status, stdout, stderr } = stack.tool("report", ...files, ...args);
    expect(stdout).toBe("");
    expect(findLabSecrets(stderr + ["json", "md", "events"].map(read).join())).toEqual([]);
    const diagnostics = parseEvents(read("events")).flatMap(({ diagnosticEvent }) => diagnosticEvent ?? []);
    expect(diagnostics.filter((one) => one.severity === "debug" && factOf(one) === undefined)).toEqual([]);
    return {
        status,
        facts: new Set(diagnostics.flatMap((one) => factOf(one)?.kind ?? [])),
        report: JSON.parse(read("json")) as ChangeReport,
        page: read("md"),
    };
}

/** When each file of the backend was written last. */
function listStateFiles(): string[] {
    const root = join(stack.dir, "state");
    return listTree(root)
        .map((file) => `${file} ${statSync(join(root, file)).mtimeMs}`)
        .sort();
}

beforeAll(async () => {
    services = await startServices();
    site = { ...LAB, marathon: { existing: { urls: [services.marathon] }, groups: { "/shop": {} } }, apps: ["apps"] };
    stack.writeDefinition("apps/web.json", web);
    stack.declare(site);
    stack.deploy();
    stack.done();
});
afterAll(() => {
    services.stop();
    stack.remove();
});

test("after an up there is nothing to do, and the right to read the state is enough to say so", () => {
    const before = listStateFiles();
    const { status, report: none, page } = report("--look", "yes", "--fail-on", "change,drift,unseen,loss");
    expect(none).toMatchObject({ verdict: "no change", dangers: [], drift: [], unseen: [], hosts: [] });
    expect(page).toContain("no drift. No dangers found.");
    expect(status).toBe(0);
    expect(listStateFiles()).toEqual(before);
});

test("a look that must succeed and does not is a refusal with the host's name", () => {
    stack.setDead("bm5", true);
    const { status, report: failed } = report("--look", "yes");
    stack.setDead("bm5", false);
    expect(failed.errors.join("\n")).toContain("bm5: refresh: cannot reach it");
    expect(status).toBe(1);
});

test("a change of everything: dangers, the order with the leader last, drift, and what was not seen", () => {
    const pools = LAB["pools"] as Record<string, object>;
    stack.declare({
        ...site,
        zookeeper: { ...(site["zookeeper"] as object), syncLimit: 12 },
        masters: { ...(site["masters"] as object), quorum: 3 },
        pools: { ...pools, relval: { ...pools["relval"], attributes: { rack: "r9" } } },
        distribution: { kind: "apt", package: "mesos", version: "1.11.0-1" },
    });
    stack.writeDefinition("apps/web.json", { ...web, cmd: "serve --fast", cpus: 0.9, instances: 3 });
    stack.editFile("bm3", "/etc/zookeeper/conf/zoo.cfg", "tickTime=1\n");
    stack.setDead("bm5", true);
    const { status, report: all, page, facts } = report("--fail-on", "quorum,tasks");
    expect(status).toBe(1);
    expect(all.dangers.map(({ kind }) => kind)).toEqual(
        expect.arrayContaining(["quorum", "mixed", "agentId", "tasks", "capacity"]),
    );
    expect([...facts]).toEqual(expect.arrayContaining(["unreadable", "pending", "turn", "workEffect"]));
    expect(page).toContain("bm1 → bm3 → bm2");
    expect(page).toMatch(/app \/shop\/web restarts \d tasks and scales 4 → 3/);
    expect(all.drift).toContainEqual({
        names: ["zookeeper-bm3"],
        lines: ["/etc/zookeeper/conf/zoo.cfg has different content"],
    });
    expect(all.unseen.join("\n")).toContain("agent-bm5, firewall-bm5: kept as recorded: bm5: refresh: cannot reach it");
    expect(stack.done()).toEqual([]);
});

test("wrong usage is named", () => {
    const { status, stderr } = stack.tool("report", "--fail-on", "quorums");
    expect([status, stderr.split("\n")[0]]).toEqual([2, "--fail-on does not accept quorums"]);
});
