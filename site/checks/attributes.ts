/** Attributes of agents: their names, and whether Mesos reads the values as they are meant. */
import { formatAttribute, parseAttribute } from "../../definitions/mesos/attributes";
import { formatPath } from "../fieldPath";
import type { PoolConfig, SiteConfig } from "../schema";
import type { Report } from "./report";

function checkValue(path: string, value: string, { flavour }: SiteConfig["distribution"], report: Report): void {
    const parsed = parseAttribute(value);
    if (parsed.type === "invalid") {
        const plain = value.replace(/[{}[\]()\s]/g, "");
        report.addError("ATTRIBUTE_VALUE", path, `agents with this value do not start: ${parsed.reason}`, {
            value,
            allowed: "a number, text without brackets, or ranges such as [1-5,8-9]",
            fix: plain === "" ? undefined : `"${plain}"`,
        });
        return;
    }
    if (parsed.type === "unsupportedNumber" && flavour === "apache") {
        report.addError(
            "ATTRIBUTE_VALUE",
            path,
            "agents with this value do not start: Mesos accepts only finite numbers of 0 or more",
            { value, fix: `text that is not a number, such as "n${value.replace(/[\s+-]/g, "")}"` },
        );
        return;
    }
    const seen = formatAttribute(parsed);
    if (seen !== value)
        report.addWarning("ATTRIBUTE_READ", path, `Mesos reads this value as ${seen}`, {
            value,
            fix:
                parsed.type === "scalar"
                    ? `use ${seen} in constraints; to keep the spelling, add a letter, such as "n${value.trim()}"`
                    : `write "${seen}", here and in constraints`,
        });
}

export function checkAttributes(
    path: string,
    attributes: PoolConfig["attributes"],
    distribution: SiteConfig["distribution"],
    report: Report,
): void {
    for (const [name, given] of Object.entries(attributes)) {
        const value = String(given);
        const attributePath = `${path}${formatPath(["x", name]).slice(1)}`;
        if (!/^[A-Za-z][A-Za-z0-9_./-]*$/.test(name))
            report.addError("ATTRIBUTE_NAME", attributePath, "is not a valid attribute name", {
                value: name,
                allowed: "a letter, then letters, digits, _ . / -; Mesos uses ; and : as separators",
            });
        if (/^[A-Za-z0-9_./,+{}[\]=@ -]+$/.test(value)) checkValue(attributePath, value, distribution, report);
        else
            report.addError("ATTRIBUTE_VALUE", attributePath, "is not a valid attribute value", {
                value,
                allowed: "letters, digits and _ . / , + = @ - and spaces; Mesos uses ; and : as separators",
            });
    }
}
