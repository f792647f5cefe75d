/** `workloads.analysis` against the site's services and pools. */
import { isWithinDomain } from "../../definitions/balancer/labels";
import { groupBy } from "../../common/groupBy";
import { suggestName } from "../../common/nearest";
import { countNumbers, parseRange } from "../../common/ranges";
import { isSecretName } from "../../programs/service/settings";
import { checkPrincipal } from "../../site/checks/principals";
import type { CheckInput, Report } from "../../site/checks/report";
import { formatPath } from "../../site/fieldPath";
import { agentShapes } from "../../site/plan/agents";
import { expandNames } from "../../site/plan/hosts";
import type { PoolConfig, SiteConfig } from "../../site/schema";
import { checkAnalysts } from "./analystChecks";
import { type AnalysisConfig, listAnalysts, runsWorkers } from "./analysts";
import { workerRoom } from "./plan";
import { describeSize, findMisfit, fitsInto, sumSizes } from "./program/settings";

const section = "workloads.analysis";

function checkNeeds(site: SiteConfig, analysis: AnalysisConfig, report: Report): void {
    const needs = { marathon: "runs the JupyterLabs", loadBalancer: "serves the JupyterLabs" } as const;
    for (const name of ["marathon", "loadBalancer"] as const)
        if (site[name] === undefined)
            report.addError("ANALYSIS_NEEDS", section, `needs \`${name}\`, which ${needs[name]}`, {
                fix: `declare \`${name}\`; see docs/analysis.md`,
            });
    const known = Object.keys(site.pools);
    analysis.pools?.forEach((value, index) => {
        if (known.includes(value)) return;
        const details = { value, allowed: known.join(", "), fix: suggestName(value, known) };
        report.addError("ANALYSIS_POOL", `${section}.pools[${index}]`, "there is no such pool", details);
    });
}

function checkNotebookHosts({ site, hosts }: CheckInput, { clustersPerUser }: AnalysisConfig, report: Report): void {
    const agents = new Map(
        Object.values(site.pools).flatMap((pool) => {
            const shapes = agentShapes(pool);
            return expandNames(pool.hosts, "").map(({ name }, index) => [name, shapes[index]] as const);
        }),
    );
    for (const [value, analysts] of groupBy(listAnalysts(site), ({ host }) => host)) {
        if (!hosts.has(value)) continue;
        const path = `${analysts[0].path}.host`;
        const resources = agents.get(value)?.resources;
        const needed = sumSizes(analysts.map(({ notebook }) => notebook));
        const ports = analysts.length * (1 + clustersPerUser);
        if (resources === undefined)
            report.addError("ANALYSIS_HOST", path, "is not an agent", { value, fix: "name a host of a pool" });
        else if (!fitsInto(needed, resources))
            report.addError("ANALYSIS_HOST", path, `the JupyterLabs on this agent need ${describeSize(needed)}`, {
                value,
                allowed: describeSize(resources),
                fix: `move users to other agents, or reduce ${section}.notebook`,
            });
        else if (ports > countNumbers(resources.ports.map(parseRange)))
            report.addError("ANALYSIS_HOST", path, `the JupyterLabs on this agent need ${ports} ports`, {
                value,
                allowed: resources.ports.join(", "),
                fix: `let the pool offer more ports, or reduce ${section}.clustersPerUser`,
            });
    }
}

function checkWorkerSize(input: CheckInput, analysis: AnalysisConfig, report: Report): void {
    if (analysis.pools?.some((name) => input.site.pools[name] === undefined) === true) return;
    const agents = Object.values(workerRoom(input, analysis));
    if (agents.length === 0) {
        report.addError("ANALYSIS_POOL", `${section}.pools`, "no agent can run workers", {
            value: analysis.pools,
            fix: "name a pool that has agents without GPUs",
        });
        return;
    }
    const misfits = listAnalysts(input.site).flatMap(({ limits }) => findMisfit(analysis.worker, agents, limits) ?? []);
    for (const misfit of new Set(misfits))
        report.addError("ANALYSIS_ROOM", `${section}.worker`, misfit, { fix: "use smaller workers" });
}

function checkPool(
    site: SiteConfig,
    analysis: AnalysisConfig,
    [name, pool]: [string, PoolConfig],
    report: Report,
): void {
    const hasWorkers = runsWorkers(analysis, name);
    const hosts = expandNames(pool.hosts, "").map((host) => host.name);
    const analysts = listAnalysts(site).filter(({ host }) => hasWorkers || hosts.includes(host));
    if (analysts.length === 0) return;
    const refuse = (field: keyof PoolConfig, message: string, change: string): void =>
        report.addError("ANALYSIS_POOL", formatPath(["pools", name, field]), message, {
            value: pool[field],
            fix: `${change}, or use other pools in ${section}`,
        });
    if (!pool.switchUser) refuse("switchUser", "the code of analysts would run as root", "remove this setting");
    if (!pool.containerizers.includes("mesos"))
        refuse("containerizers", "notebooks and workers need the Mesos containerizer", "add mesos");
    if (analysts.some(({ software }) => software.image !== undefined) && !pool.imageProviders.includes("docker"))
        refuse("imageProviders", "notebooks and workers have an image", "add docker");
    if (analysts.some(({ software }) => software.volumes.length > 0) && !pool.isolation.includes("filesystem/linux"))
        refuse("isolation", "notebooks and workers have volumes", "add filesystem/linux");
    const excluded = analysts.find(({ role }) => !`${role}/`.startsWith(`${pool.defaultRole}/`));
    if (hasWorkers && pool.defaultRole !== "*" && excluded !== undefined)
        refuse("defaultRole", `workers with the role ${excluded.role} cannot use these agents`, "remove this setting");
}

/** Mesos' allocator uses a guarantee only for the very role that has it. */
function checkGuarantees(site: SiteConfig, report: Report): void {
    const roles = listAnalysts(site).map(({ role }) => role);
    for (const [parent, { guarantees }] of Object.entries(site.quotas))
        if (Object.keys(guarantees).length > 0 && roles.some((role) => role.startsWith(`${parent}/`)))
            report.addWarning(
                "ANALYSIS_GUARANTEE",
                formatPath(["quotas", parent, "guarantees"]),
                "Mesos sets these resources aside for this role, but does not offer them to the analysts' roles below it",
                {
                    value: guarantees,
                    fix: `reserve a pool with \`defaultRole: ${parent}\`, or give users top-level roles`,
                },
            );
}

function checkVariables({ software, users }: AnalysisConfig, report: Report): void {
    const own = Object.entries(users).map(([name, user]) => [["users", name], user.software] as const);
    for (const [path, { environment = {} } = {}] of [[[], software] as const, ...own])
        for (const name of Object.keys(environment).filter(isSecretName))
            report.addError(
                "ANALYSIS_SECRET",
                formatPath(["workloads", "analysis", ...path, "software", "environment", name]),
                "looks like a secret, and Marathon and Mesos show it",
                { fix: "keep it in a file in the user's home folder" },
            );
}

/** Checks `workloads.analysis`. */
function checkDomain({ pages }: SiteConfig, { domain }: AnalysisConfig, report: Report): void {
    if (pages?.domain !== undefined && isWithinDomain(domain, pages.domain))
        report.addError(
            "PAGES_DOMAIN",
            "workloads.analysis.domain",
            "notebooks in this domain would receive users' logins to the site's pages",
            {
                value: domain,
                allowed: `a domain outside ${pages.domain}`,
                fix: "choose another domain here, or in `pages.domain`",
            },
        );
}

export function checkAnalysis(input: CheckInput, report: Report): void {
    const { site } = input;
    const { analysis } = site.workloads;
    if (analysis === undefined) return;
    checkPrincipal(section, analysis, site, report);
    checkNeeds(site, analysis, report);
    checkDomain(site, analysis, report);
    checkAnalysts(site, analysis, report);
    checkNotebookHosts(input, analysis, report);
    checkWorkerSize(input, analysis, report);
    for (const entry of Object.entries(site.pools)) checkPool(site, analysis, entry, report);
    checkGuarantees(site, report);
    checkVariables(analysis, report);
}
