/** Warnings about values that the engine reads in another way than they were probably meant. */
import { type Issue, makeIssue } from "../../common/issue";
import { schemasAt } from "../checks/shape";
import { formatPath } from "../fieldPath";
import type { Respelling } from "./engineReader";
import { restoreTime } from "./engineScalars";

/** @param respelling with a path below the site */
export function checkRespelling({ path, written, value, isName }: Respelling): Issue[] {
    const warn = (meaning: string, fix: string): Issue[] => [
        makeIssue("YAML_VALUE", formatPath(path), `Pulumi reads ${written} as ${meaning}`, { fix }),
    ];
    const schemas = schemasAt(path);
    if (schemas.some(({ format }) => format === "date-time"))
        return /t/i.test(written) ? [] : warn(restoreTime(String(value)), "write the time with its zone");
    if (isName || schemas.flatMap(({ type }) => type).includes("string"))
        return warn(String(value), `put it in quotation marks: "${written}"`);
    const decimal = Number(written.replaceAll("_", ""));
    if (/^[+-]?0[\d_]+$/.test(written) && decimal !== value)
        return warn(
            `${String(value)}: a leading zero makes it octal`,
            `write ${decimal}, or ${String(value)} if that is meant`,
        );
    return [];
}

/** A check sees an unquoted date as the engine passes it on, which is not what the file says. @param respellings of the whole file */
export function explainTime(issue: Issue, respellings: readonly Respelling[]): Issue {
    const time = respellings.find(
        ({ path, value }) =>
            typeof value === "string" &&
            JSON.stringify(value) === issue.value &&
            formatPath(path.slice(2)) === issue.path,
    );
    if (time === undefined || schemasAt(time.path.slice(2)).some(({ format }) => format === "date-time")) return issue;
    return {
        ...issue,
        message: `${issue.message}; Pulumi reads it as the time ${String(time.value)}`,
        value: time.written,
        fix: `put it in quotation marks: "${time.written}"`,
    };
}
