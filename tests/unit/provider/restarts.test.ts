import type { Ssh } from "../../../clients/ssh/ssh";
import { type HostConfigInputs, planRestarts, withInstalledVersions } from "../../../provider/host/config";
import { watchRestarts } from "../../../provider/rollout/restarts";
import { agentService, hostConfig } from "../../fakes/host";

const withPackages = (...names: string[]) =>
    hostConfig("a1", agentService, { packages: names.map((name) => ({ name })) });
const config = withPackages("thing", "nftables");

test.each<[string, HostConfigInputs, string[]]>([
    ["nothing changes", config, []],
    ["a package is removed", withPackages("thing"), ["without package nftables"]],
    ["packages swap places", withPackages("nftables", "thing"), ["its packages are in another order"]],
    [
        "a unit no longer reads a file",
        { ...config, units: { "thing.service": { enabled: true, active: true, restartOn: [] } } },
        ["without /etc/thing.conf"],
    ],
])("the preview agrees with the host when %s", (_, after, reasons) => {
    expect(planRestarts(config, after).flatMap(({ because }) => because)).toEqual(reasons);
});

test("a pin restarts a service only if it brings another version", () => {
    const pinned = (version?: string) => hostConfig("a1", agentService, { packages: [{ name: "thing", version }] });
    const before = withInstalledVersions(pinned(), { packages: { thing: "1.0" } });
    expect([planRestarts(before, pinned("1.0")), planRestarts(pinned("1.0"), pinned())]).toEqual([[], []]);
    expect(planRestarts(before, pinned("2.0"))).toEqual([{ unit: "thing.service", because: ["package thing 2.0"] }]);
});

describe("a service that is not healthy yet", () => {
    async function watch(counts: readonly number[]): Promise<void> {
        let now = 0;
        const answers = counts.values();
        const ssh = { runCommand: () => Promise.resolve(`NRestarts=${answers.next().value ?? 0}\n`) } as unknown as Ssh;
        const check = watchRestarts(ssh, config, { now: () => now, sleep: () => Promise.resolve() });
        for (; now <= counts.length * 5000; now += 500) await check();
    }

    test("may restart a few times, whatever happened before", () =>
        expect(watch([40, 41, 44, 44])).resolves.toBeUndefined());

    test("fails when it keeps ending", () =>
        expect(watch([2, 4, 7])).rejects.toThrow(
            "a1: health: thing.service exits after each start, and was restarted 5 times",
        ));
});
