/** The apps and jobs of a rehearsal. */
import type { SiteConfig } from "../schema";
import type { Work, WorkPlan } from "./work";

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
