import * as pulumi from "@pulumi/pulumi";
import { factsFromFlags, normalizeApp, normalizePod } from "../../definitions/marathon";
import { isResident } from "../../definitions/marathon/defaults";
import { hasMesosCheck } from "../../definitions/marathon/upgrade";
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
import type { WorkItem, WorkPlan } from "../../site/plan/work";
import { adoptImported } from "../shared/imported";
import { waitForRegistration, waitWithoutDependency } from "../shared/outputs";
import { protectIf } from "../shared/protection";
import type { IScheduler } from "../shared/schedulerService";
import { areVolumesGuarded, declaredDeployment } from "../shared/volumeGuard";
import {
    afterPools,
    type Completion,
    fillDefinition,
    OrderedResources,
    type PoolWait,
    type ProgramResources,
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
    /** @default - the stack file declares all work */
    readonly program?: ProgramResources;
}

export type MarathonItemArgs = Pick<
    MarathonWorkArgs,
    "server" | "secret" | "agents" | "mesos" | "cluster" | "confirm" | "balancers" | "sharesMarathon"
>;

/** All that a site gives an app or pod besides its definition. */
export type ItemInputs = Omit<MarathonDefinitionArgs, "definition" | "confirmed">;

type DeploymentArgs = Pick<MarathonDefinitionArgs, "server" | "timeoutSec" | "onFailure" | "crashLoopSec">;

function deploymentArgs({ server: plan, secret }: MarathonItemArgs): DeploymentArgs {
    const { timeoutSec, onFailure, crashLoopSec, ...server } = plan;
    return { server: serverArgs(server, secret), timeoutSec, onFailure, crashLoopSec };
}

function balancerArgs({ addressPeers }: WorkItem, { balancers }: MarathonItemArgs): ItemInputs["balancers"] {
    if (addressPeers === undefined || balancers === undefined) return undefined;
    const { urls, route, group, hasTls } = balancers;
    return { urls, route, group, hasTls, sharesWith: addressPeers.length === 0 ? undefined : addressPeers };
}

/**
 * @param item undefined if nothing is known of it
 * @param items all that are declared
 */
function itemInputs(item: WorkItem | undefined, args: MarathonItemArgs, items: readonly WorkItem[]): ItemInputs {
    const common = { ...deploymentArgs(args), agents: args.agents, shared: args.sharesMarathon };
    if (item === undefined) return common;
    const balancers = balancerArgs(item, args);
    if (!isResident(item.definition))
        return { ...common, balancers, mesos: hasMesosCheck(item.definition) ? args.mesos : undefined };
    const volumeApps = items.filter(({ definition }) => isResident(definition)).map(({ id }) => id);
    return { ...common, balancers, mesos: args.mesos, cluster: args.cluster, volumeApps };
}

export function itemOptions(
    { id, definition, isHandedOver }: Pick<WorkItem, "id" | "definition" | "isHandedOver">,
    { cluster, confirm }: Pick<MarathonItemArgs, "cluster" | "confirm">,
): pulumi.CustomResourceOptions {
    const handedOver = isHandedOver && { retainOnDelete: true, protect: false };
    if (!isResident(definition)) return { ...handedOver };
    const isRemovable = cluster !== undefined && (areVolumesGuarded() || confirms({ cluster, confirm }, "volumes", id));
    return {
        // Marathon deletes the volumes with the app.
        protect: protectIf(!isRemovable),
        // After `up --replace`, the engine would otherwise try the refused deletion again in every run.
        deleteBeforeReplace: true,
        ...handedOver,
    };
}

/** An app that asks for load balancers waits until this run has changed them. */
const waitForBalancers = ({ addressPeers }: WorkItem, { balancers }: MarathonItemArgs): Promise<void> | undefined =>
    addressPeers && balancers?.changed.then(() => undefined);

/** Tells the check of volumes about an app or pod. */
function declareItem(
    { kind, definition }: WorkItem,
    { server }: MarathonItemArgs,
    parent: pulumi.Resource | undefined,
): void {
    const facts = { ...factsFromFlags(server), enforcedGroups: server.enforcedGroups };
    const normal = (kind === "app" ? normalizeApp : normalizePod)(definition, facts);
    // A default role may come from the running server, whose flags and groups the plugin reads.
    const isRoleKnown = definition["role"] !== undefined || normal["role"] !== facts.role;
    declaredDeployment(parent).items.push({ kind, definition: isRoleKnown ? normal : omitKeys(normal, "role") });
}

/** Registers one app or pod. @param items all that are declared with it */
export function createMarathonItem(
    item: WorkItem,
    args: MarathonItemArgs,
    opts: pulumi.CustomResourceOptions,
    items: readonly WorkItem[] = [],
): pulumi.CustomResource {
    const definition = fillDefinition(item.definition, args.secret);
    const Item = item.kind === "app" ? MarathonApp : MarathonPod;
    declareItem(item, args, opts.parent);
    const options = { ...opts, ...itemOptions(item, args) };
    const changed = waitForBalancers(item, args);
    return new Item(
        scopedName(opts.parent, item.name),
        { ...itemInputs(item, args, items), definition },
        changed ? pulumi.mergeOptions(options, { dependsOn: waitWithoutDependency(changed) }) : options,
    );
}

/** The site's groups, apps and pods on one Marathon. An app is deployed after those in its `dependencies`. */
export class MarathonWork extends pulumi.ComponentResource {
    readonly #args: MarathonWorkArgs;
    readonly #groups: readonly pulumi.Resource[];
    readonly #resources: OrderedResources<WorkItem>;

    public constructor(name: string, args: MarathonWorkArgs, opts?: pulumi.ComponentResourceOptions) {
        super("pulumi-mesos:marathon:MarathonWork", name, {}, adoptImported(opts));
        const { service, items } = args;
        this.#args = args;
        this.#groups = args.groups
            .filter(({ origin }) => origin === undefined)
            .map(
                ({ id, dependencies, members, enforceRole }) =>
                    new MarathonGroup(
                        scopedName(this, id.slice(1)),
                        { server: deploymentArgs(args).server, groupId: id, dependencies, members, enforceRole },
                        { parent: this, dependsOn: [...service.ready] },
                    ),
            );
        this.#resources = new OrderedResources(args.program, (item, dependencies) =>
            createMarathonItem(item, args, { parent: this, dependsOn: this.waitFor(item, dependencies, args) }, items),
        );
        const apps = this.#resources.createAll(items);
        for (const item of items) if (item.origin !== undefined) declareItem(item, args, this);
        this.registerOutputs(args.sharesMarathon === true ? this.recordOwner(apps).then(() => ({})) : {});
    }

    /** Of the program's groups, only one that decides the app's role is awaited: another may depend on its members. */
    private waitFor(item: WorkItem, dependencies: readonly pulumi.Resource[], { groups }: Pick<WorkPlan, "groups">) {
        const { service, program, waitForPools } = this.#args;
        const enforcing = groups.flatMap(({ id, enforceRole, origin }) =>
            origin !== undefined && enforceRole === true && item.id.startsWith(`${id}/`)
                ? (program?.find(origin) ?? [])
                : [],
        );
        return afterPools(item, waitForPools, [...service.ready, ...this.#groups, ...enforcing, ...dependencies]);
    }

    /** For an app or pod of the program. @param item undefined if `work` lacks it */
    public complete(item: WorkItem | undefined, work: WorkPlan): Completion {
        const inputs = itemInputs(item, this.#args, work.items);
        if (item === undefined) return { inputs };
        const dependencies = this.waitFor(item, this.#resources.listDependencies(item, work.items), work);
        const dependsOn = Promise.all([dependencies, waitForBalancers(item, this.#args)]).then(([all]) => all);
        return { inputs, definition: item.definition, dependsOn };
    }

    /**
     * After the apps, so that a run which refuses one does not claim it. Until then the group is no child of the site, on which a
     * program's app may depend.
     */
    private async recordOwner(apps: readonly pulumi.Resource[]): Promise<void> {
        const args = this.#args;
        await Promise.allSettled(apps.map(waitForRegistration));
        const { items } = (await args.program?.waitForApps()) ?? args;
        const dependencies = items.flatMap(({ id, isHandedOver }) => (isHandedOver ? [] : id)).sort();
        if (dependencies.length === 0) return;
        const groupId = ownerGroupOf(
            { project: pulumi.getProject(), stack: pulumi.getStack() },
            args.cluster ?? "site",
        );
        new MarathonGroup(
            scopedName(this, "pulumi-mesos-owner"),
            { server: deploymentArgs(args).server, groupId, dependencies },
            { parent: this },
        );
    }
}
