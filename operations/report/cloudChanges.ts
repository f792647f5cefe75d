/** Changes of virtual machines, volumes and other OpenStack resources. */
import { secretText } from "../../clients/pulumiState";
import { UNKNOWN } from "../../common/json";
import type { Step } from "../../stack/preview/steps";

export interface CloudChange {
    readonly what: string;
    readonly name: string;
    readonly change: Step["change"];
    /** The properties that cause a replacement, or else all that change. */
    readonly because: readonly string[];
    readonly protect: boolean;
    /** Whether the resource remains in OpenStack when it leaves the stack. */
    readonly retained: boolean;
}

const instanceType = "openstack:compute/instance:Instance";

/** The page says what the rules allow instead of naming them. */
export const securityRule = "rule of a security group";

const titles: Readonly<Record<string, string>> = {
    [instanceType]: "virtual machine",
    "openstack:blockstorage/volume:Volume": "volume",
    "openstack:networking/port:Port": "port",
    "openstack:networking/floatingIp:FloatingIp": "floating address",
    "openstack:networking/network:Network": "network",
    "openstack:networking/subnet:Subnet": "subnet",
    "openstack:networking/router:Router": "router",
    "openstack:networking/routerInterface:RouterInterface": "router interface",
    "openstack:networking/secGroup:SecGroup": "security group",
    "openstack:networking/secGroupRule:SecGroupRule": securityRule,
    "openstack:networking/addressGroupV2:AddressGroupV2": "address group",
    "openstack:compute/serverGroup:ServerGroup": "server group",
    "openstack:compute/keypair:Keypair": "key pair",
    "openstack:compute/volumeAttach:VolumeAttach": "attachment of a volume",
    "openstack:compute/interfaceAttach:InterfaceAttach": "attachment of a port",
};

/** Names of properties in the stack file. */
const properties: Readonly<Record<string, string>> = {
    imageId: "image",
    flavorName: "flavor",
    availabilityZone: "zone",
};

/** A virtual machine has the name of its host. */
const nameOf = ({ type, name }: Step): string => (type === instanceType ? name.replace(/-instance$/, "") : name);

const shortenIds = (text: string): string =>
    text.replace(/\b([0-9a-f]{8})-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b/, "$1…");

/** @returns undefined for values that are secret, unknown, structured or long */
function shortValue(value: unknown): string | undefined {
    if (!["string", "number", "boolean"].includes(typeof value) || value === secretText || value === UNKNOWN)
        return undefined;
    return String(value).length <= 60 ? shortenIds(String(value)) : undefined;
}

/** The name of a changed property, with both values where they can be shown. */
function formatProperty({ before, after }: Step, path: string): string {
    const name = properties[path] ?? path;
    const key = path.split(/[.[]/)[0] ?? path;
    const [old, next] = [shortValue(before?.inputs?.[key]), shortValue(after?.inputs?.[key])];
    return old === undefined || next === undefined || old === next ? name : `${name} ${old} → ${next}`;
}

/** @returns undefined for a step that changes nothing in OpenStack */
export function cloudChange(step: Step): CloudChange | undefined {
    const { type, change, before, paths, replacing } = step;
    if (!type.startsWith("openstack:") || change === "same") return undefined;
    const causes = change === "replace" && replacing.length > 0 ? replacing : paths;
    return {
        what: titles[type] ?? type.split(":").pop() ?? type,
        name: nameOf(step),
        change,
        because: before === undefined ? [] : causes.map((path) => formatProperty(step, path)),
        protect: before?.protect === true,
        retained: change !== "update" && before?.retainOnDelete === true,
    };
}

const belongsToMachine = /^(openstack:(networking\/port:Port|compute\/\w+Attach:\w+)|mesos:index:Machine)$/;

/** Steps that the reader expects with a new, replaced or deleted machine: of its ports, attachments and host keys. */
export function findImpliedSteps(steps: readonly Step[]): ReadonlySet<Step> {
    const replaced = steps.filter(({ change }) => change !== "update" && change !== "same");
    const prefixes = replaced.filter(({ type }) => type === instanceType).map((step) => `${nameOf(step)}-`);
    const isImplied = ({ type, name }: Step): boolean =>
        belongsToMachine.test(type) && prefixes.some((prefix) => name.startsWith(prefix));
    return new Set(replaced.filter(isImplied));
}
