/** What a run of the autoscaler may do: create the resources of the hosts that it adds, and delete those of the hosts that it removes. */
import { nameOf } from "../../clients/pulumiUrn";
import type { SitePlan } from "../../site";
import { MEMBER_TYPE, type Resize } from "../../site/plan/elastic";
import type { Step } from "../../stack/preview/steps";

const PORT = "openstack:networking/port:Port";
const HOST_CONFIG = "mesos:index:HostConfig";
/** The engine creates it with the first setup step of the site, and deletes it with the last. */
const SETUP_PROVIDER = "pulumi:providers:command::default";

/** The end of the URN of a host's agent. */
export const agentResource = (host: string): string => `${HOST_CONFIG}::agent-${host}`;

/** `TYPE::NAME` of the resources that these hosts may have. A final `*` stands for the name of a setup step. */
function listResources({ instances }: SitePlan, hosts: readonly string[]): string[] {
    return instances
        .filter(({ host }) => hosts.includes(host))
        .flatMap(({ host, isAssigned, extraNetworks }) => [
            isAssigned ? `${MEMBER_TYPE}::${host}-member` : `${PORT}::${host}-port`,
            `openstack:compute/instance:Instance::${host}-instance`,
            `openstack:networking/floatingIp:FloatingIp::${host}-floating-ip`,
            ...extraNetworks.flatMap(({ network }, index) => [
                `${PORT}::${host}-${network}-port`,
                `openstack:compute/interfaceAttach:InterfaceAttach::${host}-${network}-attachment${index === 0 ? "" : `-${index}`}`,
            ]),
            `mesos:index:Machine::${host}-machine`,
            `mesos:index:AuthorizedKeys::${host}-keys`,
            `command:local:Command::${host}/*`,
            agentResource(host),
            `${HOST_CONFIG}::node-exporter-${host}`,
        ]);
}

export const belongsToHosts = (urn: string, plan: SitePlan, hosts: readonly string[]): boolean =>
    listResources(plan, hosts).some((resource) =>
        resource.endsWith("*") ? urn.includes(`$${resource.slice(0, -1)}`) : urn.endsWith(`$${resource}`),
    );

/**
 * Patterns for `--target`. Other pending changes, such as an unfinished deployment or a certificate that is due, are neither applied nor
 * an obstacle. The projects and the autoscaler are included to prove that credentials and declaration are those of the last `up`.
 */
export function listTargets(plan: SitePlan, { add, remove }: Resize): string[] {
    const unchanged = ["mesos:index:CloudProject::*", `${HOST_CONFIG}::autoscaler-*`];
    return [...listResources(plan, [...add, ...remove]), `${SETUP_PROVIDER}*`, ...unchanged].map(
        (resource) => `**${resource}`,
    );
}

/** @returns a line for each step that is not part of the change */
export function findForbiddenSteps(
    steps: readonly Pick<Step, "change" | "urn">[],
    plan: SitePlan,
    { add, remove }: Resize,
): string[] {
    // A new host may have parts from an interrupted run, which are updated or replaced.
    return steps
        .filter(({ urn }) => !urn.includes(SETUP_PROVIDER))
        .filter(
            ({ change, urn }) => change !== "same" && !belongsToHosts(urn, plan, change === "delete" ? remove : add),
        )
        .map(({ change, urn }) =>
            urn.includes(`${HOST_CONFIG}::autoscaler-`)
                ? "the autoscaler's checkout differs from the site that the last `up` deployed"
                : `it would ${change} ${nameOf(urn)}`,
        );
}
