import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import { adviseConsent, confirms } from "../../common/consent";
import { type ConnectionArgs, Machine, type MachineArgs } from "../../provider/sdk";
import { PLACED_PARTS } from "../../site/deployed/resources";
import { siteMark } from "../../site/plan/cloudNames";
import { MEMBER_TYPE } from "../../site/plan/elastic";
import { connectionThrough, type IHost } from "../shared/host";
import { waitForRegistration } from "../shared/outputs";
import { protectIf } from "../shared/protection";
import { scopedName } from "../shared/scope";
import { loginArgs, markFirstBoot } from "./firstLogin";
import { createPort, listSecurityGroupIds, type PortOwner } from "./ports";
import type { SiteNetwork } from "./siteNetwork";

interface DataVolume {
    readonly attached: NonNullable<IHost["machine"]>["volume"];
    readonly upkeep: Pick<MachineArgs, "volume" | "cluster" | "offline">;
}

/** What is known about a host's instance before the run. */
interface PresentInstance {
    /**
     * The instance is replaced if this differs from the last run: it is the id of the instance that has failed, or `NO_FAILURE`. Null,
     * for a cloud that does not answer, never replaces the instance.
     */
    readonly trigger: string | null;
    /** The name of its flavor. */
    readonly flavor: string | undefined;
    /** It stays, although it is declared differently. */
    readonly isKept: boolean;
}

export interface VirtualMachineArgs extends PortOwner {
    /** By the stack file's names. */
    readonly networks: ReadonlyMap<string, SiteNetwork>;
    /** Its first port, whose address the plan has. If the program has created it, it has no security groups. @default - it is created */
    readonly port?: openstack.networking.Port;
    /** Id of the image. */
    readonly image: pulumi.Input<string>;
    /** @default - its key pair is in Nova */
    readonly publicKeys?: readonly string[];
    /** Those of `ssh.authorizedKeys`. @default - none */
    readonly teamKeys?: readonly string[];
    /** It belongs to an elastic pool. */
    readonly isElastic: boolean;
    /** Resolves when the instance may be created or replaced. */
    readonly turn: Promise<PresentInstance>;
    /** The site's virtual machine that is the jump host. @default - a direct connection, or a jump host that the site did not create */
    readonly bastion?: IHost;
    /** The site's consents. @default - none */
    readonly confirm?: string;
}

/** Replacement trigger of an instance that has never failed. It is in people's states. */
export const NO_FAILURE = "nothing";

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
    /** The same, if the program has created the port. */
    public readonly assignedAddress: string | undefined;
    public readonly floatingIp: openstack.networking.FloatingIp | undefined;

    public constructor(private readonly args: VirtualMachineArgs) {
        const { plan, parent, project, turn } = args;
        const { host, address, failureDomain } = plan;
        this.name = host;
        this.address = address;
        const isProgramPort = args.port !== undefined && plan.isAssigned !== true;
        this.assignedAddress = isProgramPort ? address : undefined;
        const network = this.findNetwork(failureDomain.network);
        this.port = args.port ?? createPort(args, { name: host, network, address, subnet: failureDomain.subnet });
        const guards = isProgramPort ? [this.securePort()] : [];
        const mark =
            args.isElastic && plan.isAssigned
                ? new pulumi.ComponentResource(
                      MEMBER_TYPE,
                      this.resourceName(`${host}-member`),
                      {},
                      { parent, dependsOn: this.options.dependsOn },
                  )
                : undefined;
        this.warnOfIgnoredChanges();
        // Its options depend on the cloud's answer, and cannot be promises.
        const instance = pulumi
            .output(mark === undefined ? turn : waitForRegistration(mark).then(() => turn))
            .apply((present) => this.createInstance(guards, present).id);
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
            { host, instance, cloud: project.cloud, connection, metadata: plan.metadata, ...volume?.upkeep },
            { parent },
        );
        this.dependsOn = [...attachments, machine];
        this.machine = {
            instance: machine.instance,
            zone: failureDomain.name,
            connection: pulumi
                .all([connection, machine.hostKeys])
                .apply(([resolved, hostKeys]) => ({ ...resolved, hostKeys })),
            volume: volume?.attached,
        };
    }

    private get options(): pulumi.CustomResourceOptions {
        return { ...this.args.project.childOptions(), parent: this.args.parent };
    }

    private resourceName(name: string): string {
        return scopedName(this.args.project, name);
    }

    private mayMove(part: string): boolean {
        const { host } = this.args.plan;
        return part === "data" ? confirms(this.args, "data", `${host}-data`) : confirms(this.args, "move", host);
    }

    /** These changes need a consent, because they may move or lose data. */
    private warnOfIgnoredChanges(): void {
        const { plan, project, cluster } = this.args;
        const { host, failureDomain, dataVolume } = plan;
        const compare = (
            part: string,
            key: "availabilityZone" | "volumeType",
            declared: string | undefined,
            title: string,
            fix: string,
        ): void => {
            if (this.mayMove(part)) return;
            const recorded = PLACED_PARTS.read(project.findRecorded(`${host}-${part}`));
            const deployed = recorded?.outputs[key];
            if (declared !== undefined && deployed && declared !== deployed && declared !== recorded[key])
                void pulumi.log.warn(
                    `${host}: ${title} stays ${deployed}, although ${declared} is declared\n  fix: ${fix}`,
                );
        };
        compare(
            "instance",
            "availabilityZone",
            failureDomain.zone,
            "its zone",
            `to replace the machine, ${adviseConsent(cluster, "move", host)}`,
        );
        if (dataVolume === undefined) return;
        const retype = `run \`openstack volume set --retype-policy on-demand --type ${String(dataVolume.type)} ${host}-data\`, then refresh`;
        compare("data", "volumeType", dataVolume.type, "the type of its data volume", retype);
        compare(
            "data",
            "availabilityZone",
            failureDomain.volumeZone,
            "the zone of its data volume",
            `to get an empty volume there, ${adviseConsent(cluster, "data", `${host}-data`)}`,
        );
    }

    private securePort(): pulumi.Resource {
        return new openstack.networking.PortSecGroupAssociate(
            this.resourceName(`${this.name}-port-groups`),
            { portId: this.port.id, securityGroupIds: listSecurityGroupIds(this.args), enforce: true },
            // Its deletion takes all groups from the port.
            { ...this.options, deleteBeforeReplace: true },
        );
    }

    private createInstance(
        dependsOn: pulumi.Resource[],
        { trigger, flavor, isKept }: PresentInstance,
    ): openstack.compute.Instance {
        const { plan, project, image, cluster, publicKeys, teamKeys } = this.args;
        const group = project.serverGroup(plan.tier);
        return new openstack.compute.Instance(
            this.resourceName(`${plan.host}-instance`),
            {
                name: plan.host,
                flavorName: plan.flavor,
                ...this.bootSource(),
                ...loginArgs(plan, publicKeys, teamKeys),
                availabilityZone: plan.failureDomain.zone,
                networks: [{ port: this.port.id }],
                schedulerHints: group && [{ group }],
                metadata: {
                    ...plan.metadata,
                    ...markFirstBoot(plan),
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
                    "configDrive",
                    // The OpenStack plugin never reads them back, so the resource `Machine` keeps them.
                    "metadata",
                    // The plugin replaces an instance whose flavor was deleted, even if one with the same name exists.
                    ...(flavor === plan.flavor || isKept ? ["flavorName"] : []),
                    ...(isKept ? ["imageId", "blockDevices"] : []),
                    // The plugin's default would start a machine that somebody has stopped.
                    ...(plan.offline === true ? ["powerState"] : []),
                    ...(this.mayMove("instance") && !isKept ? [] : ["availabilityZone"]),
                    // OpenStack lists networks here that are attached later.
                    ...(plan.extraNetworks.length > 0 ? ["networks"] : []),
                ],
                replacementTrigger: trigger,
                ...project.hooks.instance,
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
            const port = createPort(this.args, { name, network: this.findNetwork(network), address });
            return new openstack.compute.InterfaceAttach(
                this.resourceName(`${name}-attachment${index === 0 ? "" : `-${index}`}`),
                { instanceId, portId: port.id },
                this.options,
            );
        });
    }

    /** The volume is attached by a resource of its own, so it survives a replacement of the instance. */
    private createDataVolume(instanceId: pulumi.Output<string>): DataVolume | undefined {
        const { plan, project } = this.args;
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
                ignoreChanges: this.mayMove("data") ? [] : ["availabilityZone", "volumeType"],
            },
        );
        const attachment = new openstack.compute.VolumeAttach(
            this.resourceName(`${name}-attachment`),
            { instanceId, volumeId: volume.id },
            // A volume can only be attached once.
            { ...this.options, ...project.hooks.attachment, deleteBeforeReplace: true },
        );
        return {
            attached: pulumi
                .all([volume.id, attachment.device])
                .apply(([id, device]) => ({ id, device, mount, filesystem })),
            upkeep: { volume: { id: volume.id, mount, sizeGiB }, cluster: this.args.cluster, offline: plan.offline },
        };
    }

    private createFloatingIp(): openstack.networking.FloatingIp | undefined {
        const { plan } = this.args;
        if (plan.floatingIpPool === undefined) return undefined;
        const { routerInterfaces } = this.findNetwork(plan.failureDomain.network);
        return new openstack.networking.FloatingIp(
            this.resourceName(`${plan.host}-floating-ip`),
            { pool: plan.floatingIpPool, portId: this.port.id },
            pulumi.mergeOptions(this.options, { dependsOn: [...routerInterfaces] }),
        );
    }

    private findNetwork(name: string): SiteNetwork {
        const network = this.args.networks.get(name);
        if (network === undefined) throw new Error(`the plan has no network ${name}`);
        return network;
    }
}
