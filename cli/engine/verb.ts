/** Pulumi's own commands in the command tree. */
import { hasFlag, readArguments, STACK_REMOVALS, WRITING_COMMANDS } from "../../stack/engine/arguments";
import type { FindChange } from "../siteChange";
import { cwdOption, PassingVerb, stackOption } from "../verb";

const SUMMARIES = {
    preview: "show the changes to a stack's resources",
    up: "create or update the resources of a stack",
    refresh: "read the state of all resources again",
    destroy: "remove all resources of a stack",
    import: "import existing resources into a stack",
    config: "manage settings and secrets",
    stack: "manage stacks",
};

/** Follows Pulumi's own. */
const UP_HELP = `
With pulumi-mesos:
  A change that would lose data, tasks or a quorum is refused. The refusal names
  a consent, which allows that one effect (docs/consents.md):

      PULUMI_MESOS_CONFIRM=prod:outage:zookeeper pulumi-mesos up -s prod

  In a terminal, PULUMI_MESOS_DISPLAY=pulumi selects Pulumi's own display.
`;

const OTHERS = [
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
];

/** `cancel` is not among them: it frees Pulumi's own lock. */
const CHANGING_COMMANDS = [...WRITING_COMMANDS, "import", "watch", "state", "stack"];
const STACK_CHANGES = [...STACK_REMOVALS, "import", "rename", "change-secrets-provider"];

const findChangeOf =
    (name: string): FindChange =>
    (_, args) => {
        const given = readArguments([name, ...args]);
        const [verb = "", operand] = given.words;
        if (hasFlag(given, "--help", "h") || hasFlag(given, "--preview-only")) return undefined;
        if (name === "stack" && !STACK_CHANGES.includes(verb)) return undefined;
        const named = name === "stack" && STACK_REMOVALS.includes(verb) ? operand : undefined;
        return { stack: given.stack ?? named, cwd: given.cwd };
    };

/** Pulumi reads the options. Those declared here are only for completion. */
const pulumiVerb = (name: string, summary: string) =>
    new PassingVerb(
        name,
        summary,
        async (args) => {
            const { runPulumiVerb } = await import("../passThrough");
            await runPulumiVerb([name, ...args]);
            if (name === "up" && hasFlag(readArguments([name, ...args]), "--help", "h")) process.stdout.write(UP_HELP);
        },
        CHANGING_COMMANDS.includes(name) ? findChangeOf(name) : undefined,
    )
        .addOption(stackOption())
        .addOption(cwdOption());

export const pulumiVerbs = (...names: (keyof typeof SUMMARIES)[]) =>
    names.map((name) => pulumiVerb(name, SUMMARIES[name]));

/** The commands that the help does not list. */
export const otherPulumiVerbs = () => OTHERS.map((name) => pulumiVerb(name, `run pulumi ${name}`));
