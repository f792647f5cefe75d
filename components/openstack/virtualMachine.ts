import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import { type ConnectionArgs, Machine } from "../../provider/sdk";
import type { CloudRef } from "../../clients/openstack/credentials";
import type { InstancePlan } from "../../site/plan/types";
import { connectionThrough, type IHost } from "../shared/host";
import { type CloudHooks, siteMark } from "./hooks";
import type { Project } from "./project";
import type { SiteNetwork } from "./siteNetwork";
import { protectIf } from "../shared/protection";
import { scopedName } from "../shared/scope";

type DataVolume = NonNullable<NonNullable<IHost["machine"]>["volume"]>;

/** What is known about a host's instance before the run. */
interface PresentInstance {
    /**
     * The instance is replaced if this differs from the last run: it is the id of the instance that has failed, or `NO_FAILURE`. Null,
     * for a cloud that does not answer, never replaces the instance.
     */
    readonly trigger: string | null;
    /** The name of its flavor. */
    readonly flavor: string | undefined;
}

export interface VirtualMachineArgs {
    readonly plan: InstancePlan;
    readonly project: Project;
    readonly parent: pulumi.Resource;
    /** Name of the cluster. */
    readonly cluster: string;
    readonly cloud: CloudRef;
    readonly hooks: CloudHooks;
    /** By the stack file's names. */
    readonly networks: ReadonlyMap<string, SiteNetwork>;
    /** A port without security groups, whose address the plan has. @default - it is created */
    readonly port?: openstack.networking.Port;
    /** Id of the image. */
    readonly image: pulumi.Input<string>;
    /** Ids of existing security groups for every port. */
    readonly extraGroups: readonly string[];
    /** Resolves when the instance may be created or replaced. */
    readonly turn: Promise<PresentInstance>;
    /** The site's virtual machine that is the jump host. @default - a direct connection, or a jump host that the site did not create */
    readonly bastion?: IHost;
    /** The machine may be replaced to move it to another failure domain. */
    readonly confirmed: boolean;
}

/** Replacement trigger of an instance that has never failed. It is in people's states. */
export const NO_FAILURE = "nothing";

/** Lets root log in with a key, which the plugin needs. All other configuration comes later, so this text never changes. */
const USER_DATA = "#cloud-config\ndisable_root: false\nssh_pwauth: false\n";

/**
 * An instance with a port, so that the address survives a replacement, and with its data volume and further networks.
 *
 * It is not a component resource, because the engine needs time for each resource and a site has many machines.
 */
export class VirtualMachine implements IHost {
    public readonly name: string;
    public readonly dependsOn: readonly pulumi.Resource[];
    /** Known before the machine has booted. */
    public readonly instanceId: pulumi.Output<string>;
    public readonly machine: NonNullable<IHost["machine"]>;
    public readonly port: openstack.networking.Port;
    public readonly address: string;
    /** The same, if the port was given. */
    public readonly assignedAddress: string | undefined;
    public readonly floatingIp: openstack.networking.FloatingIp | undefined;

    public constructor(private readonly args: VirtualMachineArgs) {
        const { plan, parent, cloud, turn } = args;
        const { host, address, failureDomain } = plan;
        this.name = host;
        this.address = address;
        this.assignedAddress = args.port && address;
        this.port = args.port ?? this.createPort(host, failureDomain.network, address, failureDomain.subnet);
        const guards = args.port === undefined ? [] : [this.securePort()];
        // Its options depend on the cloud's answer, and cannot be promises.
        const instance = pulumi.output(turn).apply((present) => this.createInstance(guards, present).id);
        this.instanceId = instance;
        const attachments = this.attachExtraNetworks(instance);
        const volume = this.createDataVolume(instance);
        this.floatingIp = this.createFloatingIp();
        const connection: ConnectionArgs =
            this.floatingIp === undefined
                ? connectionThrough(args.bastion, plan.connection)
                : { ...plan.connection, jump: undefined, address: this.floatingIp.address };
        const machine = new Machine(
            this.resourceName(`${host}-machine`),
            { host, instance, cloud, connection },
            { parent },
        );
        this.dependsOn = [...attachments, machine];
        this.machine = {
            instance: machine.instance,
            zone: failureDomain.name,
            connection: pulumi
                .all([connection, machine.hostKeys])
                .apply(([resolved, hostKeys]) => ({ ...resolved, hostKeys })),
            volume,
        };
    }

    private get options(): pulumi.CustomResourceOptions {
        return { ...this.args.project.childOptions(), parent: this.args.parent };
    }

    private resourceName(name: string): string {
        return scopedName(this.args.project, name);
    }

    private get securityGroupIds(): pulumi.Input<string>[] {
        const { plan, project, extraGroups } = this.args;
        return [...plan.securityGroups.map((group) => project.securityGroup(group)), ...extraGroups];
    }

    private securePort(): pulumi.Resource {
        return new openstack.networking.PortSecGroupAssociate(
            this.resourceName(`${this.name}-port-groups`),
            { portId: this.port.id, securityGroupIds: this.securityGroupIds, enforce: true },
            // Its deletion takes all groups from the port.
            { ...this.options, deleteBeforeReplace: true },
        );
    }

    /** @param name name in OpenStack, which the resource's name begins with */
    private createPort(
        name: string,
        networkName: string,
        address: string | undefined,
        subnet: string | undefined,
    ): openstack.networking.Port {
        const { cluster, hooks } = this.args;
        const network = this.findNetwork(networkName);
        // Without an id, Neutron uses the subnet that contains the address.
        const subnetId = subnet ?? network.subnet ?? "";
        const { securityGroupIds } = this;
        return new openstack.networking.Port(
            this.resourceName(`${name}-port`),
            {
                name,
                description: siteMark(cluster),
                networkId: network.id,
                fixedIps: address === undefined ? undefined : [{ ipAddress: address, subnetId }],
                // Security groups of an instance do not apply to existing ports. If both settings are missing, Neutron adds the
                // project's default group.
                ...(securityGroupIds.length > 0 ? { securityGroupIds } : { noSecurityGroups: true }),
            },
            { ...this.options, ...hooks.port },
        );
    }

    private createInstance(
        dependsOn: pulumi.Resource[],
        { trigger, flavor }: PresentInstance,
    ): openstack.compute.Instance {
        const { plan, project, image, confirmed, cluster, hooks } = this.args;
        const group = project.serverGroup(plan.tier);
        const isRootLogin = (plan.connection.user ?? "root") === "root";
        return new openstack.compute.Instance(
            this.resourceName(`${plan.host}-instance`),
            {
                name: plan.host,
                flavorName: plan.flavor,
                ...this.bootSource(),
                keyPair: project.keyPair(plan.keyPair),
                availabilityZone: plan.failureDomain.zone,
                networks: [{ port: this.port.id }],
                schedulerHints: group && [{ group }],
                userData: isRootLogin ? USER_DATA : undefined,
                metadata: {
                    "pulumi-mesos-site": siteMark(cluster),
                    "pulumi-mesos-shape": plan.shape,
                    "pulumi-mesos-image": image,
                    "pulumi-mesos-instead": trigger ?? NO_FAILURE,
                },
            },
            {
                ...this.options,
                dependsOn,
                protect: protectIf(plan.protect),
                // The new instance uses the port of the old one.
                deleteBeforeReplace: true,
                // Otherwise the OpenStack plugin would rebuild or resize the instance while services run.
                replaceOnChanges: ["imageId", "flavorName"],
                ignoreChanges: [
                    "userData",
                    "keyPair",
                    "schedulerHints",
                    "metadata",
                    // The plugin replaces an instance whose flavor was deleted, even if one with the same name exists.
                    ...(flavor === plan.flavor ? ["flavorName"] : []),
                    ...(confirmed ? [] : ["availabilityZone"]),
                    // OpenStack lists networks here that are attached later.
                    ...(plan.extraNetworks.length > 0 ? ["networks"] : []),
                ],
                replacementTrigger: trigger,
                ...hooks.instance,
            },
        );
    }

    /**
     * The image or the boot volume. Never both: for an instance with a boot volume, Nova reports a text instead of the image's id, so
     * every run would replace the instance.
     */
    private bootSource(): Pick<openstack.compute.InstanceArgs, "imageId" | "blockDevices"> {
        const { plan, image } = this.args;
        const { bootVolume } = plan;
        if (bootVolume === undefined) return { imageId: image };
        return {
            blockDevices: [
                {
                    sourceType: "image",
                    destinationType: "volume",
                    uuid: image,
                    volumeSize: bootVolume.sizeGiB,
                    volumeType: bootVolume.type,
                    bootIndex: 0,
                    deleteOnTermination: true,
                },
            ],
        };
    }

    private attachExtraNetworks(instanceId: pulumi.Output<string>): pulumi.Resource[] {
        const { plan } = this.args;
        return plan.extraNetworks.map(({ network, address }, index) => {
            const name = `${plan.host}-${network}`;
            const port = this.createPort(name, network, address, undefined);
            return new openstack.compute.InterfaceAttach(
                this.resourceName(`${name}-attachment${index === 0 ? "" : `-${index}`}`),
                { instanceId, portId: port.id },
                this.options,
            );
        });
    }

    /** The volume is attached by a resource of its own, so it survives a replacement of the instance. */
    private createDataVolume(instanceId: pulumi.Output<string>): DataVolume | undefined {
        const { plan, confirmed, hooks } = this.args;
        const { dataVolume, failureDomain } = plan;
        if (dataVolume === undefined) return undefined;
        const { sizeGiB, type, mount, filesystem } = dataVolume;
        const name = `${plan.host}-data`;
        const volume = new openstack.blockstorage.Volume(
            this.resourceName(name),
            {
                name,
                size: sizeGiB,
                availabilityZone: failureDomain.volumeZone,
                volumeType: type,
                enableOnlineResize: true,
            },
            {
                ...this.options,
                protect: protectIf(plan.protect),
                retainOnDelete: true,
                ignoreChanges: confirmed ? [] : ["availabilityZone", "volumeType"],
            },
        );
        const attachment = new openstack.compute.VolumeAttach(
            this.resourceName(`${name}-attachment`),
            { instanceId, volumeId: volume.id },
            // A volume can only be attached once.
            { ...this.options, ...hooks.attachment, deleteBeforeReplace: true },
        );
        return pulumi.all([volume.id, attachment.device]).apply(([id, device]) => ({ id, device, mount, filesystem }));
    }

    private createFloatingIp(): openstack.networking.FloatingIp | undefined {
        const { plan } = this.args;
        if (plan.floatingIpPool === undefined) return undefined;
        const { routerInterfaces } = this.findNetwork(plan.failureDomain.network);
        return new openstack.networking.FloatingIp(
            this.resourceName(`${plan.host}-floating-ip`),
            { pool: plan.floatingIpPool, portId: this.port.id },
            { ...this.options, dependsOn: [...routerInterfaces] },
        );
    }

    private findNetwork(name: string): SiteNetwork {
        const network = this.args.networks.get(name);
        if (network === undefined) throw new Error(`the plan has no network ${name}`);
        return network;
    }
}
