/** What a preview says of a quorum that has no leader at the moment. */
import type { Ssh } from "../../../clients/ssh/ssh";
import { HostUnreachableError } from "../../../common/errors";
import type { Role } from "../../../provider/rollout/order";
import { OrderPreview } from "../../../provider/rollout/orderPreview";
import { RollCall } from "../../../provider/rollout/rollCall";
import type { Strategy } from "../../../provider/rollout/strategy";
import { hostConfig, zookeeperService } from "../../fakes/host";

/** Previews a change of all members, while no host answers over SSH. */
function preview(roles: Record<string, Role>) {
    const ssh: Ssh = {
        fetchHostKeys: () => Promise.resolve([]),
        runCommand: (host) => Promise.reject(new HostUnreachableError(host, "preflight", "no route", "bring it back")),
    };
    const strategy: Strategy = {
        isQuorum: true,
        readRoles: () => Promise.resolve(new Map(Object.entries(roles))),
        planWaves: () => Promise.resolve([]),
        waitUntilHealthy: () => Promise.resolve(),
    };
    const order = new OrderPreview(strategy, ssh, new RollCall());
    const edited = { content: "a=2\n", mode: "0644", owner: "root", group: "root" };
    return Promise.all(
        Object.keys(roles).map((host) => {
            const before = hostConfig(host, zookeeperService);
            return order.findTurn({ ...before, files: { ...before.files, "/etc/thing.conf": edited } }, before);
        }),
    );
}

test("a change is refused while the others elect a successor for a leader that is out of reach", async () => {
    await expect(preview({ m1: "down", m2: "follower", m3: "follower" })).rejects.toThrow(
        /m1: preflight[^]*only when all of its members can be reached/,
    );
});

test("a site that is wholly out of reach is previewed without an order", async () => {
    expect(await preview({ m1: "down", m2: "down", m3: "down" })).toEqual(Array(3).fill({ kind: "leaderUnknown" }));
});
