/** All verbs of `pulumi-mesos`. Help, completion and docs/commands.md come from this tree. A verb imports its code only when it runs. */
import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { autoscaleVerb } from "./autoscale/verb";
import { buildVerb } from "./build/verb";
import { captureVerb } from "./capture/verb";
import { ciVerb } from "./ci/verb";
import { completionVerb } from "./completion";
import { demoVerb } from "./demo/verb";
import { otherPulumiVerbs, pulumiVerbs } from "./engine/verb";
import { execVerb } from "./exec/verb";
import { exportVerb } from "./export/verb";
import { initVerb } from "./init/verb";
import { labVerb } from "./lab/verb";
import { unlockVerb } from "./lock/verb";
import { logsVerb } from "./logs/verb";
import { packagesVerb } from "./packages";
import { pinVerb } from "./pin/verb";
import { rebootVerb } from "./reboot/verb";
import { reportVerb } from "./report/verb";
import { adoptVerb, backupVerb, restoreVerb } from "./rescue/verb";
import { restartVerb } from "./restart/verb";
import { runVerb } from "./run/verb";
import { checkVerb, pictureVerb, planVerb } from "./site/verb";
import { sshVerb } from "./ssh/verb";
import { statusVerb } from "./status/verb";
import { tasksVerb } from "./tasks/verb";
import { PassingVerb, Verb } from "./verb";
import { whyVerb } from "./why/verb";

declare const PULUMI_MESOS_VERSION: string;

const description = `Declares and runs an Apache Mesos site. pulumi-mesos VERB --help lists the options and exit statuses of a verb.

All other commands of Pulumi work too. Pulumi's commands get their arguments unchanged, and end with Pulumi's exit status once it has started.`;

/** `help backup list` is `backup list --help`. Words that name no verb are dropped, so that asking for help never runs anything. */
async function showHelp(words: readonly string[]): Promise<void> {
    const root = createTree();
    let verb = root;
    for (const word of words) verb = verb.findSubverb(word) ?? verb;
    const path = verb === root ? words.slice(0, 1) : verb.path.slice(1);
    await root.run([...path, "--help"]);
}

export function createTree(): Verb {
    const root = new Verb("pulumi-mesos", {
        summary: "declare and run an Apache Mesos site",
        description,
        exitStatuses: {
            0: "success",
            1: "there are problems, the command was refused, or the engine is not available",
            3: "the command could not run; some verbs use 1 for that",
        },
    });
    const printVersion = (): Promise<void> => createTree().run(["--version"]);
    const groups: Record<string, CommandUnknownOpts[]> = {
        "Every day": [
            statusVerb(),
            whyVerb(),
            logsVerb(),
            tasksVerb(),
            checkVerb(),
            ...pulumiVerbs("preview", "up"),
            runVerb(),
            buildVerb(),
            restartVerb(),
        ],
        "Write and review a site": [initVerb(), captureVerb(), pinVerb(), planVerb(), pictureVerb(), reportVerb()],
        "Maintain and repair a site": [
            execVerb(),
            sshVerb(),
            rebootVerb(),
            autoscaleVerb(),
            backupVerb(),
            restoreVerb(),
            adoptVerb(),
            unlockVerb(),
            exportVerb(),
        ],
        "Pulumi's other commands": pulumiVerbs("config", "stack", "refresh", "import", "destroy"),
        "A site on this machine": [labVerb(), demoVerb()],
        Other: [ciVerb(), packagesVerb(), completionVerb(root)],
    };
    for (const [title, verbs] of Object.entries(groups))
        for (const verb of verbs) root.addCommand(verb.helpGroup(`${title}:`));
    const unlisted = [
        ...otherPulumiVerbs(),
        new PassingVerb("help", "", showHelp),
        new PassingVerb("version", "", printVersion),
    ];
    for (const verb of unlisted) root.addCommand(verb, { hidden: true });
    root.usage("VERB [options]").version(PULUMI_MESOS_VERSION, "--version", "show the version, and which engine runs");
    return root;
}
