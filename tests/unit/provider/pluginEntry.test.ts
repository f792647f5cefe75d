import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { explainMissingPlugin } from "../../../provider/sdk/pluginEntry";

let folder: string;
beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "plugin-entry-"));
    writeFileSync(join(folder, "Pulumi.yaml"), "name: shop\nruntime: nodejs\n");
});
afterEach(() => rmSync(folder, { recursive: true }));

const explain = () => explainMissingPlugin(folder, "shop", { PULUMI_HOME: folder, PATH: folder });

test("the message has the lines that Pulumi.yaml lacks", () => {
    const [message, lines = ""] = explain()?.split("to it:\n") ?? [];
    expect(message).toContain(join(folder, "Pulumi.yaml"));
    appendFileSync(join(folder, "Pulumi.yaml"), lines);
    expect(explain()).toBeUndefined();
});

test.each(["plugins/resource-mesos-v1.1.0", "pulumi-resource-mesos"])("a plugin in %s needs no entry", (path) => {
    mkdirSync(join(folder, path), { recursive: true });
    expect(explain()).toBeUndefined();
});
