/** Flags with the names of the real program: `--name value`, or MARATHON_NAME in the environment. The value of a boolean flag is "". */
import { isIgnoredFlag, isSwitch, marathonFlags } from "../../clients/marathon/flags";

export type Flags = ReadonlyMap<string, string>;

/** @throws {Error} when a word is not a flag, or a flag is given twice */
export function readFlags(prefix: string, argv: readonly string[], env: NodeJS.ProcessEnv): Flags {
    const flags = new Map<string, string>();
    for (const [name, value] of Object.entries(env)) {
        if (name.startsWith(prefix)) {
            flags.set(name.slice(prefix.length).toLowerCase(), value ?? "");
        }
    }
    for (let at = 0; at < argv.length; at++) {
        const [word = "", inline] = (argv[at] ?? "").split(/=(.*)/s);
        if (!word.startsWith("--")) {
            throw new Error(`"${word}" is not a flag: flags have the form --name value`);
        }
        const name = word.slice(2);
        if (flags.has(name)) {
            throw new Error(`--${name} is given twice: use either the flag or ${prefix}${name.toUpperCase()}`);
        }
        const next = argv[at + 1];
        const takes = inline === undefined && next !== undefined && !next.startsWith("--");
        flags.set(name, inline ?? (takes ? next : ""));
        at += takes ? 1 : 0;
    }
    return flags;
}

/** @throws {Error} for a flag on which the real Marathon exits */
export function checkMarathonFlags(flags: Flags): void {
    for (const [name, value] of flags) {
        if (isIgnoredFlag(name)) continue;
        const type = marathonFlags.get(name);
        if (type === undefined) throw new Error(`--${name} is not a flag of Marathon`);
        if (isSwitch(name) && value !== "") throw new Error(`--${name} takes no value`);
        if (!type.accepts(value)) throw new Error(`--${name} takes ${type.allowed}`);
    }
}

export const numberFlag = (flags: Flags, name: string, otherwise: number): number => {
    const text = flags.get(name);
    const value = Number(text ?? otherwise);
    if (text === "" || Number.isNaN(value)) {
        throw new Error(`--${name} is "${text ?? ""}": must be a number`);
    }
    return value;
};
