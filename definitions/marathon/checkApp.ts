/** Checks apps: reports every error at once, and returns the normal form. */
import { readFields } from "../fields";
import { type Finding, Findings } from "../finding";
import { appDialect, appFields } from "./appFields";
import { checkAppRules } from "./appRules";
import { type App, normalizeFields } from "./normalizeApp";
import type { MarathonFacts } from "./server";
import { parseApp } from "./parsed";
import { isUnknownAt } from "../parse";

/** An app or a pod that was checked. */
export interface CheckedApp {
    readonly findings: readonly Finding[];
    /** The normal form; valid only when nothing is refused. */
    readonly normal: App;
}

/** The codes of findings, and the values that they depend on besides the one at their path. */
const ALSO_READ: readonly (readonly [RegExp, string])[] = [
    [/^APP_COMMAND$/, "/args"],
    [/^APP_COMMAND$/, "/container"],
    [/^APP_SECRET_UNDEFINED$/, "/secrets"],
    [/^APP_(MAPPINGS|PORTS)_DROPPED$/, "/networks(0)"],
    [/^POD_(NETWORK_MISSING|ENDPOINT_NETWORK|CONTAINER_PORT|HOST_PORT)$/, "/networks(0)"],
];

/**
 * Joins the findings of the field table with those of the rules. Leaves out what rules say about a field that the table has
 * refused, or whose value is not known before `up`.
 */
export function joinFindings(definition: unknown, shape: Findings, rules: Findings): Finding[] {
    const refused = new Set(shape.all.filter(({ severity }) => severity === "refused").map(({ path }) => path));
    const isWithin = (at: string): boolean => [...refused].some((path) => path === at || path.startsWith(`${at}/`));
    const isConsequence = ({ code, path }: Finding): boolean => {
        if (code === "APP_COMMAND") return ["/cmd", "/args", "/container"].some(isWithin);
        if (code === "APP_VOLUME_KIND") return isWithin(path);
        return path !== "/" && refused.has(path);
    };
    const isKnown = ({ code, path }: Finding): boolean =>
        !isUnknownAt(definition, path) &&
        !ALSO_READ.some(([codes, other]) => codes.test(code) && isUnknownAt(definition, other));
    return [...shape.all, ...rules.all.filter((finding) => isKnown(finding) && !isConsequence(finding))];
}

/**
 * Checks an app like the server, and also refuses or reports what the server would silently drop or could never run.
 * @param app as declared, with every template filled in
 * @param base group that a relative id is in
 */
export function inspectApp(app: unknown, server: MarathonFacts, base = "/"): CheckedApp {
    const shape = new Findings();
    const read = readFields(appFields, app, appDialect, shape);
    const normal = normalizeFields(read, server, base);
    const rules = new Findings();
    checkAppRules({ read: parseApp(read), app: { ...parseApp(normal), id: normal.id }, server }, rules);
    return { findings: joinFindings(app, shape, rules), normal };
}

export function checkApp(app: unknown, server: MarathonFacts, base = "/"): readonly Finding[] {
    return inspectApp(app, server, base).findings;
}
