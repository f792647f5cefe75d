/** A site as the copy that `restore --rehearse` builds: it must not act in the original's name. */
import * as z from "zod";
import { type Issue, makeIssue } from "../../common/issue";
import type { DeclaredJob } from "../checks/definitions/work";
import { localName } from "../deployed/place";
import type { ReadResources } from "../deployed/state";
import type { SiteConfig } from "../schema";
import { workloads } from "../workloads/workload";

/** The value of the stack's configuration that takes the place of `rehearsal` for a program. */
export const REHEARSAL_KEY = "pulumi-mesos:rehearsal";

/** A secret that nothing uses. It tells the state of a copy from that of a real site. */
export const REHEARSAL_MARK = { name: "rehearsal", length: 24 };

/** On a real site, `rehearsal` would delete the apps with their volumes. */
export function checkRehearsedState({ rehearsal }: SiteConfig, readResources: ReadResources): Issue[] {
    if (rehearsal === undefined) return [];
    const resources = readResources();
    const isCopy = resources?.some((one) => one.type.endsWith("Secret") && localName(one) === REHEARSAL_MARK.name);
    if (isCopy === true || resources?.every(({ type }) => type !== "mesos:index:HostConfig") === true) return [];
    return [
        makeIssue("REHEARSAL_REAL", "rehearsal", "this stack was not built as a rehearsal, and would lose its apps", {
            fix: "remove it; a rehearsal needs a new stack and restore --rehearse",
        }),
    ];
}

/** For a site without faults. */
export function rehearseSite(site: SiteConfig): SiteConfig {
    const sections = workloads.list().map(({ fields, rehearse }) => rehearse?.(site) ?? z.object(fields).parse({}));
    const hosts = Object.entries(site.hosts).map(([name, host]) => [name, { ...host, protect: false }] as const);
    const { monitoring, certificates } = site;
    return {
        ...site,
        // `destroy` removes the copy with its volumes.
        confirm: site.cluster,
        hosts: Object.fromEntries(hosts),
        certificates: {
            ...certificates,
            authority: { ...certificates.authority, protect: false },
        },
        workloads: Object.assign({}, ...sections) as SiteConfig["workloads"],
        autoscaler: undefined,
        monitoring: monitoring && { ...monitoring, alertmanagers: [] },
    };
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
