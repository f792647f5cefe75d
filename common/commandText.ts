/** Commands that messages advise. They can be pasted: Pulumi itself need not be installed, and no stack need be selected. */

let notedStack: string | undefined;

/** The stack that this process works on. In a program, Pulumi's SDK provides it. */
export function noteStack(name: string): void {
    notedStack = name;
}

/** @param verb e.g. "config set". Its further arguments can follow the result */
export function formatCommand(verb: string, stack = notedStack ?? process.env["PULUMI_NODEJS_STACK"]): string {
    return ["pulumi-mesos", verb, stack && `-s ${stack}`].filter(Boolean).join(" ");
}
