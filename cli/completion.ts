/** `pulumi-mesos completion`: completion of verbs, options and stacks in the shell. */
import { PassingVerb, Verb } from "./verb";

/** Both shells call `pulumi-mesos completion words …` with the words before the cursor. */
const scripts = {
    bash: `_pulumi_mesos() {
    local IFS=$'\\n'
    COMPREPLY=($(compgen -W "$("\${COMP_WORDS[0]}" completion words "\${COMP_WORDS[@]:1:COMP_CWORD-1}" 2>/dev/null)" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _pulumi_mesos pulumi-mesos
`,
    zsh: `_pulumi_mesos() {
    local -a candidates
    candidates=("\${(@f)$("\${words[1]}" completion words "\${(@)words[2,CURRENT-1]}" 2>/dev/null)}")
    compadd -a candidates || _files
}
compdef _pulumi_mesos pulumi-mesos
`,
};

async function listStacks(folder: string): Promise<readonly string[]> {
    const { findPulumiProject, listStackFiles } = await import("../clients/pulumiProject");
    const project = findPulumiProject(folder);
    return project === undefined ? [] : listStackFiles(project);
}

/**
 * @param words those between the verb and the cursor
 * @returns nothing where the shell should offer files
 */
async function completeWords(verb: Verb, words: readonly string[]): Promise<readonly string[]> {
    const index = verb.findOperand(words);
    const subverb = verb.findSubverb(words[index]);
    if (subverb !== undefined) return completeWords(subverb, words.toSpliced(index, 1));
    // Bash makes three words of `--stack=prod`.
    const option = verb.findOptionWithValue(words.at(words.at(-1) === "=" ? -2 : -1));
    if (option?.long === "--stack") return listStacks(process.cwd());
    if (option !== undefined) return option.argChoices ?? [];
    const options = verb.createHelp().visibleOptions(verb);
    return [...(index === words.length ? verb.listSubverbNames() : []), ...options.flatMap(({ long }) => long ?? [])];
}

const exitStatuses = { 0: "success" };

const shellVerb = (shell: keyof typeof scripts, place: string) =>
    new Verb(shell, {
        summary: `print the script for ${shell}`,
        description: `Prints the completion script for ${shell}. Add this line to ${place}: \`source <(pulumi-mesos completion ${shell})\``,
        exitStatuses,
    }).action(() => void process.stdout.write(scripts[shell]));

export function completionVerb(root: Verb) {
    const printCandidates = async (words: readonly string[]): Promise<void> => {
        for (const candidate of await completeWords(root, words)) process.stdout.write(`${candidate}\n`);
    };
    return new Verb("completion", { summary: "print a completion script for bash or zsh", exitStatuses })
        .addCommand(shellVerb("bash", "`~/.bashrc`"))
        .addCommand(shellVerb("zsh", "`~/.zshrc`, after compinit"))
        .addCommand(new PassingVerb("words", "", printCandidates), { hidden: true });
}
