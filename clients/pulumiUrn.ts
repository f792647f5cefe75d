/** The parts of a URN, the engine's name of a resource. */

/** The name in the program. */
export const nameOf = (urn: string): string => urn.slice(urn.lastIndexOf("::") + 2);

/** The type without those of the parents, e.g. `mesos:index:HostConfig`. */
export const typeOf = (urn: string): string => urn.split("::")[2]?.split("$").pop() ?? "";

/** The types and the name, which identify a resource within its stack. A backup may come from a stack with another name. */
export const withoutStack = (urn: string): string => urn.split("::").slice(2).join("::");

export const projectOf = (urn: string): string => urn.split("::")[1] ?? "";

/** A URN is `urn:pulumi:STACK::PROJECT::TYPE::NAME`. */
export const stackOf = (urn: string): string => urn.split(":")[2] ?? "";
