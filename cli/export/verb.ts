import { type OptionsOf, stackVerb, Verb } from "../verb";

const exitStatuses = { 0: "the files are written", 1: "the export was refused, or has failed" };

const declareAnsible = () =>
    stackVerb("ansible", {
        summary: "write an inventory, the hosts' files and a playbook",
        description:
            "Writes an inventory, the files of all hosts, and a playbook that restores the hosts to the state in which the last up left them.",
        changesSite: false,
        exitStatuses,
        errorStatus: 1,
    })
        .argument("<DIR>", "the output folder")
        .option(
            "--vault-password-file <FILE>",
            "also write the files with secrets, encrypted for Ansible Vault with the password in FILE",
        );

export type ExportOptions = OptionsOf<typeof declareAnsible>;

export const exportVerb = () =>
    new Verb("export", {
        summary: "write the site for another tool: export ansible DIR",
        description: "Writes the site for another tool.",
        exitStatuses,
    }).addCommand(
        declareAnsible().action(async (folder, options) => {
            const { exportAnsible } = await import("./command");
            await exportAnsible(folder, options);
        }),
    );
