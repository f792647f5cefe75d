/** Corrects Marathon's view of apps by that of the load balancers. */
import { type BalancerAnswer, explainSilence, findUnserved } from "../../../clients/marathon/serving";
import { listItems } from "../../../stack/declaredWork";
import type { SiteAccess } from "../servers";
import type { WorkItem } from "./item";

/** @returns the stack's apps, and any other that asks for an address of one of them */
export function addServing(
    apps: readonly WorkItem[],
    answers: readonly BalancerAnswer[],
    { site, work }: Pick<SiteAccess, "site" | "work">,
): WorkItem[] {
    const unserved = findUnserved(answers);
    // The status of the site's own load balancers says so already.
    const silence = site.loadBalancer === undefined ? explainSilence(answers) : undefined;
    const routed = new Set(work && listItems(work).flatMap(({ id, addressPeers }) => (addressPeers ? id : [])));
    const judge = (app: WorkItem): WorkItem => {
        const [first] = unserved.get(app.name) ?? [];
        if (app.state === "failing" || app.state === "unknown") return app;
        if (first !== undefined) return { ...app, state: "failing", text: `${app.text}, but ${first.text}` };
        if (silence === undefined || !routed.has(app.name)) return app;
        return { ...app, state: "unknown", text: `no load balancer answers: ${silence}` };
    };
    const own = new Set(apps.map(({ name }) => name));
    const rivals = Array.from(unserved).flatMap(([name, found]): WorkItem[] => {
        const conflict = found.find(({ obstacle }) => obstacle.kind === "taken" && own.has(obstacle.holder));
        if (own.has(name) || conflict === undefined) return [];
        return [{ kind: "app", name, state: "failing", text: `not declared here, and ${conflict.text}` }];
    });
    return [...apps.map(judge), ...rivals];
}
