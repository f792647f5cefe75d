/** `metadata` and `userData` of virtual machines. */
import { parseDocument } from "yaml";
import { firstLine } from "../../common/errors";
import { formatPath } from "../fieldPath";
import type { VirtualMachineEntry } from "../plan/hosts";
import type { Report } from "./report";

/** Nova takes 64 KiB in Base64. The text is encoded twice, and the site's keys need room too. */
const MAX_KIB = 24;
/** Of several parts with the same setting, cloud-init uses the last, which is the site's. */
const LOGIN_SETTINGS = ["ssh_authorized_keys", "disable_root", "ssh_pwauth"];

function findFault(text: string): { readonly message: string; readonly fix: string } | undefined {
    if (!/^#(cloud-config\s*$|!|include|cloud-boothook)/m.test(text.split("\n")[0] ?? ""))
        return {
            message: "has no format that cloud-init knows",
            fix: "begin it with #cloud-config, or with #! for a script",
        };
    if (Buffer.byteLength(text) > MAX_KIB * 1024)
        return { message: `is larger than ${MAX_KIB} KiB`, fix: "move a part of it to a `setup` step" };
    if (/\$\{(secret|config):/.test(text))
        return {
            message: "cannot use the stack's values: every process on the machine can read it",
            fix: "use a `setup` step for that",
        };
    if (!text.startsWith("#cloud-config")) return undefined;
    const document = parseDocument(text);
    const [error] = document.errors;
    if (error !== undefined)
        return { message: `is not valid YAML: ${firstLine(error)}`, fix: "correct that line of the text" };
    const setting = LOGIN_SETTINGS.find((name) => document.has(name));
    return setting === undefined
        ? undefined
        : {
              message: `sets ${setting}, which the site sets itself`,
              fix: "remove it; keys belong in ssh.authorizedKeys",
          };
}

export function checkFirstBoot(key: string, { metadata = {}, userData }: VirtualMachineEntry, report: Report): void {
    for (const name of Object.keys(metadata).filter((one) => one.startsWith("pulumi-mesos-")))
        report.addError(
            "METADATA_NAME",
            formatPath(["hosts", key, "metadata", name]),
            "is reserved for the site's own marks",
            {
                fix: "use a name that does not begin with pulumi-mesos-",
            },
        );
    const fault = userData === undefined ? undefined : findFault(userData);
    if (fault !== undefined)
        report.addError("USER_DATA", formatPath(["hosts", key, "userData"]), fault.message, { fix: fault.fix });
}
