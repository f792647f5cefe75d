import { sha256Of } from "../../../programs/service/files";
import { classifySecrets, EmptyQuorumGate } from "../../../provider/gate/emptyQuorum";
import type { HostConfigInputs } from "../../../provider/host/config";
import type { Observation } from "../../../provider/host/inspect";
import type { PreparedHost } from "../../../provider/rollout/strategy";
import { hostConfig, masterService, observation } from "../../fakes/host";

const [known, other] = ["vU3xpW1kQz8LmN5tRb7YcD2eFg4HjK6s", "Zq9aXw8sEd7cRf6vTg5bYh4nUj3mIk2o"];
const file = (content: string, mode = "0600") => ({ content, mode, owner: "root", group: "root" });
const unit = "/etc/systemd/system/thing.service";
const credentials = (secret: string, more = "") =>
    `{"credentials":[{"principal":"agent","secret":"${secret}"}${more}]}`;

const planned = hostConfig("m1", masterService, {
    files: { [unit]: file("[Service]\n", "0644"), "/etc/credentials": file(credentials(known)) },
});

/** The host with this text in its credentials file. */
function withText(text: string, changes: Partial<Observation> = {}, config: HostConfigInputs = planned): Observation {
    const seen = observation(config);
    const path = "/etc/credentials";
    const there = { sha256: sha256Of(text), mode: "0600", owner: "root", group: "root" };
    const contents: Observation["contents"] =
        text === config.files[path]?.content ? {} : { [path]: Buffer.from(text).toString("base64") };
    return { ...seen, files: { ...seen.files, [path]: there }, contents, ...changes };
}

test("a site that runs with other secrets than the stack's has lost its state", () => {
    expect(classifySecrets(planned, withText(credentials(other)))).toBe("different");
});

test("the stack's secrets are recognised, whatever else has changed in their file", () => {
    expect(classifySecrets(planned, withText(credentials(known)))).toBe("same");
    expect(classifySecrets(planned, withText(credentials(known, ',{"principal":"new","secret":"x"}')))).toBe("same");
});

test.each<[string, Observation]>([
    ["a blank host", observation(planned, { files: { [unit]: null, "/etc/credentials": null }, units: {} })],
    [
        "a host whose service was set up by hand",
        withText(credentials(other), {
            files: { ...withText(credentials(other)).files, [unit]: { ...file(""), sha256: sha256Of("by hand") } },
        }),
    ],
    [
        "a host whose service does not run",
        withText(credentials(other), {
            units: { "thing.service": { enabled: true, active: false, state: "inactive (dead)", stale: false } },
        }),
    ],
])("%s does not run the site", (_, seen) => {
    expect(classifySecrets(planned, seen)).toBe("none");
});

describe("a quorum that runs with other secrets than those of a new stack", () => {
    function check(secrets: readonly string[], confirmed = false): Promise<void> {
        const config = { ...planned, confirmed };
        const batch = secrets.map((secret) => ({ config, seen: withText(credentials(secret)) }) as PreparedHost);
        return new EmptyQuorumGate({} as never).check(batch, {} as never);
    }

    test("is not changed, because its state was lost", async () => {
        await expect(check([other, other, other])).rejects.toThrow(/was Pulumi's state lost\?.*\n {2}fix: .*adopt/);
    });

    test("changes if one member has the stack's secrets, as after `adopt --as-on`, or if that is confirmed", async () => {
        await expect(check([other, known, other])).resolves.toBeUndefined();
        await expect(check([other, other, other], true)).resolves.toBeUndefined();
    });
});
