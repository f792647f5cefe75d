/** examples/components under plain mocks, as in the manual's unit test. */
import { createRequire } from "node:module";
import { join } from "node:path";
import { compileFunction } from "node:vm";
import * as pulumi from "@pulumi/pulumi";
import { buildSync } from "esbuild";
import * as mesos from "../../api";

test("the example reaches its new machines with the host keys of their first boot", async () => {
    const connections = new Map<string, unknown>();
    const hostKeys = ["ssh-ed25519 FIRST"];
    await pulumi.runtime.setMocks({
        newResource({ type, name, inputs }) {
            const given = inputs as Record<string, unknown>;
            if (type === "mesos:index:HostConfig") connections.set(name, JSON.stringify(given));
            return { id: `${name}_id`, state: { ...given, hostKeys } };
        },
        call: ({ inputs }) => inputs as Record<string, unknown>,
    });
    const entryPoints = [join(__dirname, "../../examples/components/index.ts")];
    const [bundle] = buildSync({
        entryPoints,
        bundle: true,
        write: false,
        platform: "node",
        packages: "external",
    }).outputFiles;
    const load = (name: string): unknown => (name === "pulumi-mesos" ? mesos : createRequire(__filename)(name));
    compileFunction(bundle?.text ?? "", ["require", "module"]).call(undefined, load, {});
    await pulumi.runtime.disconnect();
    expect([...connections.keys()]).toEqual(expect.arrayContaining(["shop:agent-w0", "shop:agent-w1"]));
    for (const inputs of connections.values()) expect(inputs).toContain(hostKeys[0]);
}, 60_000);
