/**
 * Which stack owns which apps on a shared Marathon. Any field of an app would restart its tasks, so the record is an empty group for
 * each stack, whose `dependencies` list the apps. They order only a group's members (applicationDependencies in RootGroup.scala).
 */

const PREFIX = "/pulumi-mesos-owner.";

export interface StackName {
    readonly project: string;
    readonly stack: string;
}

export interface Owner {
    readonly group: string;
    readonly apps: ReadonlySet<string>;
}

const toLabel = (name: string): string => (name.toLowerCase().match(/[a-z0-9]+/g) ?? ["x"]).join("-");

const prefixOf = ({ project, stack }: StackName): string => `${PREFIX}${toLabel(project)}.${toLabel(stack)}.`;

/** @param cluster tells the sites of one program apart */
export const ownerGroupOf = (name: StackName, cluster: string): string => `${prefixOf(name)}${cluster}`;

export const isOwnerGroup = (id: string): boolean => id.startsWith(PREFIX);

/** @param groups those at the top */
export const listOwners = (groups: readonly { id: string; dependencies: readonly string[] }[]): Owner[] =>
    groups
        .filter(({ id }) => isOwnerGroup(id))
        .map(({ id, dependencies }) => ({ group: id, apps: new Set(dependencies) }));

export const findOtherOwner = (owners: readonly Owner[], id: string, own: StackName): Owner | undefined =>
    owners.find(({ group, apps }) => apps.has(id) && !group.startsWith(prefixOf(own)));

export function nameOwner({ group }: Owner): string {
    const [project, stack] = group.slice(PREFIX.length).split(".");
    return `the stack ${stack} of the project ${project}`;
}
