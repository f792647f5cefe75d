import type { Issue } from "../../../common/issue";
import { applyConsents } from "../../../provider/gate/waivers";
import { checkMasterChange } from "../../../site/change/masterChange";
import { checkZooKeeperChange, couldSplit } from "../../../site/change/zookeeperChange";
import type { MasterService, ZooKeeperMember } from "../../../site/plan/types";
import { hostConfig, masterService } from "../../fakes/host";
import { forgetConsents, giveConsents } from "../../support/consents";

afterEach(forgetConsents);

const member = (id: number, name = `zk${id}`): ZooKeeperMember => ({ name, id, address: `10.0.0.${id}`, zone: "a" });
const ensemble = (...ids: number[]) => ids.map((id) => member(id));
const codes = (issues: readonly { readonly code: string }[]) => issues.map(({ code }) => code);

/** Gives every consent that the refusals name. */
function confirm(issues: readonly Issue[]): Issue[] {
    const config = hostConfig("m1", masterService);
    giveConsents(...applyConsents(issues, config).flatMap(({ fix = "" }) => /CONFIRM=(\S+)/.exec(fix)?.[1] ?? []));
    return applyConsents(issues, config);
}

describe("ZooKeeper", () => {
    test.each([
        ["1 → 2", [1], [1, 2], []],
        ["2 → 3", [1, 2], [1, 2, 3], []],
        ["3 → 4", [1, 2, 3], [1, 2, 3, 4], []],
        ["4 → 5", [1, 2, 3, 4], [1, 2, 3, 4, 5], []],
        ["3 → 2", [1, 2, 3], [1, 2], []],
        ["2 → 1", [1, 2], [1], []],
        ["no change", [1, 2, 3], [1, 2, 3], []],
        ["the first ensemble", [], [1, 2, 3], []],
        ["1 → 3", [1], [1, 2, 3], ["ZK_NEWCOMERS"]],
        ["1 → another", [1], [2], ["ZK_NEWCOMERS"]],
        ["two of three replaced", [1, 2, 3], [1, 4, 5], ["ZK_NEWCOMERS"]],
        ["3 → 5", [1, 2, 3], [1, 2, 3, 4, 5], ["ZK_SPLIT"]],
        ["5 → 3", [1, 2, 3, 4, 5], [1, 2, 3], ["ZK_SPLIT"]],
        ["one of three replaced", [1, 2, 3], [1, 2, 4], ["ZK_OUTAGE"]],
        ["one of five replaced", [1, 2, 3, 4, 5], [1, 2, 3, 4, 6], []],
        ["two of five replaced", [1, 2, 3, 4, 5], [1, 2, 3, 6, 7], ["ZK_OUTAGE"]],
        ["one of three replaced by two", [1, 2, 3], [1, 2, 4, 5], ["ZK_SPLIT"]],
    ])("%s", (_what, before, after, expected) => {
        expect(codes(checkZooKeeperChange(ensemble(...before), ensemble(...after)))).toEqual(expected);
    });

    test("a confirmation allows a short outage, but not the loss of data", () => {
        expect(confirm(checkZooKeeperChange(ensemble(1, 2, 3), ensemble(1, 2, 4)))).toEqual([]);
        expect(codes(confirm(checkZooKeeperChange(ensemble(1), ensemble(1, 2, 3))))).toEqual(["ZK_NEWCOMERS"]);
    });

    test("refuses to give an id to another host, and suggests a fix", () => {
        expect(confirm(checkZooKeeperChange(ensemble(1, 2, 3), [member(1), member(2), member(3, "new")]))).toEqual([
            {
                code: "ZK_ID_MOVED",
                path: "zookeeper.members.new",
                message: "the server id 3 belongs to zk3",
                value: "3",
                allowed: "an id that no member ever had",
                fix: "give new a new id, and add 3 to zookeeper.retiredIds",
            },
        ]);
    });

    test("refuses to change the id of a host", () => {
        expect(codes(checkZooKeeperChange(ensemble(1, 2, 3), [member(1), member(2), member(7, "zk3")]))).toEqual([
            "ZK_ID_CHANGED",
        ]);
    });

    test("one member more or less is safe at any size", () => {
        for (let count = 1; count < 12; count++) {
            expect(couldSplit(count, count + 1, 1)).toBe(false);
            if (count > 1) expect(couldSplit(count, count - 1, 0)).toBe(false);
        }
    });
});

describe("masters", () => {
    const masters = (names: string, quorum: number): MasterService => ({
        kind: "mesosMaster",
        port: 5050,
        workDir: "/w",
        quorum,
        members: Array.from(names, (name) => ({ name, address: name, zone: "a" })),
    });

    test.each([
        ["no change", "abc", 2, "abc", 2, []],
        ["the first masters", "", 1, "abc", 2, []],
        ["3 learn the quorum of 5", "abc", 2, "abc", 3, []],
        ["then two more come", "abc", 3, "abcde", 3, []],
        ["two of 5 go, the quorum stays", "abcde", 3, "abc", 3, []],
        ["then the quorum falls", "abc", 3, "abc", 2, []],
        ["one is replaced", "abc", 2, "abd", 2, []],
        ["1 → 3", "a", 1, "abc", 2, ["MASTER_LOG_LOST"]],
        ["another single master", "a", 1, "b", 1, ["MASTER_LOG_LOST"]],
        ["two of three replaced", "abc", 2, "ade", 2, ["MASTER_LOG_LOST"]],
        ["3 → 5 in one step", "abc", 2, "abcde", 3, ["MASTER_QUORUM_STEP"]],
        ["5 → 3 in one step", "abcde", 3, "abc", 2, ["MASTER_QUORUM_STEP"]],
        ["the quorum by two", "abcde", 3, "abcde", 5, ["MASTER_QUORUM_STEP"]],
        ["two of five replaced", "abcde", 3, "abcfg", 3, ["MASTER_REPLACE_MANY"]],
    ])("%s", (_what, before, oldQuorum, after, quorum, expected) => {
        expect(codes(checkMasterChange(masters(before, oldQuorum), masters(after, quorum)))).toEqual(expected);
    });

    test("the steps to fewer masters keep a quorum", () => {
        expect(checkMasterChange(masters("abcdefg", 4), masters("abcd", 2))[0]?.fix).toContain(
            "5 masters with masters.quorum: 4; then masters.quorum: 3; 4 masters with masters.quorum: 3",
        );
    });

    test.each([
        ["abc", 2, "a"],
        ["a", 1, "b"],
    ])("says how many of %s remain", (before, quorum, after) => {
        expect(checkMasterChange(masters(before, quorum), masters(after, 1))[0]?.message).toMatch(
            /^only \d of the present/,
        );
    });

    test("refuses 1 → 3, unless the loss of the registry is confirmed", () => {
        expect(checkMasterChange(masters("a", 1), masters("abc", 2))).toEqual([
            {
                code: "MASTER_LOG_LOST",
                path: "masters.members",
                message:
                    "the registry of a single master cannot be extended to others and must be deleted; the list of agents, quotas, weights and maintenance would be lost",
                value: '{"members":["a","b","c"],"quorum":2}',
                allowed: "a change that keeps a quorum of the present masters",
            },
        ]);
        expect(confirm(checkMasterChange(masters("a", 1), masters("abc", 2)))).toEqual([]);
    });

    test.each([
        [
            "abc",
            2,
            "abcde",
            3,
            "one `pulumi-mesos up` for each step: masters.quorum: 3 with the present masters; then 5 masters",
        ],
        [
            "abcde",
            3,
            "abc",
            2,
            "one `pulumi-mesos up` for each step: 3 masters with masters.quorum: 3; then masters.quorum: 2",
        ],
        [
            "abc",
            2,
            "abcdefg",
            4,
            "one `pulumi-mesos up` for each step: masters.quorum: 3 with the present masters; then 5 masters; masters.quorum: 4 with the present masters; then 7 masters",
        ],
    ])("the steps from %s (quorum %i) to %s (%i)", (before, oldQuorum, after, quorum, fix) => {
        expect(checkMasterChange(masters(before, oldQuorum), masters(after, quorum))[0]?.fix).toBe(fix);
    });
});
