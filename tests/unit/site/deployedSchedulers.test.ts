/** An edit of how Marathon listens, which no `up` has applied yet. */
import type { JsonObject } from "../../../common/json";
import { withDeployedSchedulers } from "../../../site/deployed/schedulers";
import type { SitePlan } from "../../../site/plan/types";

function planWith(port: number, tls?: { ca: string }): SitePlan {
    const service = { kind: "marathon", frameworkName: "marathon", port, tls };
    const members = [{ host: "m1", connection: { address: "10.0.0.1" }, rollout: { tier: "marathon" }, service }];
    const urls = [`${tls ? "https" : "http"}://10.0.0.1:${port}`];
    return { schedulers: [{ kind: "marathon", members, urls, ca: tls?.ca }] } as unknown as SitePlan;
}

const deploy = ({ schedulers }: SitePlan) =>
    schedulers.flatMap(({ members }) =>
        members.map((spec) => ({
            urn: "",
            type: "mesos:index:HostConfig",
            inputs: JSON.parse(JSON.stringify(spec)) as JsonObject,
        })),
    );

const [plain, secure] = [planWith(8080), planWith(8443, { ca: "PEM" })];

test.each([
    ["adds TLS", plain, secure],
    ["removes TLS", secure, plain],
])("one that %s does not change where Marathon is asked", (_, deployed, edited) => {
    expect(withDeployedSchedulers(edited, deploy(deployed))).toEqual(deployed);
});

test("without a state, the stack file counts", () => {
    expect(withDeployedSchedulers(secure, [])).toEqual(secure);
});
