import { makeAuthority } from "../../../clients/x509/issue";
import { sha256Of } from "../../../programs/service/files";
import { classifySecrets, EmptyQuorumGate } from "../../../provider/gate/emptyQuorum";
import type { HostConfigInputs } from "../../../provider/host/config";
import type { Observation } from "../../../provider/host/inspect";
import type { PreparedHost } from "../../../provider/rollout/strategy";
import { agentService, hostConfig, masterService, observation } from "../../fakes/host";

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

test("another key with its certificate is another secret, although their texts have parts in common", async () => {
    const issue = async (): Promise<string> => {
        const { key, certificate } = await makeAuthority({ organisation: "lab", name: "lab", days: 1 }, 0);
        // As in one key of 32.
        return key.replace(/(BAQQg)./, "$1+") + certificate;
    };
    const [own, foreign] = [await issue(), await issue()];
    const config = { ...planned, files: { ...planned.files, "/etc/credentials": file(own) } };
    expect(classifySecrets(config, withText(foreign, {}, config))).toBe("different");
    expect(classifySecrets(config, withText(`${own}\n`, {}, config))).toBe("same");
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

test.each([
    ["0640", known, "different"],
    ["0644", known, "none"],
    ["0600", known.slice(0, 23), "none"],
    ["0600", "x".repeat(32), "none"],
])("only long mixed words in private files are secrets: %s, %s", (mode, secret, verdict) => {
    const config = { ...planned, files: { ...planned.files, "/etc/credentials": file(credentials(secret), mode) } };
    expect(classifySecrets(config, withText(credentials(other), {}, config))).toBe(verdict);
});

test("one known secret is enough, and one running unit; a file that the host lacks says nothing", () => {
    const config = hostConfig("m1", masterService, {
        files: { ...planned.files, "/etc/credentials": file(credentials(known, other)) },
        units: { ...planned.units, "new.service": { enabled: true, active: true, restartOn: [] } },
    });
    expect(classifySecrets(config, withText(credentials(other)))).toBe("same");
    const seen = withText("none");
    expect(classifySecrets(config, seen)).toBe("different");
    expect(classifySecrets(config, { ...seen, files: { ...seen.files, "/etc/credentials": null } })).toBe("none");
});

describe("a quorum that runs with other secrets than those of a new stack", () => {
    function check(secrets: readonly string[], more: Partial<HostConfigInputs> = {}, isKnown = false): Promise<void> {
        const config = { ...planned, ...more };
        const batch = secrets.map((secret, index) => {
            const before = isKnown && index === 1 ? config : undefined;
            return { config, before, seen: withText(credentials(secret)) } as PreparedHost;
        });
        return new EmptyQuorumGate({} as never).check(batch, {} as never);
    }

    test("is not changed, because its state was lost", async () => {
        await expect(check([other, other, other])).rejects.toThrow(/was Pulumi's state lost\?.*\n {2}fix: .*adopt/);
    });

    test("changes if one member has the stack's secrets, as after `adopt --as-on`", async () => {
        await expect(check([other, known, other])).resolves.toBeUndefined();
    });

    test("changes with the consent that the refusal names", async () => {
        await expect(check([other])).rejects.toThrow(/^m1: preflight: .*test:secrets:cluster/s);
        const env = jest.replaceProperty(process, "env", { PULUMI_MESOS_CONFIRM: "test:secrets:cluster" });
        await check([other]).finally(() => env.restore());
    });

    test("is a rotation if the stack knows one member; agents are not judged", async () => {
        await expect(check([other, other], {}, true)).resolves.toBeUndefined();
        await expect(check([other], { service: agentService })).resolves.toBeUndefined();
    });
});
