/** A site as the copy that `restore --rehearse` builds: it must not act in the original's name. */
import * as z from "zod";
import type { SiteConfig } from "../schema";
import { workloads } from "../workloads/workload";
import type { Work, WorkPlan } from "./work";

/** The value of the stack's configuration that takes the place of `rehearsal` for a program. */
export const REHEARSAL_KEY = "pulumi-mesos:rehearsal";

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

/** Leaves the work of any other site as it is. */
export function rehearseWork({ rehearsal }: SiteConfig, work: WorkPlan): WorkPlan {
    if (rehearsal === undefined) return work;
    const isNamed = (id: string): boolean => rehearsal.apps.includes(id);
    const select = ({ items }: Work): Work => ({
        items: items
            .filter(({ id }) => isNamed(id))
            .map((item) => ({ ...item, after: item.after.filter((name) => isNamed(`/${name}`)) })),
        jobs: [],
    });
    return {
        ...work,
        ...select(work),
        workloads: Object.fromEntries(Object.entries(work.workloads).map(([name, own]) => [name, own && select(own)])),
        groups: work.groups.map((group) => ({ ...group, members: group.members.filter(isNamed) })),
        maintenance: [],
    };
}
