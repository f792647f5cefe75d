import type { ParseOptionsResult } from "@commander-js/extra-typings";
import { clusterOption, cwdOption, type OptionsOf, stackOption, Verb } from "../verb";

/** As with OpenSSH, options may also stand between the host or task and the command. */
export class CommandVerb extends Verb {
    public override parseOptions(args: string[]): ParseOptionsResult {
        const hostIndex = this.findOperand(args);
        const rest = args.slice(hostIndex + 1);
        const options = rest.slice(0, this.findOperand(rest));
        const dashes = options.indexOf("--");
        const command = rest.slice(dashes < 0 ? options.length : dashes + 1);
        return super.parseOptions([
            ...args.slice(0, hostIndex),
            ...(dashes < 0 ? options : options.slice(0, dashes)),
            ...args.slice(hostIndex, hostIndex + 1),
            ...command,
        ]);
    }
}

const declareSsh = () =>
    new CommandVerb("ssh", {
        summary: "log in to a host, or run a command there",
        description:
            "Logs in to a host with the user, key, host keys and bastion that `up` uses. It ends with the exit status of the command.",
        exitStatuses: {
            0: "the command has succeeded",
            2: "wrong usage, or the host is unknown",
            255: "the host could not be reached",
        },
        errorStatus: 255,
        hasTrailingCommand: true,
    })
        .addOption(stackOption())
        .addOption(cwdOption())
        .argument("<HOST>", "its name or address; a part is enough if only one name has it")
        .argument("[COMMAND...]", "for the host's shell; default: a login shell")
        .option("-t, --tty", "give the command a terminal, as for top")
        .addOption(clusterOption())
        .option(
            "--json",
            "print the command's output and exit status as JSON; without a command, how the host is reached",
        );

export type SshOptions = OptionsOf<typeof declareSsh>;

export const sshVerb = () =>
    declareSsh().action(async (host, command, options) => {
        const { logIn } = await import("./command");
        process.exitCode = await logIn(host, command, options);
    });
