/** A consent lifts one refusal. Their texts are in people's stack files and pipelines, so they must not change. */
import { consentEffects } from "../../../common/consent";
import { updateRunContext } from "../../../common/runContext";
import { allowsRemoval, hasConsent, isEmptyApp, setVerdict } from "../../../provider/gate/consent";
import { requireKnown } from "../../../provider/gate/unknown";
import { applyConsents } from "../../../provider/gate/waivers";
import { hostConfig, masterService } from "../../fakes/host";

const config = hostConfig("m1", masterService);
const issueOf = (code: string, fix?: string) => ({ code, path: "a.setting", message: "refused", fix });

beforeEach(() => jest.replaceProperty(process, "env", { ...process.env, PULUMI_MESOS_RUN: "" }));
afterEach(() => {
    jest.restoreAllMocks();
    setVerdict(undefined);
});

test.each([
    ["ADDRESS_MOVES", "move:a.setting"],
    ["AUTHENTICATION_STEP", "tasks:a.setting"],
    ["DATA_LEFT_BEHIND", "data:a.setting"],
    ["MASTER_LOG_LOST", "data:mesosMaster"],
    ["MOVE_OUTAGE", "outage:mesosMaster"],
    ["PRINCIPAL_IN_USE", "tasks:a.setting"],
    ["SCHEDULER_FIXED", "data:a.setting"],
    ["VERSION_MIXED", "together:mesosMaster"],
    ["ZK_OUTAGE", "outage:mesosMaster"],
    ["ZK_SPLIT", "quorum:mesosMaster"],
    ["ZONE_MOVES", "move:m1"],
    ["ZOOKEEPER_USER", "move:a.setting"],
])("%s names the consent %s, which lifts it", (code, consent) => {
    const [bare, withFix] = applyConsents([issueOf(code), issueOf(code, "wait")], config);
    expect(bare?.fix).toMatch(new RegExp(`^\\w[^;]*, set \`confirm: test:${consent}\``));
    expect(withFix).toEqual(issueOf(code, `wait; ${bare?.fix ?? ""}`));
    process.env["PULUMI_MESOS_CONFIRM"] = `test:${consent}`;
    expect(applyConsents([issueOf(code)], config)).toEqual([]);
});

test("no consent lifts other refusals", () => {
    process.env["PULUMI_MESOS_CONFIRM"] = consentEffects.map((effect) => `test:${effect}:mesosMaster`).join();
    expect(applyConsents([issueOf("ZK_EVEN")], config)).toEqual([issueOf("ZK_EVEN")]);
});

test("the cluster's name allows nothing, in the variable or as an old state recorded it", () => {
    process.env["PULUMI_MESOS_CONFIRM"] = "test";
    const recorded = { ...config, confirmed: true };
    expect([hasConsent(recorded, "data", "m1"), allowsRemoval(recorded, "data", "m1")]).toEqual([false, false]);
});

test.each<[string, (consents: string[]) => void]>([
    ["the variable", (consents) => (process.env["PULUMI_MESOS_CONFIRM"] = consents.join())],
    ["the command", (consents) => updateRunContext({ consents })],
    ["the program", (consents) => setVerdict({ emptyApps: [], consents })],
])("a consent from %s allows one effect on one thing in one cluster", (_, give) => {
    give(["test:data:m1"]);
    for (const allows of [hasConsent, allowsRemoval])
        expect([
            allows(config, "data", "m1"),
            allows(config, "data", "m2"),
            allows(config, "volumes", "m1"),
            allows({ ...config, cluster: "other" }, "data", "m1"),
        ]).toEqual([true, false, false, false]);
});

test("an app counts as empty only if the program's check has found that", () => {
    expect(isEmptyApp("/db", "test")).toBe(false);
    setVerdict({ emptyApps: ["/db"] });
    expect([isEmptyApp("/db", "test"), isEmptyApp("/web", "test")]).toEqual([true, false]);
});

test("a question without an answer names the consent that skips it", () => {
    expect(() => requireKnown({ kind: "unknown", reason: "timed out" }, config, "its role")).toThrow(
        /^m1: preflight: could not check its role: timed out\n.*confirm: test:unchecked:m1`/,
    );
});
