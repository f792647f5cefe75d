/** Predicts from the state which virtual machines a run replaces. */
import type { RecordedResource } from "../../../clients/pulumiState";
import { asObject } from "../../../common/json";
import type { InstancePlan, OpenStackPlan } from "../../plan/types";

const INSTANCE = "openstack:compute/instance:Instance";
const LOOKUP = "mesos:index:Lookup";

/**
 * @param failed hosts whose server is in Nova's state ERROR
 * @returns by host, why its machine is replaced
 */
export function findReplacedMachines(
    resources: readonly RecordedResource[],
    plan: Pick<OpenStackPlan, "instances" | "images"> | undefined,
    failed: readonly string[],
): Map<string, string> {
    const recorded = new Map(resources.map((resource) => [resource.urn.split("$").at(-1), resource]));

    /** @returns undefined for a name that has yet to be looked up */
    function findImageId(alias: string): unknown {
        const image = plan?.images.find(({ name }) => name === alias);
        const { generation, found } = recorded.get(`${LOOKUP}::image-${alias}`)?.outputs ?? {};
        return generation === image?.generation ? found : image?.id;
    }

    function findReason(
        { inputs = {}, parent = "" }: RecordedResource,
        next: InstancePlan | undefined,
    ): string | undefined {
        if (next === undefined) return "it is no longer a virtual machine";
        if (failed.includes(next.host)) return "it has failed";
        if (!parent.endsWith(`::${next.project}`)) return "another project";
        const { "pulumi-mesos-shape": shape, "pulumi-mesos-image": image } = asObject(inputs["metadata"]);
        if (shape !== undefined && shape !== next.shape) return "another flavor, zone or boot volume";
        return image === undefined || image === findImageId(next.image) ? undefined : "another image";
    }

    const planned = new Map(plan?.instances.map((instance) => [instance.host, instance]));
    const replaced = new Map<string, string>();
    for (const { type, inputs: { host, machine } = {} } of resources) {
        if (type !== "mesos:index:HostConfig" || typeof host !== "string") continue;
        if (machine === undefined && planned.has(host)) replaced.set(host, "it becomes a virtual machine");
        // After a refresh, a machine that was deleted in OpenStack has no instance, and nothing left to lose.
        const instance = machine === undefined ? undefined : recorded.get(`${INSTANCE}::${host}-instance`);
        const reason = instance && findReason(instance, planned.get(host));
        if (reason !== undefined) replaced.set(host, reason);
    }
    return replaced;
}
