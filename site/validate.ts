/** Checks a whole stack file at once. */
import { describeConsentForm, isNarrowConsent, parseConsents } from "../common/consent";
import type { Issue } from "../common/issue";
import { checkAuthorizedKeys } from "./checks/authorizedKeys";
import { checkDistributions } from "./checks/distributions";
import { checkFirewall } from "./checks/firewall";
import { checkFlags } from "./checks/flags";
import { checkFrameworks } from "./checks/frameworks";
import { checkFurtherPorts } from "./checks/furtherPorts";
import { checkHostnames } from "./checks/hostnames";
import { checkBastions, checkHosts } from "./checks/hosts";
import { hostUses } from "./checks/hostUses";
import { checkMasters } from "./checks/masters";
import { checkMesosLimits } from "./checks/mesosLimits";
import { checkMesosTls } from "./checks/mesosTls";
import { checkMesosVersion } from "./checks/mesosVersion";
import { checkOpenStack } from "./checks/openstack";
import { checkPages } from "./checks/pages";
import { checkPools } from "./checks/pools";
import { checkPorts } from "./checks/ports";
import { checkReferences } from "./checks/references";
import { repairSite } from "./checks/repair";
import { type Check, type CheckInput, mergeRepeated, Report } from "./checks/report";
import { checkSchedulers } from "./checks/schedulers";
import { checkSecrets } from "./checks/secrets";
import { checkSetup } from "./checks/setup";
import { listShapeErrors, translateErrors } from "./checks/shape";
import { correctSpellings } from "./checks/spellings";
import { checkTaskUsers } from "./checks/taskUsers";
import { checkVirtualMachines } from "./checks/virtualMachines";
import { checkWork } from "./checks/work";
import { checkDomains } from "./checks/zones";
import { checkZooKeeper } from "./checks/zookeeper";
import { formatPath } from "./fieldPath";
import { checkRangeTotals } from "./hostRanges";
import { withDefaultTls } from "./plan/defaultTls";
import { expandHosts, type Host } from "./plan/hosts";
import { checkRehearsal, omitDroppedErrors, rehearseSite } from "./plan/rehearsal";
import { withTaskUsers } from "./plan/taskUsers";
import type { SiteConfig, SiteDeclaration } from "./schema";
import "./services";
import { coreServices } from "./services/service";
import { describeMoves } from "./upgrade/movedNetworks";
import { siteSchema } from "./workloads/siteSchema";
import { workloads } from "./workloads/workload";

export interface ValidatedSite {
    /** Undefined if the shape of the file has errors. Without issues, it can be planned. */
    readonly site?: SiteConfig;
    readonly hosts: ReadonlyMap<string, Host>;
    /** Errors, which must be corrected first. */
    readonly issues: readonly Issue[];
    readonly warnings: readonly Issue[];
}

const checks: readonly Check[] = [
    checkHosts,
    checkHostnames,
    checkDistributions,
    checkBastions,
    checkAuthorizedKeys,
    checkReferences,
    checkDomains,
    checkOpenStack,
    checkFirewall,
    checkFurtherPorts,
    checkVirtualMachines,
    checkZooKeeper,
    checkMasters,
    checkPools,
    checkPorts,
    checkFrameworks,
    checkSchedulers,
    checkSecrets,
    checkSetup,
    checkWork,
    checkRegistered,
    checkRehearsal,
    checkTaskUsers,
    checkMesosLimits,
    checkMesosTls,
    checkMesosVersion,
    checkPages,
    checkFlags,
    checkConfirm,
];

function checkRegistered(input: CheckInput, report: Report): void {
    for (const { check } of [...workloads.list(), ...coreServices.list()]) check?.(input, report);
}

function checkConfirm({ site: { confirm, cluster } }: CheckInput, report: Report): void {
    if (confirm === undefined) return;
    const wrong = parseConsents(confirm).filter((text) => !isNarrowConsent(text) || !text.startsWith(`${cluster}:`));
    if (wrong.length === 0)
        report.addWarning("CONFIRM_SET", "confirm", "is set, so changes that up would otherwise refuse are allowed", {
            fix: "remove it after the change",
        });
    else
        report.addError("CONFIRM_NAME", "confirm", "is not a consent for this cluster", {
            value: wrong.join(),
            allowed: describeConsentForm(cluster),
            fix: "remove it, and copy the consent from the refusal of a preview",
        });
}

function checkSite(site: SiteConfig): { readonly hosts: ReadonlyMap<string, Host>; readonly report: Report } {
    const { hosts, issues } = expandHosts(site);
    const report = new Report();
    for (const issue of issues) report.errors.push(issue);
    const input = { site, hosts, uses: hostUses(site) };
    for (const check of checks) check(input, report);
    return { hosts, report };
}

/** Whether two paths are the same, or one is inside the other. */
function isSameOrInside(a: string, b: string): boolean {
    const [outer, inner] = a.length < b.length ? [a, b] : [b, a];
    return inner.startsWith(outer) && /^($|[.[])/.test(inner.slice(outer.length));
}

/**
 * Sorts the keys of every map. The engine passes maps on in alphabetical order, and the site tools in that of the file. Plans
 * must not depend on it, or a preview would show other lines than `plan`.
 */
function sortKeys(config: unknown): unknown {
    if (Array.isArray(config)) return config.map(sortKeys);
    if (typeof config !== "object" || config === null) return config;
    const entries = Object.entries(config).sort(([a], [b]) => (a < b ? -1 : 1));
    return Object.fromEntries(entries.map(([key, value]) => [key, sortKeys(value)]));
}

/**
 * Checks the value of `pulumi-mesos:site`. If its shape has errors, the other parts are checked all the same, so that all
 * errors are reported at once.
 */
export function validateSite(value: unknown): ValidatedSite {
    const tooLarge = checkRangeTotals(value);
    if (tooLarge.length > 0) return { site: undefined, hosts: new Map(), issues: tooLarge, warnings: [] };
    const spelling = correctSpellings(sortKeys(value));
    const { site, hosts, issues, warnings } = validateConfig(spelling.config);
    return {
        site,
        hosts,
        issues: mergeRepeated([...spelling.issues, ...issues]),
        warnings: mergeRepeated([...describeMoves(value), ...warnings]),
    };
}

/** The section in which an error has looked for a name. The repair may have dropped an entry that has errors of its own. */
function findReferencedSection(code: string): string | undefined {
    if (code === "HOST_UNKNOWN") return "hosts";
    return workloads.list().flatMap(({ referencedSections }) => referencedSections?.[code] ?? [])[0];
}

/** Last to first: the masters' files record the order of each principal's users. */
const completeSite = (parsed: SiteConfig, declared: SiteDeclaration): SiteConfig =>
    workloads
        .list()
        .reduceRight(
            (site, { complete }) => complete?.(site, declared) ?? site,
            withTaskUsers(withDefaultTls(parsed, declared), declared),
        );

/** For one use, generating code costs more than it saves. */
const parseShape = (config: unknown) => siteSchema().safeParse(config, { jitless: true });

/** The site with its defaults, unchecked. @returns undefined if its shape has errors */
export function parseSite(value: unknown): SiteConfig | undefined {
    const { config, issues } = correctSpellings(sortKeys(value));
    const { data } = parseShape(config);
    return data === undefined || issues.length > 0 ? undefined : completeSite(data, config as SiteDeclaration);
}

function validateConfig(config: unknown): ValidatedSite {
    const parsed = parseShape(config);
    if (parsed.success) {
        const site = completeSite(parsed.data, config as SiteDeclaration);
        const { hosts, report } = checkSite(site);
        const issues = omitDroppedErrors(site, report.errors);
        if (site.rehearsal !== undefined && issues.length === 0) {
            const copy = rehearseSite(site, report.warnings);
            return { ...copy, hosts: expandHosts(copy.site).hosts, issues: [] };
        }
        return { site, hosts, issues, warnings: report.warnings };
    }
    const errors = listShapeErrors(parsed.error);
    const issues = translateErrors(errors, config);
    const repaired = repairSite(config, errors);
    if (repaired === undefined) return { hosts: new Map(), issues, warnings: [] };
    // The repair has changed these parts, so further errors there may not be real.
    const changedPaths = [
        ...issues.map(({ path }) => path),
        ...errors.filter(({ code }) => code !== "unrecognized_keys").map(({ path }) => formatPath(path)),
    ];
    for (const error of errors)
        // With another kind, all fields beside it have another meaning.
        if (error.code === "invalid_union" && error.discriminator !== undefined)
            changedPaths.push(formatPath(error.path.slice(0, -1)));
    const hasErrors = (section: string | undefined): boolean =>
        section !== undefined && issues.some(({ path }) => isSameOrInside(path, section));
    const others = checkSite(completeSite(repaired, config as SiteDeclaration)).report.errors.filter(
        ({ code, path }) =>
            !hasErrors(findReferencedSection(code)) && !changedPaths.some((changed) => isSameOrInside(changed, path)),
    );
    return { hosts: new Map(), issues: [...issues, ...others], warnings: [] };
}
