import { changed, warningsOf } from "./sites";

test.each<[string, Record<string, unknown>, string, string, string]>([
    [
        "a majority in one zone",
        { "hosts bm[1-3] zone": ["a", "b", "a"] },
        "ZONE_MAJORITY",
        "zookeeper.members",
        "the zone a has a majority: the cluster stops if it fails",
    ],
    [
        "an attribute with a space",
        { "pools work attributes": { os: "alma 9" } },
        "ATTRIBUTE_READ",
        "pools.work.attributes.os",
        "Mesos reads this value as alma9",
    ],
    [
        "a number with leading zeros",
        { "pools work attributes": { room: "007" } },
        "ATTRIBUTE_READ",
        "pools.work.attributes.room",
        "Mesos reads this value as 7",
    ],
    [
        "a flag of a later version",
        { "distribution version": "1.8.1", "pools work flags": { docker_ignore_runtime: true } },
        "FLAG_VERSION",
        "pools.work.flags.docker_ignore_runtime",
        "Mesos ignores this flag before version 1.9",
    ],
    [
        "a flag that only another build can have",
        { "masters flags": { our_flag: "x" } },
        "FLAG_UNKNOWN",
        "masters.flags.our_flag",
        "the masters of Apache Mesos have no such flag, and ignore it",
    ],
    [
        "a misspelt flag",
        { "masters flags": { offer_timeot: "2mins" } },
        "FLAG_UNKNOWN",
        "masters.flags.offer_timeot",
        "the masters of Apache Mesos have no such flag, and ignore it",
    ],
    [
        "a host without work",
        { "hosts bm9": { kind: "bareMetal", address: "10.0.0.9" } },
        "HOST_UNUSED",
        "hosts.bm9",
        "is not in a pool and runs no service, so nothing is done with it",
    ],
    [
        "tasks on a master",
        { "pools work hosts": ["bm[3-6]"] },
        "AGENT_ON_QUORUM",
        "pools.work.hosts[0]",
        "tasks can starve ZooKeeper, which also runs on bm3",
    ],
    [
        "a single ZooKeeper",
        { "zookeeper members": { bm1: 1 } },
        "ZK_SINGLE",
        "zookeeper.members",
        "the cluster stops when this single member is down",
    ],
    [
        "a single master",
        { "masters members": ["bm1"] },
        "MASTERS_SINGLE",
        "masters.members",
        "the registry of a single master must be deleted before others can be added",
    ],
    [
        "a removal limit below one agent",
        { "masters recoveryAgentRemovalLimitPercent": 20 },
        "REMOVAL_LIMIT",
        "masters.recoveryAgentRemovalLimitPercent",
        "the zone a is 34 % of the agents: if it stays down for long after a leader change, each new leading master exits, and the lost tasks are never replaced",
    ],
    [
        "Marathon's port",
        { "zookeeper adminPort": 8080 },
        "PORT_MARATHON",
        "zookeeper.adminPort",
        "this is also Marathon's default port",
    ],
    [
        "snapshots of any version",
        { "zookeeper adminPort": 9181, "zookeeper snapshots": true },
        "ZK_SNAPSHOT_VERSION",
        "zookeeper.snapshots",
        "the version is not pinned: with an older version, anybody can read or replace ZooKeeper's data (CVE-2025-58457)",
    ],
    [
        "a whole pool at once",
        { "pools work maxUnavailable": 3 },
        "POOL_ALL_AT_ONCE",
        "pools.work.maxUnavailable",
        "a change takes all hosts of the pool out of service at once",
    ],
    [
        "a pet among others",
        { "hosts bm[4-6] protect": ["bm5"] },
        "PET_IN_HERD",
        "pools.work.hosts",
        "only some hosts of the pool are protected (bm5), and tasks cannot distinguish them",
    ],
    [
        "no limits",
        { "pools work isolation": ["posix/cpu", "posix/mem"] },
        "ISOLATION_NONE",
        "pools.work.isolation",
        "nothing limits the CPUs and memory of a task",
    ],
    [
        "open agents",
        { "authentication agents": false },
        "AUTHENTICATION_OFF",
        "authentication.agents",
        "everybody who can reach the cluster has full access here",
    ],
    [
        "executors without a token",
        { "authentication executors": false },
        "EXECUTORS_OFF",
        "authentication.executors",
        "task groups (Marathon's pods) cannot start: their executor must authenticate to its agent",
    ],
    [
        "a user that nobody makes",
        { frameworks: { m: { users: ["mesosci"] } } },
        "FRAMEWORK_USER",
        "frameworks.m.users[0]",
        "no pool creates this user; tasks fail on hosts without it",
    ],
    [
        "a confirmation left in",
        { confirm: "small:data:bm1" },
        "CONFIRM_SET",
        "confirm",
        "is set, so changes that up would otherwise refuse are allowed",
    ],
])("warns about %s", (_what, changes, code, path, message) => {
    const warnings = warningsOf(changed(changes)).map((warning) => [warning.code, warning.path, warning.message]);
    expect(warnings).toContainEqual([code, path, message]);
});

test("the small site has no warnings", () => {
    expect(warningsOf(changed({}))).toEqual([]);
});
