/** The plugin checks inputs against its schema: those of the project's own program must fit. */
import { checkInputs } from "../../provider/schema/inputs";
import { loadPackageSchema } from "../../provider/schema/packageSchema";
import type { Properties } from "../../provider/wire";
import { register, siteOf } from "./register";

test.each(["lab/Pulumi.lab.yaml", "tests/sites/Pulumi.hybrid.yaml", "tests/sites/Pulumi.workloads.yaml"])(
    "the resources of %s fit the schema",
    async (file) => {
        const { resources, types } = await loadPackageSchema();
        const ours = (await register(siteOf(file))).filter(({ type }) => type.startsWith("mesos:"));
        expect(ours.length).toBeGreaterThan(0);
        for (const { type, name, inputs } of ours) {
            const resource = resources[type];
            if (resource === undefined) throw new Error(`the schema has no ${type}`);
            const { failures } = checkInputs(resource, types, inputs as Properties);
            expect({ type, name, failures }).toEqual({ type, name, failures: [] });
        }
    },
    60_000,
);
