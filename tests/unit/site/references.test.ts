import { checkRanges } from "../../../site/checks/references";
import { Report } from "../../../site/checks/report";
import { type JsonSchema, listVariants, siteJsonSchema } from "../../../site/jsonSchema";
import { changed, faultsOf } from "./sites";

test.each<[string, Readonly<Record<string, unknown>>, string]>([
    ["Prometheus hosts", { monitoring: { hosts: ["bm1", "bm[3-2]"] } }, "monitoring.hosts[1]"],
    [
        "hosts under maintenance",
        { maintenance: { power: { hosts: ["bm[6-4]"], start: "2027-01-31T22:00:00Z" } } },
        "maintenance.power.hosts[0]",
    ],
    [
        "hosts with a reservation",
        { reservations: { ci: { hosts: ["bm[4-"], role: "ci", resources: { cpus: 1 } } } },
        "reservations.ci.hosts[0]",
    ],
])("refuses an unreadable range of %s", (_what, changes, path) => {
    expect(faultsOf(changed(changes)).map((issue) => `${issue.code} ${issue.path}`)).toEqual([`RANGE_SYNTAX ${path}`]);
});

/** The paths of the lists whose descriptions allow ranges of hosts. */
function findHostLists(schema: JsonSchema, path: readonly string[] = []): (readonly string[])[] {
    return listVariants(schema).flatMap(({ type, description = "", properties, additionalProperties, items }) => {
        if (type === "array" && /names?,? or range/i.test(description)) return [path];
        return Object.entries({ ...properties, x: additionalProperties ?? items }).flatMap(([key, field]) =>
            typeof field === "object" && !Array.isArray(field) ? findHostLists(field, [...path, key]) : [],
        );
    });
}

test("a mistyped range is found in every list of hosts in the schema, and in no list that only has such a name", () => {
    const findErrors = (path: readonly string[]): string[] => {
        const report = new Report();
        checkRanges(
            path.reduceRight<object>((value, key) => ({ [key]: value }), ["bm[1-3"]),
            [],
            report,
        );
        return report.errors.map((error) => error.path);
    };
    const lists = findHostLists(siteJsonSchema());
    expect(lists.length).toBeGreaterThan(12);
    expect(lists.flatMap(findErrors)).toEqual(lists.map((path) => `${path.join(".")}[0]`));
    expect(findErrors(["pools", "x", "attributes", "hosts"])).toEqual([]);
});
