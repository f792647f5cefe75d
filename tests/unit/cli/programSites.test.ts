/** What verbs make of the resources of a program with several sites. */
import { factsFromFlags } from "../../../definitions/marathon";
import type { RecordedResource } from "../../../clients/pulumiState";
import { nameOf, typeOf } from "../../../clients/pulumiUrn";
import { describeBareSite } from "../../../operations/rescue/programSites";
import { listSiteRecords, SECRETS_TYPE, selectSiteResources } from "../../../site/deployed/record";
import { findDifferences } from "../../../stack/declaredWork";
import { listFoundation, listMachineTargets } from "../../../stack/program/targets";
import { requirePlan } from "../../../stack/location";

const ENSEMBLE = "pulumi-mesos:zookeeper:ZooKeeperEnsemble";

function record(types: string, name: string, more: Partial<RecordedResource> = {}): RecordedResource {
    const urn = `urn:pulumi:s::p::${types}::${name}`;
    return { urn, type: typeOf(urn), ...more };
}

function recordSite(site: string): RecordedResource[] {
    const network = record("x:y:Network", `net-${site}`);
    const machine = record("x:y:Vm", `vm-${site}`, { dependencies: [network.urn] });
    const service = record(`${ENSEMBLE}$mesos:index:HostConfig`, `${site}:marathon-h`, { dependencies: [machine.urn] });
    return [
        network,
        machine,
        service,
        record(ENSEMBLE, site, { outputs: { siteRecord: { declaration: "{}" } } }),
        record(`${ENSEMBLE}$${SECRETS_TYPE}`, `${site}:secrets`),
        record("mesos:index:MarathonApp", `web-${site}`, { propertyDependencies: { server: [service.urn] } }),
    ];
}

const resources = [...recordSite("a"), ...recordSite("ab")];
const namesOf = (all: readonly RecordedResource[]) => all.map(({ urn }) => nameOf(urn));

test("a restore sees only the services, apps and machines of its own site", () => {
    expect(namesOf(selectSiteResources("a", resources))).toEqual(["a:marathon-h", "a:secrets", "web-a"]);
    expect(selectSiteResources(undefined, resources).filter(({ type }) => type.startsWith("mesos:"))).toEqual([]);
    expect(namesOf(listFoundation({ name: "a", resources }))).toEqual(["vm-a", "net-a"]);
    expect(listMachineTargets({ name: "a", resources }).map(nameOf)).toEqual(["a:**", "a:**", "vm-a", "net-a"]);
});

describe("a site's record", () => {
    const operator = { "principal-operator": "old" };
    const stack = record("pulumi:pulumi:Stack", "s", { outputs: { operator: { secret: "old" }, authorities: "PEM" } });
    const current = (name: string) =>
        record(SECRETS_TYPE, name, { outputs: { siteRecord: { secrets: { token: "new" }, authorities: "" } } });

    test("is made from the outputs of a stack file that version 1.4 has deployed", () => {
        expect(listSiteRecords([stack])).toEqual([{ secrets: operator, authorities: "PEM" }]);
    });

    test("takes the place of an older one, for each site", () => {
        const records = listSiteRecords([stack, ...resources, current("secrets"), current("a:secrets")]);
        expect(records.map(({ name, secrets }) => [name, secrets])).toEqual([
            [undefined, { token: "new" }],
            ["a", { token: "new" }],
            ["ab", {}],
        ]);
    });
});

test("a site that version 1.0 has recorded is named after its component", () => {
    expect(listSiteRecords(resources).map(({ name }) => name)).toEqual(["a", "ab"]);
});

test("the name of a cluster is enough to look for its backups", () => {
    expect(requirePlan({ stack: "s", folder: ".", file: "", recorded: describeBareSite("shop") }).plan.cluster).toBe(
        "shop",
    );
});

test("a secret that the state has encrypted is not a difference", () => {
    const definition = { id: "/a", cmd: "serve", env: { WORD: "word", PLAIN: "new" } };
    const env = {
        WORD: { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270", ciphertext: "v1:x" },
        PLAIN: "old",
    };
    const item = { kind: "app", name: "a", id: "/a", definition, after: [] } as const;
    expect(findDifferences(item, { ...definition, env }, factsFromFlags({}))).toEqual(["env.PLAIN"]);
});
