/**
 * The `protect` option of a resource that a component registers. Never `false`: Pulumi takes that for an exemption from the
 * protection of the parents.
 */
export const protectIf = (condition: boolean): true | undefined => (condition ? true : undefined);
