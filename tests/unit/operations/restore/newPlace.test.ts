/** A released version's state, fitted to other places. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { parseExport, type RecordedResource } from "../../../../clients/pulumiState";
import { asObject, type Json } from "../../../../common/json";
import { leaveOldPlace, moveToNewPlace } from "../../../../operations/restore/place/newPlace";
import { NO_CLOUD } from "../../../../operations/restore/place/projects";
import { describeBareSite } from "../../../../operations/rescue/programSites";
import { addMembers, type RescueSite } from "../../../../operations/rescue/site";
import { planSite } from "../../../../site";
import { isEstablished } from "../../../../site/deployed/established";
import { readFormerServices } from "../../../../site/deployed/formerServices";
import { MOVED } from "../../../../site/deployed/place";
import { loadStack } from "../../../../site/load";
import { editResources, providerUrn } from "../../../../stack/stateEdit";
import { requirePlan } from "../../../../stack/location";
import { changed, type Tree } from "../../site/sites";

const folder = join(__dirname, "../../../released/a66aec9/lab");
const state = readFileSync(join(folder, "stack-export.json"), "utf8");
const NUMBERS = [1, 2, 3, 4, 5, 6];

function siteWith(moved: readonly number[], stack = "lab", changes: Tree = {}): RescueSite {
    const hosts = NUMBERS.map(
        (n) =>
            [
                `bm${n}`,
                { kind: "bareMetal", zone: `z${n}`, address: `10.${moved.includes(n) ? 99 : 213}.0.1${n}` },
            ] as const,
    );
    const config = changed(
        { hosts: Object.fromEntries(hosts), ...changes },
        structuredClone(loadStack(join(folder, "Pulumi.lab.yaml")).config) as Tree,
    );
    return addMembers(requirePlan({ stack, folder, file: "", recorded: { ...describeBareSite("lab"), config } }));
}

/** Everything with which the plugin could send a password somewhere. */
const listAccess = (resources: readonly RecordedResource[]): string =>
    JSON.stringify(
        resources.map(({ inputs }) => inputs),
        (key, value: Json) =>
            ["files", "units", "preflight", "definition"].includes(key) || asObject(value)["kind"] === "zookeeper"
                ? undefined
                : value,
    );

function expectWhole(resources: readonly RecordedResource[]): void {
    const urns = new Set(resources.map(({ urn }) => urn));
    const named = JSON.stringify(resources.map((one) => ({ ...one, provider: providerUrn(one) }))).match(
        /urn:pulumi:[^"]+/g,
    );
    expect(named?.filter((urn) => !urns.has(urn))).toEqual([]);
}

test("whichever hosts move, only their services are forgotten, and nothing leads to their old addresses", () => {
    const property = fc.property(fc.subarray(NUMBERS), (moved) => {
        const edit = moveToNewPlace(siteWith(moved), NO_CLOUD);
        const text = edit(state);
        const resources = parseExport(text);
        const kept = parseExport(state).filter(({ inputs }) => !moved.some((n) => inputs?.["host"] === `bm${n}`));
        const describe = ({ urn, outputs }: RecordedResource) => [urn, { ...outputs, formerServices: undefined }];
        expect(resources.map(describe)).toEqual(kept.map(describe));
        // `status` looks for these at their old addresses.
        const masters = readFormerServices(resources).filter(({ name }) => name === "master");
        expect(masters.map(({ connection, isAbandoned }) => isAbandoned && connection.address).sort()).toEqual(
            moved.filter((n) => n <= 3).map((n) => `10.213.0.1${n}`),
        );
        for (const old of [MOVED, ...moved.map((n) => `10.213.0.1${n}`)])
            expect(listAccess(resources)).not.toContain(old);
        expectWhole(resources);
        expect([edit(text) === text, text === state]).toEqual([true, moved.length === 0]);
    });
    fc.assert(property, { seed: 1, numRuns: 12, examples: [[[]], [NUMBERS]] });
});

test("between the old place and the new one, up still starts no empty cluster", () => {
    const site = siteWith(NUMBERS);
    for (const edit of [leaveOldPlace, moveToNewPlace])
        for (const { service } of site.plan.zookeeper.members)
            expect(isEstablished(service, () => parseExport(edit(site, NO_CLOUD)(state)))).toBe(true);
});

test("a rehearsal's state has nothing of the original that destroy could delete", () => {
    const record = {
        urn: "urn:pulumi:lab::pulumi-mesos::dns:index:Record::www",
        type: "dns:index:Record",
        custom: true,
    };
    const edit = moveToNewPlace(siteWith(NUMBERS, "drill", { rehearsal: { apps: ["/web"] } }), NO_CLOUD);
    const resources = parseExport(edit(editResources(state, (all) => [...all, record])));
    const types = new Set(resources.filter(({ custom }) => custom).map(({ type }) => type.split(":")[2]));
    expect([...types].sort()).toEqual(["GeneratedSecret", "MarathonApp", "ZooKeeperRoot", "mesos"]);
    expect(listAccess(resources)).not.toMatch(/10\.213\.|invalid/);
    expect(JSON.stringify(resources)).not.toContain("urn:pulumi:lab:");
    expectWhole(resources);
});

test("a deployed site cannot be declared a rehearsal", () => {
    const { recorded } = siteWith([], "lab", { rehearsal: {} });
    expect(planSite(recorded?.config, () => parseExport(state))).toMatchObject({
        issues: [{ code: "REHEARSAL_REAL" }],
    });
});

test.each([{}, { rehearsal: {} }])("the keys of the old hosts are forgotten, not removed (%j)", (more) => {
    const type = "mesos:index:AuthorizedKeys";
    const keys = {
        urn: `urn:pulumi:lab::pulumi-mesos::pulumi-mesos:shared:TeamKeys$${type}::keys`,
        type,
        custom: true,
    };
    const text = editResources(state, (all) => [...all, keys]);
    expect(moveToNewPlace(siteWith([]), NO_CLOUD)(text)).toContain(type);
    expect(moveToNewPlace(siteWith(NUMBERS, "drill", more), NO_CLOUD)(text)).not.toContain(type);
});
