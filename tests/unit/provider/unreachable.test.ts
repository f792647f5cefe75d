import { HostUnreachableError } from "../../../common/errors";
import { UnreachableHosts } from "../../../provider/rollout/unreachable";
import { agentService, hostConfig } from "../../fakes/host";

const error = new HostUnreachableError("w1", "ssh", "timed out");
const agent = (host: string, more: object = {}) => hostConfig(host, agentService, more);

test("hosts that are offline or await their setup do not count towards maxUnreachable", () => {
    const hosts = new UnreachableHosts();
    const configs = [agent("w1"), agent("w2", { offline: true }), agent("w3", { awaitsSetup: true })];
    for (const config of configs) hosts.tolerate(config, error);
    expect(() => hosts.tolerate(agent("w4"), error)).toThrow("2 of its hosts do not answer (w1, w4)");
    expect(configs.map((config) => hosts.findReason(config))).toEqual([
        "timed out",
        "it is declared offline",
        undefined,
    ]);
});
