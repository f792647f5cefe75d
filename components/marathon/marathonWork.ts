import * as pulumi from "@pulumi/pulumi";
import { factsFromFlags, normalizeApp, normalizePod } from "../../clients/marathon/definitions";
import { isResident } from "../../clients/marathon/definitions/defaults";
import { hasMesosCheck } from "../../clients/marathon/definitions/upgrade";
import { ownerGroupOf } from "../../clients/marathon/owners";
import { confirms } from "../../common/consent";
import { omitKeys } from "../../common/json";
import {
    MarathonApp,
    type MarathonDefinitionArgs,
    MarathonGroup,
    MarathonPod,
    type MastersArgs,
    type RouteArgs,
} from "../../provider/sdk";
import type { WorkPlan } from "../../site/plan/work";
import { adoptImported } from "../shared/imported";
import { waitForRegistration, waitWithoutDependency } from "../shared/outputs";
import { protectIf } from "../shared/protection";
import type { IScheduler } from "../shared/schedulerService";
import { areVolumesGuarded, declaredDeployment } from "../shared/volumeGuard";
import {
    afterPools,
    createInOrder,
    fillDefinition,
    type PoolWait,
    type RoutedServer,
    type SecretLookup,
    serverArgs,
} from "../shared/work";
import { scopedName } from "../shared/scope";

export interface MarathonWorkArgs {
    /** Access to Marathon, and how its deployments are awaited. */
    readonly server: RoutedServer<NonNullable<WorkPlan["marathon"]>>;
    readonly groups: WorkPlan["groups"];
    readonly items: WorkPlan["items"];
    /** Reads the secrets that definitions and `server` name. */
    readonly secret: SecretLookup;
    readonly service: IScheduler;
    /** @default - changes of pools are not awaited */
    readonly waitForPools?: PoolWait;
    /**
     * Masters whose agents must have room for the apps and pods; a preview warns otherwise.
     * @default - running agents are not checked: the stack file declares them
     */
    readonly agents?: MastersArgs;
    /** Masters that are asked for orphaned volumes, and why health checks fail. @default - those of `agents` */
    readonly mesos?: MastersArgs;
    /** @default - items with persistent volumes are protected */
    readonly cluster?: string;
    /** The declaration's consents. @default - none */
    readonly confirm?: string;
    /** Another stack runs Marathon, so this one records which apps are its own. @default false */
    readonly sharesMarathon?: boolean;
    /** Load balancers that must serve the apps which ask for them. @default - none is asked */
    readonly balancers?: WorkPlan["balancers"] & {
        readonly route?: RouteArgs | undefined;
        /** Resolves when this run has changed them. */
        readonly changed: Promise<unknown>;
    };
}

export type MarathonItemArgs = Pick<
    MarathonWorkArgs,
    "server" | "secret" | "agents" | "mesos" | "cluster" | "confirm" | "balancers" | "sharesMarathon"
>;

type DeploymentArgs = Pick<MarathonDefinitionArgs, "server" | "timeoutSec" | "onFailure" | "crashLoopSec">;

function deploymentArgs({ server: plan, secret }: MarathonItemArgs): DeploymentArgs {
    const { timeoutSec, onFailure, crashLoopSec, ...server } = plan;
    return { server: serverArgs(server, secret), timeoutSec, onFailure, crashLoopSec };
}

function balancerArgs(
    { addressPeers }: WorkPlan["items"][number],
    { balancers }: MarathonItemArgs,
): MarathonDefinitionArgs["balancers"] {
    if (addressPeers === undefined || balancers === undefined) return undefined;
    const { urls, route, group, hasTls } = balancers;
    return { urls, route, group, hasTls, sharesWith: addressPeers.length === 0 ? undefined : addressPeers };
}

/** Tells the check of volumes about an app or pod. */
function declareItem(
    { kind, definition }: WorkPlan["items"][number],
    { server }: MarathonItemArgs,
    parent: pulumi.Resource | undefined,
): void {
    const facts = { ...factsFromFlags(server), enforcedGroups: server.enforcedGroups };
    const normal = (kind === "app" ? normalizeApp : normalizePod)(definition, facts);
    // A default role may come from the running server, whose flags and groups the plugin reads.
    const isRoleKnown = definition["role"] !== undefined || normal["role"] !== facts.role;
    declaredDeployment(parent).items.push({ kind, definition: isRoleKnown ? normal : omitKeys(normal, "role") });
}

/** Registers one app or pod. @param volumeApps ids of all apps with persistent volumes */
export function createMarathonItem(
    item: WorkPlan["items"][number],
    args: MarathonItemArgs,
    opts: pulumi.CustomResourceOptions,
    volumeApps: readonly string[] = [],
): pulumi.CustomResource {
    const definition = fillDefinition(item.definition, args.secret);
    const Item = item.kind === "app" ? MarathonApp : MarathonPod;
    const hasVolumes = isResident(item.definition);
    const { cluster, confirm } = args;
    const isRemovable =
        cluster !== undefined && (areVolumesGuarded() || confirms({ cluster, confirm }, "volumes", item.id));
    const volumeArgs = hasVolumes ? { cluster, volumeApps } : {};
    const volumeOpts = {
        // Marathon deletes the volumes with the app.
        protect: protectIf(!isRemovable),
        // After `up --replace`, the engine would otherwise try the refused deletion again in every run.
        deleteBeforeReplace: true,
    };
    const mesos = hasVolumes || hasMesosCheck(item.definition) ? args.mesos : undefined;
    declareItem(item, args, opts.parent);
    const balancers = balancerArgs(item, args);
    const ownOpts = item.isHandedOver ? { retainOnDelete: true, protect: false } : {};
    const options = { ...opts, ...(hasVolumes && volumeOpts), ...ownOpts };
    const changed = balancers && args.balancers?.changed.then(() => undefined);
    return new Item(
        scopedName(opts.parent, item.name),
        {
            ...deploymentArgs(args),
            definition,
            agents: args.agents,
            mesos,
            ...volumeArgs,
            balancers,
            shared: args.sharesMarathon,
        },
        changed ? pulumi.mergeOptions(options, { dependsOn: waitWithoutDependency(changed) }) : options,
    );
}

/** The site's groups, apps and pods on one Marathon. An app is deployed after those in its `dependencies`. */
export class MarathonWork extends pulumi.ComponentResource {
    public constructor(name: string, args: MarathonWorkArgs, opts?: pulumi.ComponentResourceOptions) {
        super("pulumi-mesos:marathon:MarathonWork", name, {}, adoptImported(opts));
        const { service, items } = args;
        const { server } = deploymentArgs(args);
        const groups = args.groups.map(
            ({ id, dependencies, members, enforceRole }) =>
                new MarathonGroup(
                    scopedName(this, id.slice(1)),
                    { server, groupId: id, dependencies, members, enforceRole },
                    { parent: this, dependsOn: [...service.ready] },
                ),
        );
        const volumeApps = items.filter(({ definition }) => isResident(definition)).map(({ id }) => id);
        const resources = createInOrder(items, (item, dependencies) =>
            createMarathonItem(
                item,
                args,
                {
                    parent: this,
                    dependsOn: afterPools(item, args.waitForPools, [...service.ready, ...groups, ...dependencies]),
                },
                volumeApps,
            ),
        );
        if (args.sharesMarathon === true) this.recordOwner(args, resources);
        this.registerOutputs({});
    }

    /** After the apps, so that a run which refuses one does not claim it. */
    private recordOwner(args: MarathonWorkArgs, apps: readonly pulumi.Resource[]): void {
        const dependencies = args.items.flatMap(({ id, isHandedOver }) => (isHandedOver ? [] : id)).sort();
        if (dependencies.length === 0) return;
        const groupId = ownerGroupOf(
            { project: pulumi.getProject(), stack: pulumi.getStack() },
            args.cluster ?? "site",
        );
        const deployed = Promise.allSettled(apps.map(waitForRegistration)).then(() => undefined);
        new MarathonGroup(
            scopedName(this, "pulumi-mesos-owner"),
            { server: deploymentArgs(args).server, groupId, dependencies },
            { parent: this, dependsOn: waitWithoutDependency(deployed) },
        );
    }
}
