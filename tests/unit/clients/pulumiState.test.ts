import { parseExport } from "../../../clients/pulumiState";
import { UNKNOWN } from "../../../common/json";
import { listRecordedSites } from "../../../stack/recordedSite";

const secret = (value: string) => ({
    "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
    plaintext: JSON.stringify(value),
});
const parseOutputs = (outputs: object) =>
    parseExport(JSON.stringify({ deployment: { resources: [{ urn: "shop", type: "pulumi-mesos:Site", outputs }] } }));

describe("after a run that could not create a resource", () => {
    test("an unknown output is not taken for a value", () => {
        expect(parseOutputs({ assignedAddress: UNKNOWN, name: "vm1" })[0]?.outputs).toEqual({ name: "vm1" });
    });

    test("a site with an unknown declaration counts as not recorded", () => {
        expect(listRecordedSites(parseOutputs({ siteRecord: { declaration: secret(UNKNOWN) } }))).toEqual([]);
    });

    test("a site with unknown secrets has none", () => {
        const declaration = secret('{"cluster": "shop"}');
        const siteRecord = { declaration, secrets: { operator: secret(UNKNOWN) }, authorities: UNKNOWN };
        const [site] = listRecordedSites(parseOutputs({ siteRecord }));
        expect([site?.cluster, site?.secrets]).toEqual(["shop", {}]);
    });
});
