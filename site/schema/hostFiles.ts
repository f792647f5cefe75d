/** `hostFiles`: hosts that are listed outside the stack file. */
import * as z from "zod";
import { nonEmptyText } from "./values";

const variable = (field: string, otherwise = "none") =>
    nonEmptyText(`Variable with a host's \`${field}\`. Default: ${otherwise}.`).optional();

const hostFileSchema = z
    .discriminatedUnion("kind", [
        z.strictObject({
            kind: z.literal("hosts").describe("A YAML or JSON file with the same entries as `hosts`."),
            path: nonEmptyText("The file, relative to the project's folder."),
            group: nonEmptyText(
                'Group name for all hosts of this entry. A list of hosts can refer to the group as `"@NAME"`. Default: none.',
            ).optional(),
        }),
        z.strictObject({
            kind: z
                .literal("ansible")
                .describe(
                    'An Ansible inventory of machines that already exist. A list of hosts can refer to its groups as `"@NAME"`.',
                ),
            path: nonEmptyText("The file or folder, as for `ansible -i`, relative to the project's folder."),
            playbookDir: nonEmptyText(
                "The folder in which you run Ansible, relative to the project's folder. Its `group_vars` and `host_vars` are read too, as are the user, port and key in its `ansible.cfg`. Default: none.",
            ).optional(),
            groups: z
                .array(z.string().min(1))
                .min(1)
                .optional()
                .describe("Only the hosts of these groups belong to the site. Default: all."),
            variables: z
                .strictObject({
                    address: variable("address", "`ansible_host`, or else the host's name"),
                    sshAddress: variable("ssh.address", "none, so SSH connects to `address`"),
                    zone: variable("zone"),
                    region: variable("region"),
                    hostname: variable("hostname"),
                    protect: variable("protect"),
                    offline: variable("offline"),
                })
                .optional()
                .describe("Which variables of the inventory hold the fields of a host."),
        }),
    ])
    .describe("A file of hosts.");

export const hostFilesSchema = z
    .array(hostFileSchema)
    .optional()
    .describe(
        "Files with further hosts. Pulumi's limit of 128 KiB for the configuration does not apply to them. Default: none.",
    );

export type HostFile = z.output<typeof hostFileSchema>;
