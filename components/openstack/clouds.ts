/** Checks before the run that OpenStack can provide what the site needs. */
import * as pulumi from "@pulumi/pulumi";
import { confirms } from "../../common/consent";
import { isRunFor } from "../../common/runContext";
import { abbreviateList } from "../../common/wording";
import {
    type CloudQuestion,
    describeRequirements,
    listChosenAddresses,
} from "../../provider/functions/cloudRequirements";
import { encodeFact } from "../../provider/facts";
import { checkCloud, type CheckCloudResult } from "../../provider/sdk";
import type { OpenStackPlan } from "../../site/plan/types";

export type ExistingServer = CheckCloudResult["servers"][number];

/** The clouds before this run. */
export interface CloudState {
    /** The site's servers, by host. */
    readonly servers: ReadonlyMap<string, ExistingServer>;
    /** Names of the projects whose cloud did not answer. */
    readonly unreachable: ReadonlySet<string>;
    /** Hosts whose server may exist, although it is not in `servers`. */
    readonly unanswered: ReadonlySet<string>;
    readonly rules: NonNullable<CheckCloudResult["rules"]>;
}

interface CloudRun extends Omit<CloudQuestion, "isDryRun"> {
    /** The site's consents. @default - none */
    readonly confirm?: string;
    /** Selects the plugin that removes the site's services. */
    readonly parent: pulumi.Resource | undefined;
}

/**
 * Compares every project with the plan: quotas, flavors, and names that are in use. Clouds that do not answer are logged and skipped.
 *
 * @throws {pulumi.RunError} with every problem, if a cloud cannot provide what the site needs
 */
export async function checkClouds(plan: OpenStackPlan, run: CloudRun): Promise<CloudState> {
    const { confirm, parent } = run;
    const question = { ...run, isDryRun: pulumi.runtime.isDryRun() };
    const results = await Promise.all(
        plan.projects.map(async (project) => ({
            project: project.name,
            ...(await checkCloud(
                {
                    ...describeRequirements(project, plan, question),
                    acceptsDoubt:
                        (pulumi.runtime.isDryRun() && !isRunFor("review")) ||
                        confirms({ cluster: plan.cluster, confirm }, "unchecked", `project/${project.name}`),
                },
                { parent },
            )),
        })),
    );
    // Previews in pipelines usually have no credentials.
    const log = pulumi.runtime.isDryRun() ? pulumi.log.info : pulumi.log.warn;
    for (const { project, unreached, unchecked } of results)
        if (unreached !== undefined) void log(`project ${project}: quotas and names were not checked: ${unreached}`);
        else if (unchecked !== undefined)
            void log(`project ${project}: some quotas or rules were not checked: ${unchecked}`);
    if (results.some(({ unreached, unchecked }) => (unreached ?? unchecked) !== undefined))
        void pulumi.log.debug(encodeFact({ kind: "uncheckedCloud" }));
    for (const { project, foreignNetworks = [] } of results)
        for (const [network, ports] of listChosenAddresses(project, plan, question))
            if (foreignNetworks.includes(network))
                void pulumi.log.warn(
                    `project ${project}: the network ${network} belongs to another project, so most clouds refuse the addresses declared for ${abbreviateList(ports.map(({ host }) => host)).join(", ")}\n  fix: remove their \`address\`, and OpenStack assigns one`,
                );
    // Not an error: plugins other than ML2 turn it on for a port with groups (neutron/db/portsecurity_db.py).
    for (const { project, unsecuredNetworks = [] } of results)
        for (const network of unsecuredNetworks)
            void pulumi.log.warn(
                `project ${project}: the network ${network} has no port security, so most clouds refuse ports with security groups there\n  fix: have its owner run \`openstack network set --enable-port-security ${network}\`; or leave the machines unfiltered, with \`manage: false\` and no \`groups\` in openstack.security`,
            );
    const problems = results.flatMap((result) => result.problems);
    if (problems.length > 0)
        throw new pulumi.RunError(
            `OpenStack cannot provide what the site needs; nothing was changed\n${problems.join("\n")}`,
        );
    return {
        servers: new Map(results.flatMap(({ servers }) => servers).map((server) => [server.name, server])),
        rules: Object.fromEntries(results.flatMap(({ rules = {} }) => Object.entries(rules))),
        unanswered: new Set(results.flatMap(({ unanswered = [] }) => unanswered)),
        unreachable: new Set(results.flatMap(({ project, unreached }) => (unreached === undefined ? [] : project))),
    };
}
