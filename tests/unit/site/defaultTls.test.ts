/** TLS without a setting: on a new site, and on one that is deployed with less. */
import type { RecordedResource } from "../../../clients/pulumiState";
import type { JsonObject } from "../../../common/json";
import { formatIssues, planSite } from "../../../site";
import { listPlainSecrets } from "../../../site/plainText";
import { listServices } from "../../../site/plan/services";
import { parseSite } from "../../../site/validate";
import { readChoices } from "../../support/keepingLines";
import { changed, faultsOf, planOf, type Tree } from "./sites";

const whole = (changes: Tree = {}): Tree =>
    changed(
        changes,
        changed({
            frameworks: {
                marathon: { roles: ["services"] },
                metronome: { roles: ["jobs"] },
                workqueue: { roles: ["wq"] },
            },
            marathon: { members: ["bm1"] },
            metronome: { members: ["bm2"] },
            loadBalancer: { hosts: ["bm3"] },
            pages: {},
            workloads: {
                workQueue: {
                    catalog: { hosts: ["bm1"] },
                    members: ["bm1"],
                    sizes: [{ name: "s", memMiB: 1000, diskMiB: 1000 }],
                },
                productions: {
                    mc: { host: "bm1", jobs: 1, eventsPerJob: 1, seed: 1, command: "echo {seed} > {output}" },
                },
            },
        }),
    );

const SECTIONS = ["zookeeper", "masters", "marathon", "metronome", "loadBalancer", "pages"] as const;
const withAll = (tls: unknown): Tree => Object.fromEntries(SECTIONS.map((section) => [`${section} tls`, tls]));
const docker = { "pools work containerizers": ["docker", "mesos"] };

function readTls(declared: Tree): Tree {
    const site = parseSite(declared);
    return Object.fromEntries(SECTIONS.map((section) => [section, site?.[section]?.tls]));
}

describe("a new site", () => {
    test.each([undefined, true, {}])("has TLS everywhere with tls: %j", (tls) => {
        expect(readTls(whole(withAll(tls)))).toMatchObject({
            zookeeper: { mode: "required" },
            masters: { mode: "required" },
            marathon: { issuer: "site" },
            metronome: { issuer: "site" },
            loadBalancer: { port: 443 },
            pages: { mode: "required" },
        });
    });

    test("has no authority with `tls: false` everywhere, and each such line is named as a leak", () => {
        const declared = whole(withAll(false));
        expect(planOf(declared).certificates).toBeUndefined();
        const listSettings = (tree: Tree) => {
            const site = parseSite(tree);
            return site && listPlainSecrets(site).flatMap(({ setting }) => setting ?? []);
        };
        expect(listSettings(declared)).toEqual([
            "masters.tls",
            "marathon.tls",
            "metronome.tls",
            "zookeeper.tls",
            "pages.tls",
        ]);
        expect(listSettings(whole())).toEqual([]);
    });

    test.each([undefined, { names: ["mesos.example.org"] }])(
        "only offers it to Docker's executors with tls: %j",
        (tls) => {
            expect(planOf(whole({ ...docker, "masters tls": tls })).masters.tls?.mode).toBe("offered");
        },
    );

    test("leaves existing servers alone", () => {
        const declared = changed({
            zookeeper: { existing: { servers: ["10.1.0.1:2181"] } },
            masters: { existing: { addresses: { m1: "10.1.0.1" } } },
            marathon: { existing: { urls: ["http://10.1.0.1:8080"] } },
        });
        expect(planOf(declared).certificates).toBeUndefined();
    });

    test("lets the plugin add the IP address of a host with a DNS name", () => {
        const { certificates } = planOf(changed({ "hosts bm[1-3] address": "m[1-3].example.org" }));
        const named = certificates?.servers.filter(({ namedHost }) => namedHost !== undefined);
        expect(named?.map(({ name, namedHost }) => `${name} ${namedHost?.connection.address}`)).toEqual(
            ["mesos", "zookeeper"].flatMap((kind) => [1, 2, 3].map((n) => `${kind}-bm${n} m${n}.example.org`)),
        );
    });

    test.each<[Tree, string]>([
        [{ "masters tls": "on" }, "TYPE masters.tls"],
        [{ "masters tls": { mode: "requierd" } }, "NOT_ALLOWED masters.tls.mode"],
        [{ "zookeeper tls": { mod: "offered" } }, "KEY_UNKNOWN zookeeper.tls.mod"],
        [{ "marathon tls": { keySecret: "key" } }, "MISSING marathon.tls.certificate"],
        [{ "pages tls": false, "pages domain": "site.example.org" }, "PAGES_DOMAIN pages.tls"],
        [{ "loadBalancer tls": false, "pages domain": "site.example.org" }, "TLS_NEEDED loadBalancer.tls"],
        [{ "distribution version": "1.9.0" }, "TLS_VERSION distribution.version"],
    ])("is refused with %j", (changes, fault) => {
        expect(faultsOf(whole(changes)).map(({ code, path }) => `${code} ${path}`)).toEqual([fault]);
    });
});

describe("a deployed site", () => {
    const record = (changes: Tree): RecordedResource[] =>
        listServices(planOf(whole(changes))).map((spec) => ({
            urn: "",
            type: "mesos:index:HostConfig",
            inputs: spec as unknown as JsonObject,
        }));

    function upgrade(resources: readonly RecordedResource[], changes: Tree = {}) {
        const result = planSite(whole(changes), () => resources);
        const choices = "issues" in result ? readChoices(formatIssues(result.issues)) : [];
        const warnings = "issues" in result ? [] : result.plan.warnings;
        return {
            refused: Object.fromEntries(choices.map(({ path, keep, safe }) => [path.join("."), [keep, safe]])),
            applied: warnings.filter(({ code }) => code === "DEFAULT_APPLIED").map(({ path }) => path),
        };
    }

    test("in plain text gets both lines for each server that has clients, and none once they are written", () => {
        const plain = record(withAll(false));
        expect(upgrade(plain).refused).toEqual({
            "zookeeper.tls": [false, { mode: "accepted" }],
            "masters.tls": [false, { mode: "offered" }],
            "marathon.tls": [false, true],
            "metronome.tls": [false, true],
            "pages.tls": [false, { mode: "required" }],
        });
        expect(upgrade(plain, withAll(false))).toEqual({ refused: {}, applied: [] });
    });

    test("with the defaults is asked nothing", () => {
        expect(upgrade(record({}))).toEqual({ refused: {}, applied: [] });
        expect(upgrade(record(docker), docker)).toEqual({ refused: {}, applied: [] });
    });

    test.each<[Tree, Tree, Tree]>([
        [{ "masters tls": { mode: "offered" } }, {}, { "masters.tls": [{ mode: "offered" }, { mode: "required" }] }],
        [
            { "masters tls": { mode: "offered" } },
            { "masters tls": { names: [] } },
            { "masters.tls.mode": ["offered", "required"] },
        ],
        [{ "pages tls": { mode: "offered" } }, {}, { "pages.tls": [{ mode: "offered" }, { mode: "required" }] }],
        [
            { "zookeeper tls": { mode: "accepted" } },
            {},
            { "zookeeper.tls": [{ mode: "accepted" }, { mode: "offered" }] },
        ],
        [{ ...docker, "masters tls": false }, docker, { "masters.tls": [false, { mode: "offered" }] }],
    ])("with %j is refused %j", (deployed, declared, refused) => {
        expect(upgrade(record(deployed), declared).refused).toEqual(refused);
    });

    test.each<[string, unknown, Tree]>([
        ["loadBalancer", false, {}],
        ["zookeeper", { mode: "offered" }, {}],
        ["zookeeper", false, { "zookeeper members": { bm1: 1 } }],
        ["masters", false, { ...docker, "workloads productions": {} }],
    ])("gets TLS for %s from %j at once, since that harms nobody", (section, tls, both) => {
        const deployed = record({ ...both, [`${section} tls`]: tls });
        expect(upgrade(deployed, both)).toEqual({ refused: {}, applied: [`${section}.tls`] });
    });

    test("does not take port 443 from an app", () => {
        const labels = { HAPROXY_GROUP: "external", HAPROXY_0_PORT: "443" };
        const definition = { id: "/mail", portDefinitions: [{ port: 0 }], labels };
        const app = { urn: "", type: "mesos:index:MarathonApp", inputs: { definition } };
        expect(upgrade([...record({ "loadBalancer tls": false }), app]).refused).toEqual({
            "loadBalancer.tls": [false, { port: 8443 }],
        });
    });
});
