import { groupCertificates } from "../../../../operations/report/certificates";
import { findDangers } from "../../../../operations/report/dangers";
import type { Change, Preview, Step } from "../../../../stack/preview/steps";

const step = (name: string, change: Change, until: string, messages: string[] = [], type = "Certificate"): Step => {
    const state = { type: `mesos:index:${type}`, urn: name, outputs: { notAfter: until } } as unknown as Step["before"];
    const urn = `urn:pulumi:test::pulumi-mesos::mesos:index:${type}::${name}`;
    return {
        ...{ change, urn, type: `mesos:index:${type}`, name, paths: [], replacing: [], messages, facts: [] },
        ...(change === "create" || state === undefined ? {} : { before: state }),
    };
};

test("changes come first, with the provider's message; equal ones share an entry", () => {
    const messages = ["a new key and certificate: 28 days are left of a lifetime of 90 days"];
    expect(
        groupCertificates([
            step("authority", "same", "2036-11-24T00:00:00.000Z", [], "CertificateAuthority"),
            step("marathon-bm1", "update", "2026-12-25T00:00:00.000Z", messages),
            step("marathon-bm2", "update", "2026-12-25T01:00:00.000Z", messages),
            step("metronome-bm3", "create", ""),
            step("zookeeper-digest", "same", "", [], "GeneratedSecret"),
        ]).map(({ names, text }) => `${names.join(", ")}: ${text}`),
    ).toEqual([
        "marathon-bm1, marathon-bm2: a new key and certificate: 28 days are left of a lifetime of 90 days (the present one is valid until 2026-12-25)",
        "metronome-bm3: to be issued",
        "authority: valid until 2036-11-24",
    ]);
});

test("the deletion of an authority is a danger", () => {
    const dangers = (change: Change) =>
        findDangers({
            preview: {
                ...{
                    stack: "s",
                    site: {},
                    refreshed: undefined,
                    errors: [],
                    warnings: [],
                    facts: [],
                    violations: [],
                    failed: false,
                },
                outputs: { before: undefined, after: undefined },
                steps: [step("authority", change, "2036-11-24T00:00:00.000Z", [], "CertificateAuthority")],
            } satisfies Preview,
            ...{ hosts: [], cloud: [], work: [] },
        });
    expect(dangers("delete")).toEqual([
        { kind: "data", text: "the site's own authority is deleted: everything that trusts it needs another one" },
    ]);
    expect(dangers("update")).toEqual([]);
});
