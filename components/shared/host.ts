/** A host as the components of services see it, registered or virtual. */
import * as pulumi from "@pulumi/pulumi";
import type { ConnectionArgs, RouteArgs } from "../../provider/sdk";
import { type Connection, hasBastion, type Route } from "../../clients/ssh/connection";

/** A host that can run services. */
export interface IHost {
    readonly name: string;
    /** Resources that must exist before the host can be reached; empty for a registered host. */
    readonly dependsOn: readonly pulumi.Resource[];
    /** @default - a registered host */
    readonly machine?: {
        /** Nova's id. */
        readonly instance: pulumi.Input<string>;
        /** Name of the failure domain. */
        readonly zone: string;
        readonly connection: ConnectionArgs;
        /** The data volume. @default - data is on the machine's own disk */
        readonly volume?: pulumi.Input<{ id: string; device: string; mount: string; filesystem: string }>;
    };
}

/** A host that a program passes to components: a `BareMetalHost` or an `OpenStackHost`. */
export interface DeclaredHost extends IHost {
    readonly declaration: {
        /** For messages. */
        readonly title: string;
        /** Its entry under `hosts`. */
        readonly fields: object;
        readonly bastion?: DeclaredHost;
        /** Of its project in OpenStack. @default - the site creates one */
        readonly provider?: pulumi.ProviderResource;
    };
    /** Parent of its machine. @default - it is a registered host */
    readonly component?: pulumi.Resource;
    /** Called when a site takes it. @param created resolves when the site has registered its resources */
    join?(created: Promise<unknown>): void;
}

/** The entry under `hosts` of a host whose bastion is given as a host. */
export function hostFields(
    kind: string,
    { bastion, ...fields }: { readonly bastion?: DeclaredHost; readonly ssh?: object },
): object {
    return { kind, ...fields, ssh: bastion === undefined ? fields.ssh : { ...fields.ssh, bastion: bastion.name } };
}

/**
 * Completes a connection whose jump host is a virtual machine of the site: its floating IP address and its host keys are known
 * only when it exists.
 *
 * @param bastion the jump host; undefined for a direct connection
 * @returns the same connection if the jump host is not a virtual machine of the site
 */
export function connectionThrough<T extends Pick<Connection, "jump">>(
    bastion: IHost | undefined,
    connection: T,
): Omit<T, "jump"> & Pick<ConnectionArgs, "jump"> {
    const { jump } = connection;
    const machine = bastion?.machine;
    if (jump === undefined || machine === undefined) return connection;
    return {
        ...connection,
        jump: pulumi.output(machine.connection).apply((resolved) => ({ ...resolved, host: jump.host })),
    };
}

/** @returns undefined for a route without a bastion or gateways */
export const routeArgs = (route: Route, hosts: ReadonlyMap<string, IHost>): RouteArgs | undefined =>
    hasBastion(route) || route.gateways !== undefined
        ? connectionThrough(hosts.get(route.jump?.host ?? ""), route)
        : undefined;
