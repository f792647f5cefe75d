/** What templates leave behind when nothing fills them in, in the names of images and in variables. */
import { asObject, type Json, type JsonObject, objectsIn } from "../common/json";
import type { Findings } from "./finding";

export const FILL_IN = "fill it in: ${config:NAME} and ${secret:NAME} are replaced from the stack's configuration";

const placeholder =
    /\$[A-Z_]\w*|^\$[a-z]\w*$|\$\{[^{}]+\}|\$\(\w+\)|\{\{[^{}]+\}\}|<[A-Z][A-Z\d_ -]*>|^<[\w -]+>$|%(?![\dA-F]{2}%)[A-Z_][A-Z\d_]+%|^%\w+%$|@[A-Z_][A-Z\d_]*@|\b__[A-Z][A-Z_]*__\b|\b(?:CHANGE|REPLACE)_?ME\b/;

/** A program may expand its variables itself, so these are warnings. They do not show the value, which may be a password. */
export function checkVariables(definition: JsonObject, source: string, findings: Findings): void {
    const check = (variables: Json | undefined, path: string): void => {
        for (const [name, value] of Object.entries(asObject(variables)))
            if (typeof value === "string" && placeholder.test(value))
                findings.warn(
                    "FILE_PLACEHOLDER",
                    `${source}${path}/${name}`,
                    "seems to contain a placeholder, which would be passed to the task literally",
                    {
                        fix: `unless that is intended, ${FILL_IN}`,
                    },
                );
    };
    check(definition["env"], "/env");
    check(definition["environment"], "/environment");
    check(asObject(definition["run"])["env"], "/run/env");
    objectsIn(definition["containers"]).forEach(({ environment }, index) =>
        check(environment, `/containers(${index})/environment`),
    );
}

/** The grammar is that of github.com/distribution/reference. */
function isImageReference(text: string): boolean {
    const name = text.replace(/@[A-Za-z][\w+.-]*:[\da-fA-F]{32,}$/, "").replace(/:\w[\w.-]{0,127}$/, "");
    const path = name.replace(/^([a-z\d]([a-z\d.-]*[a-z\d])?|\[[\da-f:]+\])(:\d+)?\//i, "");
    return path.length <= 255 && path.split("/").every((part) => /^[a-z\d]+(([._]|__|-+)[a-z\d]+)*$/.test(part));
}

/**
 * @param kinds "any" if it may also be an appc image, whose name can contain `~`
 * @returns how to correct the name of an image; undefined if it is valid
 */
export function findImageFix(image: string, kinds: "docker" | "any"): string | undefined {
    // The plugin checks the name again when the secret is filled in.
    if (image.includes("@@secret:") || isImageReference(kinds === "any" ? image.replaceAll("~", "-") : image))
        return undefined;
    if (/[$<%{]|@[\w.]+@/.test(image)) return `it contains a placeholder; ${FILL_IN}`;
    if (image.includes("://")) return "remove the scheme, such as https://";
    if (/\s/.test(image)) return "remove the spaces";
    if (isImageReference(image.toLowerCase())) return "write the name in lower case";
    return "a name has lower-case letters, digits and . _ - /; a tag has 1 to 128 letters, digits and . _ -";
}
