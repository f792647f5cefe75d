/** The verbs of the command `pulumi-mesos`, and the program that runs each. */

export interface Program {
    /** Path from the package's folder. */
    readonly file: string;
    /** Arguments before those of the command line. */
    readonly args?: readonly string[];
    /** Arguments when the command line has none. */
    readonly defaults?: readonly string[];
}

export interface Verb {
    readonly summary: string;
    readonly program: Program;
    /** Programs for a second word, as in `backup list`. */
    readonly subverbs?: Readonly<Record<string, Program>>;
}

const pulumi = (summary: string, ...args: readonly string[]): Verb => ({
    summary,
    program: { file: "bin/engine.js", args },
});
const site = (verb: string): Program => ({ file: "bin/site.js", args: [verb] });
const rescue = (verb: string): Program => ({ file: "bin/rescue.js", args: [verb] });
const lab = (verb: string): Program => ({ file: "lab/lab.mjs", args: [verb] });

/** In the order of the help. */
export const verbGroups: Readonly<Record<string, Readonly<Record<string, Verb>>>> = {
    "Write and check a site": {
        init: { summary: "create the files of a new site", program: { file: "bin/init.js" } },
        check: { summary: "list every error in a stack file", program: site("check") },
        plan: { summary: "show what a stack file declares, host by host", program: site("plan") },
        picture: { summary: "draw the site as a Mermaid diagram", program: site("picture") },
        report: {
            summary: "write a page for reviewers: what the next up would do",
            program: { file: "bin/report.js" },
        },
    },
    "Run a site": {
        status: { summary: "show hosts, services and problems", program: { file: "bin/status.js" } },
        why: { summary: "explain why an app, a job or an agent does not run", program: { file: "bin/why.js" } },
        autoscale: {
            summary: "show what waits, and how elastic pools would change",
            program: { file: "bin/autoscale.js" },
        },
        build: { summary: "run a declared release build now", program: { file: "bin/build-now.js" } },
        backup: {
            summary: "back up the site; also: backup list, backup inspect",
            program: rescue("backup"),
            subverbs: { list: rescue("list"), inspect: rescue("inspect") },
        },
        restore: {
            summary: "restore what is lost; also: restore state",
            program: rescue("restore"),
            subverbs: { state: rescue("state") },
        },
        adopt: { summary: "create a stack for a running site whose state is lost", program: rescue("adopt") },
        export: {
            summary: "write an inventory, the hosts' files and a playbook: export ansible DIR",
            program: { file: "bin/export.js" },
        },
    },
    "Pulumi's own commands": {
        preview: pulumi("show the changes to a stack's resources", "preview"),
        up: pulumi("create or update the resources of a stack", "up"),
        refresh: pulumi("read the state of all resources again", "refresh"),
        destroy: pulumi("remove all resources of a stack", "destroy"),
        import: pulumi("import existing resources into a stack", "import"),
        config: pulumi("manage settings and secrets", "config"),
        stack: pulumi("manage stacks", "stack"),
        logs: pulumi("show logs of a stack's resources", "logs"),
    },
    "A site on this machine": {
        lab: {
            summary: "run a whole site on this machine; also: lab status, down, host, openstack",
            program: lab("up"),
            subverbs: {
                up: lab("up"),
                status: lab("status"),
                down: lab("down"),
                host: { file: "lab/hosts.mjs" },
                openstack: { file: "lab/openstack/openstack.mjs", defaults: ["up"] },
            },
        },
    },
    Other: {
        packages: {
            summary: "build packages of the programs that workloads need",
            program: { file: "toolchain/programs.mjs" },
        },
        completion: { summary: "print a completion script for bash or zsh", program: { file: "bin/completion.js" } },
    },
};

export const verbs: ReadonlyMap<string, Verb> = new Map(
    Object.values(verbGroups).flatMap((group) => Object.entries(group)),
);

/** Further commands of Pulumi, which are passed on as well. */
export const otherPulumiCommands: readonly string[] = [
    ...[
        "about",
        "api",
        "cancel",
        "console",
        "convert",
        "deployment",
        "env",
        "install",
        "login",
        "logout",
        "neo",
        "new",
    ],
    ...[
        "org",
        "package",
        "plugin",
        "policy",
        "pre",
        "project",
        "schema",
        "state",
        "template",
        "update",
        "watch",
        "whoami",
    ],
];

/**
 * Finds the program for a command line.
 *
 * @returns the program's file and all its arguments; undefined for an unknown verb
 */
export function findProgram([name = "", ...rest]: readonly string[]): Required<Omit<Program, "defaults">> | undefined {
    const verb = otherPulumiCommands.includes(name) ? pulumi("", name) : verbs.get(name);
    if (verb === undefined) return undefined;
    const [second = "", ...others] = rest;
    const subverbs = new Map(Object.entries(verb.subverbs ?? {}));
    const { file, args = [], defaults = [] } = subverbs.get(second) ?? verb.program;
    const given = subverbs.has(second) ? others : rest;
    return { file, args: [...args, ...(given.length === 0 ? defaults : given)] };
}
