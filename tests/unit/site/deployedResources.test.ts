/** The typed reader of Pulumi's resources. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseExport, plainSecret, secretText } from "../../../clients/pulumiState";
import { UNKNOWN } from "../../../common/json";
import { listTree } from "../../../common/listTree";
import * as readers from "../../../site/deployed/resources";
import { serviceInputs } from "../../support/serviceInputs";

const { SERVICES } = readers;
const type = "mesos:index:HostConfig";
const released = join(__dirname, "..", "..", "released");
const ENCRYPTED = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270", ciphertext: "v1:x" };

test.each(listTree(released).filter((name) => name.endsWith("stack-export.json")))("%s opens whole", (name) => {
    const resources = parseExport(readFileSync(join(released, name), "utf8"));
    for (const reader of Object.values(readers)) if ("list" in reader) reader.list(resources);
    const services = resources.filter((resource) => resource.type === type);
    expect(services).not.toEqual([]);
    expect(SERVICES.list(resources).map(({ resource }) => resource)).toEqual(services);
});

test.each([ENCRYPTED, plainSecret("key"), secretText, UNKNOWN])("the hidden value %j is undefined", (hidden) => {
    const inputs = serviceInputs({
        zone: hidden,
        connection: { address: ENCRYPTED },
        files: { a: { content: hidden } },
    });
    const { host, zone, connection, files } = SERVICES.read({ type, inputs }) ?? {};
    expect({ host, zone, connection, files }).toEqual({ host: "h1", files: { a: {} } });
    expect(SERVICES.read({ type, inputs: { ...inputs, service: hidden } })).toBeUndefined();
});

test("a field of the wrong type is an error, not an empty value", () => {
    const resource = { type, urn: `urn:pulumi:s::p::${type}::agent-h1`, inputs: serviceInputs({ packages: "mesos" }) };
    expect(() => SERVICES.read(resource)).toThrow("the resource agent-h1 cannot be read: inputs.packages: ");
});
