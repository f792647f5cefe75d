import {
    checkAnonymousFrameworks,
    checkAuthenticationStep,
    startsRequiringTokens,
} from "../../../site/change/authenticationChange";
import { listServices } from "../../../site/plan/services";
import type { MasterService } from "../../../site/plan/types";
import { findConflicts } from "../../../site/takeover/conflicts";
import { proposeSite } from "../../../site/takeover/proposal";
import type { TakeoverService, RunningServer } from "../../../site/takeover/runningServer";
import { changed, planOf, textOf, type Tree } from "./sites";

const common = { pid: 7, started: 1, otherFlags: [], hasTls: false };
const zk = "zk://10.0.0.1:2181/old";
const servers: RunningServer[] = [
    {
        ...common,
        kind: "zookeeper",
        program: "/usr/bin/java",
        classPath: "/opt/zk/*",
        flags: { dataDir: "/data/zk/", dataLogDir: "/var/log/zookeeper", myid: "1" },
    },
    {
        ...common,
        kind: "mesosMaster",
        program: "/usr/local/sbin/mesos-master",
        flags: { zk, quorum: "1", work_dir: "/data/master" },
    },
    {
        ...common,
        kind: "mesosAgent",
        program: "/usr/local/sbin/mesos-slave",
        flags: { master: zk, work_dir: "/data/agent", containerizers: "docker,mesos", runtime_dir: "/var/run/mesos" },
        otherFlags: ["ip", "log_dir"],
        hasExecutors: true,
        registration: {
            hostname: "Old.example.org",
            resources: Object.entries({ cpus: 8, mem: 14863, disk: 90000, ports: [[31000, 32000]] as const }).map(
                ([name, value]) => ({ name, value, role: "*" }),
            ),
            attributes: { slots: 4 },
            domain: null,
        },
    },
];
const proposal = proposeSite([{ address: "10.0.0.1", name: "Old.example.org", cgroup: "v1", servers }]);

function conflictsWith(changes: Tree, running: Partial<RunningServer> = {}): string[] {
    const site = JSON.parse(JSON.stringify({ cluster: "old", ...proposal.site })) as Tree;
    return listServices(planOf(changed(changes, site))).flatMap(({ service, files }) =>
        servers
            .filter(({ kind }) => kind === service.kind)
            .flatMap((server) => findConflicts({ ...server, ...running }, service as TakeoverService, files)),
    );
}

test("the proposed site can take over what runs, and names the flags that it lacks", () => {
    expect(conflictsWith({})).toEqual([]);
    expect(conflictsWith({ "pools pool1 resources cpus": 9 })).toEqual([]);
    expect(proposal.site["distribution"]).toEqual({
        kind: "installed",
        binDir: "/usr/local/sbin",
        launcherDir: "/usr/local/libexec/mesos",
    });
    expect(proposal.notes).toEqual(["old: these settings of the agent were not copied: log_dir"]);
});

test.each([
    [{ "hosts old hostname": undefined }, "the host name changes from Old.example.org to old"],
    [{ "pools pool1 resources memMiB": 14000 }, "mem decreases from 14863 to 14000"],
    [{ "pools pool1 attributes": {} }, "attribute slots is removed"],
    [{ "pools pool1 containerizers": ["mesos"] }, "the containerizer docker"],
    [{ "pools pool1 cgroupsRoot": "other" }, "its cgroupsRoot is mesos, not other"],
    [{ "masters workDir": undefined }, "its data directory is /data/master"],
    [{ "masters zkPath": undefined }, "its zkPath is /old, not /mesos"],
    [{ "zookeeper dataDir": undefined }, "its data directory is /data/zk"],
    [{ "zookeeper dataLogDir": undefined }, "its dataLogDir is /var/log/zookeeper, not /data/zk"],
    [{ "authentication agents": true }, "set authentication.agents: offered"],
    [{ "authentication frameworks": true }, "set authentication.frameworks: offered"],
    [{ "authentication executors": true }, "set authentication.executors: false"],
])("%j is refused", (changes, reason) => {
    expect(conflictsWith(changes).join()).toContain(reason);
});

test.each([
    [{ supervisor: "supervisord" }, "supervisord would restart the server"],
    [{ hasTls: true }, "turn TLS off first"],
    [{ loginDigest: "0" }, "another login owns its nodes"],
])("a server with %j is refused", (running, reason) => {
    expect(conflictsWith({}, running).join()).toContain(reason);
});

test("the masters' user in ZooKeeper is proposed, and replaces the default everywhere", () => {
    const running = servers.map((server) => ({ ...server, loginUser: "ops" }));
    const { site } = proposeSite([{ address: "10.0.0.1", name: "old", cgroup: "v1", servers: running }]);
    const plan = planOf(JSON.parse(JSON.stringify({ cluster: "old", secrets: {}, ...site })) as Tree);
    expect(new Set(JSON.stringify(plan).match(/zk:\/\/\w+:@@/g))).toEqual(new Set(["zk://ops:@@"]));
    expect([plan.masters.state?.user, plan.zookeeper.root?.owner.user]).toEqual(["ops", "ops"]);
    expect(conflictsWith({}, { loginUser: "ops", loginDigest: "0" }).join()).toContain("masters.zkUser must be ops");
});

describe("turning authentication on", () => {
    const planWith = (authentication: object) => {
        const { masters, pools } = planOf(changed({ authentication, frameworks: { known: {} } }));
        const [master, agent] = [masters.members[0], pools[0]?.agents[0]];
        if (master === undefined || agent === undefined) throw new Error("the site has no hosts");
        return { master, agent };
    };

    test("the step from offered to required changes only the masters", () => {
        const offered = planWith({ agents: "offered", frameworks: "offered", http: "offered" });
        expect(offered.agent).toEqual(planWith({}).agent);
        expect(textOf([offered.master], "/etc/mesos/master.env")).not.toMatch(/AUTHENTICATE\w+=(?!false)/);
    });

    test.each([
        [false, true, 1],
        [false, "offered", 0],
        ["offered", true, 0],
        [true, false, 0],
    ])("agents from %s to %s: %i errors", (from, to, count) => {
        const [before, after] = [planWith({ agents: from }).master, planWith({ agents: to }).master];
        expect(checkAuthenticationStep(before.service as MasterService, before.files, after.files)).toHaveLength(count);
    });

    test("frameworks without a declared principal hold it up", () => {
        const frameworks = ["known", ""].map((principal, index) => ({
            id: `id${index}`,
            name: "f",
            principal,
            tasks: 1,
        }));
        const issues = checkAnonymousFrameworks(frameworks, planWith({}).master.files);
        expect(issues.map(({ message }) => /id\d/.exec(message)?.[0])).toEqual(["id1"]);
    });

    test("running executors have no tokens", () => {
        const [off, on] = [planWith({ executors: false }).agent.files, planWith({}).agent.files];
        expect([startsRequiringTokens(off, on), startsRequiringTokens(on, off)]).toEqual([true, false]);
    });
});
