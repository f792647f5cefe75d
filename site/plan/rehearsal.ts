/** A site as the copy that `restore --rehearse` builds: it must not act in the original's name. */
import type { RecordedResource } from "../../clients/pulumiState";
import { adviseConsent, confirms } from "../../common/consent";
import { type Issue, makeIssue } from "../../common/issue";
import type { DeclaredJob } from "../checks/definitions/work";
import type { CheckInput, Report } from "../checks/report";
import { localName } from "../deployed/place";
import type { ReadResources } from "../deployed/state";
import { applyClasses } from "../rehearsal/fieldClass";
import { siteClasses } from "../rehearsal/siteClasses";
import type { SiteConfig } from "../schema";

/** The value of the stack's configuration that takes the place of `rehearsal` for a program. */
export const REHEARSAL_KEY = "pulumi-mesos:rehearsal";

/** A secret that nothing uses. It tells the state of a copy from that of a real site. */
export const REHEARSAL_MARK = { name: "rehearsal", length: 24 };

export const isRehearsalState = (resources: readonly Pick<RecordedResource, "type" | "urn">[]): boolean =>
    resources.some((one) => one.type.endsWith("Secret") && localName(one) === REHEARSAL_MARK.name);

/** The copy has the original's name and keys, so it would write to its backups, claim its shared address and repeat its work. */
function checkPromotion(site: SiteConfig): Issue[] {
    if (confirms(site, "move", "rehearsal")) return [];
    const message = "is missing, but this stack is a rehearsal: it would take over the original's backups and work";
    const fix = `put it back, or destroy the copy; if the original is gone for good, ${adviseConsent(site.cluster, "move", "rehearsal")}`;
    return [makeIssue("REHEARSAL_REMOVED", "rehearsal", message, { fix })];
}

/** The declaration must agree with the state. On a real site, `rehearsal` would delete the apps with their volumes. */
export function checkRehearsedState(site: SiteConfig, readResources: ReadResources): Issue[] {
    const resources = readResources();
    const isCopy = isRehearsalState(resources ?? []);
    if (site.rehearsal === undefined) return isCopy ? checkPromotion(site) : [];
    if (isCopy || resources?.every(({ type }) => type !== "mesos:index:HostConfig") === true) return [];
    return [
        makeIssue("REHEARSAL_REAL", "rehearsal", "this stack was not built as a rehearsal, and would lose its apps", {
            fix: "remove it; a rehearsal needs a new stack and restore --rehearse",
        }),
    ];
}

export function checkRehearsal({ site }: CheckInput, report: Report): void {
    if (site.rehearsal !== undefined) report.errors.push(...applyClasses(site, siteClasses()).refusals);
}

/** Fields that a rehearsal drops may still name the original's hosts, or need more room than the spare ones have. */
export function omitDroppedErrors(site: SiteConfig, errors: readonly Issue[]): readonly Issue[] {
    if (site.rehearsal === undefined) return errors;
    const prefixes = applyClasses(site, siteClasses()).droppedPaths.flatMap((path) => [`${path}.`, `${path}[`]);
    return errors.filter(({ path }) => !prefixes.some((prefix) => `${path}.`.startsWith(prefix)));
}

/** The code of the warning that names the dropped fields. */
export const REHEARSAL_DROPPED = "REHEARSAL_DROPPED";

/** For a site without faults. One warning about the dropped fields takes the place of their own. */
export function rehearseSite(site: SiteConfig, warnings: readonly Issue[]): { site: SiteConfig; warnings: Issue[] } {
    const { copy, droppedPaths } = applyClasses(site, siteClasses());
    const kept = warnings.filter(({ path }) => !droppedPaths.includes(path));
    // Each of a thousand hosts may have it.
    const names = new Set(droppedPaths.map((path) => (path.endsWith(".protect") ? "protect" : path)));
    if (names.size > 0)
        kept.push(makeIssue(REHEARSAL_DROPPED, "rehearsal", `the rehearsal leaves out ${[...names].join(", ")}`));
    return { site: copy, warnings: kept };
}

/** Work that a rehearsal does not start need not fit on its spare hosts. */
export function omitIdleMisfits(
    { rehearsal }: SiteConfig,
    issues: readonly Issue[],
    work: readonly DeclaredJob[],
): readonly Issue[] {
    if (rehearsal === undefined) return issues;
    const started = work.filter(({ definition }) => rehearsal.apps.includes(definition.id));
    return issues.filter(
        ({ code, path }) =>
            !/^(APP|POD|JOB)_FIT/.test(code) || started.some(({ source }) => `${path}/`.startsWith(`${source}/`)),
    );
}
