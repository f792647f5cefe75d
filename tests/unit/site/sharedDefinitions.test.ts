/** Staging and production share their definitions, and differ in values. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Findings } from "../../../definitions/finding";
import { ValueFiller } from "../../../definitions/stackValues";
import { makeIssue } from "../../../common/issue";
import type { JsonObject } from "../../../common/json";
import { loadStack, parseStack } from "../../../site/load";

function fill(definition: JsonObject, defaults = "", own = ""): [JsonObject, string[]] {
    const folder = mkdtempSync(join(tmpdir(), "shared-"));
    writeFileSync(join(folder, "Pulumi.yaml"), `name: shop\nconfig: {${defaults}}\n`);
    writeFileSync(join(folder, "Pulumi.x.yaml"), `config: {${own}}\n`);
    const { values } = loadStack(join(folder, "Pulumi.x.yaml"));
    rmSync(folder, { recursive: true });
    const findings = new Findings();
    const filled = new ValueFiller({ ...values, secretMark: String }, findings).fillDocument(definition, "a");
    return [filled, findings.all.map(({ code }) => code)];
}

test.each([
    ["mail: true", "", true, []],
    ["mail: {type: boolean, default: false}", "", false, []],
    ["pulumi-mesos:mail: {value: true}", "", true, []],
    ["mail: true", "shop:mail: false", false, []],
    ["shop:mail: true", 'mail: "false"', false, []],
    ["pulumi-mesos:mail: true", "pulumi-mesos:mail: false", false, []],
    ["mail: {type: boolean}", "", false, ["FILE_VALUE_MISSING"]],
    ["", "mail: off", false, ["FILE_NOT_A_BOOLEAN"]],
])("the project has {%s}, and the stack {%s}", (defaults, own, enabled, codes) => {
    expect(fill({ enabled: "${boolean:mail}" }, defaults, own)).toEqual([{ enabled }, codes]);
});

test.each<JsonObject>([
    { labels: { "route-${config:stage}": "on" } },
    ...["${secret:shop/db}", "${ config:a }", "${Config:a}", "${config:a", "${boolean:a}"].map((text) => ({
        cmd: `a ${text}`,
    })),
])("%j is refused", (definition) => {
    expect(fill(definition)).toEqual([definition, ["FILE_VALUE_UNFILLED"]]);
});

test("a shell's own expansions get no warning", () => {
    expect(fill({ cmd: "a ${SECRET:?unset} ${CONFIG:-/etc/a} ${number:0:2} ${config}" })[1]).toEqual([]);
});

test("an error about an unquoted date shows it as it is written", () => {
    const stack = parseStack("config: {pulumi-mesos:site: {pools: {a: {attributes: {bought: 2024-01-15}}}}}");
    const issue = makeIssue("ATTRIBUTE_VALUE", "pools.a.attributes.bought", "", {
        value: "2024-01-15 00:00:00 +0000 UTC",
    });
    expect(stack.locate([issue], "f")).toMatchObject([
        { value: "2024-01-15", fix: 'put it in quotation marks: "2024-01-15"' },
    ]);
});
