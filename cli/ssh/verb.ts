import { CommandVerb } from "../commandVerb";
import { clusterOption, cwdOption, type OptionsOf, stackOption } from "../verb";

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
        .argument("<HOST>", "the host's name or address; any unique part of a name is enough")
        .argument("[COMMAND...]", "a command for the host's shell; default: a login shell")
        .option("-t, --tty", "give the command a terminal, as for top")
        .addOption(clusterOption())
        .option(
            "--json",
            "print the command's output and exit status as JSON; without a command, print how to connect to the host",
        );

export type SshOptions = OptionsOf<typeof declareSsh>;

export const sshVerb = () =>
    declareSsh().action(async (host, command, options) => {
        const { logIn } = await import("./command");
        process.exitCode = await logIn(host, command, options);
    });
