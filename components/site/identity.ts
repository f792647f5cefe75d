/** A site must stay the same site from run to run, and differ from the others in its program. */
import * as pulumi from "@pulumi/pulumi";
import { stableText } from "../../definitions/compare";
import type { RecordedResource } from "../../clients/pulumiState";
import { nameOf } from "../../clients/pulumiUrn";
import type { SitePlan } from "../../site";
import { SEPARATOR } from "../../site/deployed/record";
import { listElasticPools } from "../../site/plan/elastic";
import { listServices } from "../../site/plan/services";
import { hasEngine, oncePerRun, readOwnResources } from "../shared/ownState";
import { type Scope, selectResources } from "../shared/scope";
import type { Json } from "../../common/json";

const declaredClusters = oncePerRun(() => new Set<string>());

const identifyHost = ({ host, connection }: { readonly host?: unknown; readonly connection?: unknown }): string =>
    stableText([host, connection] as Json);

/** @returns a service that the state has for this site's cluster or hosts, but under the name of another site */
function findMisplacedService(plan: SitePlan, scope: Scope | undefined): RecordedResource | undefined {
    const resources = readOwnResources();
    if (resources instanceof Error) return undefined;
    const own = new Set(selectResources(scope, resources));
    const others = resources.filter((resource) => resource.type === "mesos:index:HostConfig" && !own.has(resource));
    if (others.length === 0) return undefined;
    const hosts = new Set(listServices(plan).map(identifyHost));
    return others.find(({ inputs = {} }) => inputs["cluster"] === plan.cluster || hosts.has(identifyHost(inputs)));
}

/** Under a new name, every service would be created again on its host, and then removed from it with the old resource. */
function refuseRenaming({ urn }: RecordedResource, cluster: string, scope: Scope | undefined): never {
    const [former] = nameOf(urn).split(SEPARATOR).slice(0, -1);
    const describe = (name: string | undefined): string =>
        name === undefined ? "the site without a name" : `the site "${name}"`;
    const alias =
        former !== undefined && scope?.name !== undefined ? `, or add the option aliases: [{ name: "${former}" }]` : "";
    throw new pulumi.RunError(
        `${describe(scope?.name)} declares the cluster ${cluster}, but the state records that cluster's services under ${describe(former)}; nothing was changed\n  fix: declare the site as before${alias}; if a host moves to another site, first remove it from its current site and run up`,
    );
}

/** @throws {pulumi.RunError} */
export function checkIdentity(plan: SitePlan, scope: Scope | undefined): void {
    const { cluster } = plan;
    const name = scope?.name;
    if (name !== undefined) {
        if (name.includes(SEPARATOR))
            throw new pulumi.RunError(`the name of a site must not contain "${SEPARATOR}": ${name}`);
        // With mocks, the sites of several tests look like those of one program.
        if (hasEngine() && declaredClusters().has(cluster))
            throw new pulumi.RunError(
                `the program declares two sites with the cluster ${cluster}\n  fix: give each its own \`cluster\``,
            );
        const [elastic] = listElasticPools(plan);
        if (elastic !== undefined)
            throw new pulumi.RunError(
                `the pool ${elastic.name} is elastic, but the autoscaler reads its site from the stack file\n  fix: declare the site there and call new MesosSite() without a name, or remove \`autoscale\``,
            );
    }
    declaredClusters().add(cluster);
    const misplaced = findMisplacedService(plan, scope);
    if (misplaced !== undefined) refuseRenaming(misplaced, cluster, scope);
}
