/** Shared by the components for apps, pods and jobs. */
import * as pulumi from "@pulumi/pulumi";
import { isObject, type Json, type JsonObject } from "../../common/json";
import type { ServerArgs } from "../../provider/sdk";
import { secretsIn } from "../../site/plan/secrets";
import type { ServerPlan } from "../../site/plan/types";
import type { WorkPlan } from "../../site/plan/work";
import type { FromProgram } from "../../site/programWork";
import { fillMarks } from "./secrets";

/** Reads a secret of the site or of the stack's configuration. */
export type SecretLookup = (name: string) => pulumi.Output<string>;

/** A server, and the bastion on the way to it. */
export type RoutedServer<T extends ServerPlan = ServerPlan> = T & Pick<ServerArgs, "route">;

type AccessArgs = Pick<ServerArgs, "username" | "password" | "ca">;

/** Credential and authorities of a server, with the password in place of its name. */
const accessArgs = ({ ca, user, passwordSecret }: Omit<ServerPlan, "urls">, secret: SecretLookup): AccessArgs => ({
    ca: ca === undefined ? undefined : fillMarks(ca, secret),
    username: user,
    password: passwordSecret === undefined ? undefined : secret(passwordSecret),
});

/** Inputs for a resource of Marathon or Metronome, including the settings that only one of them has. */
export function serverArgs<T extends ServerPlan>(
    { user, passwordSecret, ca, ...settings }: T,
    secret: SecretLookup,
): Omit<T, "user" | "passwordSecret" | "ca"> & AccessArgs {
    return { ...settings, ...accessArgs({ user, passwordSecret, ca }, secret) };
}

/** URLs and access of a server, without further settings. */
export const endpointArgs = (plan: RoutedServer, secret: SecretLookup): ServerArgs => ({
    urls: plan.urls,
    route: plan.route,
    ...accessArgs(plan, secret),
});

/** The resources that a program has declared on its site. */
export interface ProgramResources {
    /** @param origin as the plan has it */
    find(origin: number): pulumi.Resource;
    /** @returns the plan with their final definitions, when the apps and pods that are declared so far are deployed */
    waitForApps(): Promise<WorkPlan>;
}

/** What a site adds to such a resource. */
export interface Completion {
    /** @default - none */
    readonly inputs?: pulumi.Inputs;
    /** With the site's defaults. @default - as declared */
    readonly definition?: JsonObject;
    /** @default - nothing */
    readonly dependsOn?: pulumi.Resource[] | Promise<pulumi.Resource[]>;
}

interface OrderedItem extends FromProgram {
    readonly name: string;
    readonly after: readonly string[];
}

/** The resources of a site's apps or jobs. Each is created once, after those in its `after`; a program has created its own. */
export class OrderedResources<T extends OrderedItem> {
    private readonly created = new Map<string, pulumi.Resource>();

    /** @param create receives an item and the resources of the items in its `after` */
    public constructor(
        private readonly program: ProgramResources | undefined,
        private readonly create: (item: T, dependencies: pulumi.Resource[]) => pulumi.Resource,
    ) {}

    /** @returns the resources that are not the program's */
    public createAll(items: readonly T[]): pulumi.Resource[] {
        return items.filter(({ origin }) => origin === undefined).map((item) => this.findOrCreate(item, items));
    }

    /** The work of workloads is not among the items, and is not awaited. */
    public listDependencies({ after }: T, items: readonly T[]): pulumi.Resource[] {
        if (after.length === 0) return [];
        const byName = new Map(items.map((item) => [item.name, item]));
        return after.flatMap((name) => byName.get(name) ?? []).map((item) => this.findOrCreate(item, items));
    }

    private findOrCreate(item: T, items: readonly T[]): pulumi.Resource {
        const existing = item.origin === undefined ? this.created.get(item.name) : this.program?.find(item.origin);
        const resource = existing ?? this.create(item, this.listDependencies(item, items));
        this.created.set(item.name, resource);
        return resource;
    }
}

/** Replaces the marks of secrets in a definition. Only texts with secrets become secrets, so a preview shows the others. */
export function fillDefinition(definition: JsonObject, secret: SecretLookup): Record<string, pulumi.Input<unknown>> {
    const fillValue = (value: Json): unknown => {
        if (Array.isArray(value)) return value.map(fillValue);
        if (isObject(value))
            return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, fillValue(item)]));
        if (typeof value !== "string" || secretsIn(value).length === 0) return value;
        return pulumi.secret(fillMarks(value, secret));
    };
    return fillValue(definition) as Record<string, pulumi.Input<unknown>>;
}

/** Resolves when the pools with these names have been changed. */
export type PoolWait = (names: readonly string[]) => Promise<unknown>;

/**
 * For `dependsOn`: also waits for the pools on which an app or job may run. They stay out of its dependencies, which would list every
 * agent in the state, and keep the engine from deleting an agent alone.
 */
export async function afterPools(
    { pools = [] }: { readonly pools?: readonly string[] },
    waitForPools: PoolWait | undefined,
    dependencies: pulumi.Resource[],
): Promise<pulumi.Resource[]> {
    await waitForPools?.(pools);
    return dependencies;
}
