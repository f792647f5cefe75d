/** `metadata` and `userData` of virtual machines. */
import { parseDocument } from "yaml";
import { firstLine } from "../../common/errors";
import { asObject, asString, isObject, type Json } from "../../common/json";
import { formatPath } from "../fieldPath";
import type { VirtualMachineEntry } from "../plan/hosts";
import type { Report } from "./report";

/** Nova takes 64 KiB in Base64. The text is encoded twice, and the site's keys need room too. */
const MAX_KIB = 24;
/** Of several parts with the same setting, cloud-init uses the last, which is the site's. */
const LOGIN_SETTINGS = ["ssh_authorized_keys", "disable_root", "ssh_pwauth"];

interface Fault {
    readonly message: string;
    readonly fix: string;
}

/** The site's keys go to cloud-init's default user, and to root. `users` replaces the image's list, and `user` its default user. */
function findLostLogin({ users, user }: Readonly<Record<string, Json | undefined>>, login: string): Fault | undefined {
    const entries = typeof users === "string" ? users.split(",") : [users ?? []].flat();
    const accounts = isObject(users)
        ? Object.entries(users).map(([name, one]) => ({ ...asObject(one), name }))
        : entries;
    const nameOf = (account: Json | undefined): string =>
        asString(isObject(account) ? account["name"] : account).trim();
    const hasOwnKeys = accounts.some((one) => nameOf(one) === login && "ssh_authorized_keys" in asObject(one));
    if (login === "root" || hasOwnKeys) return undefined;
    if (nameOf(user) !== "" && nameOf(user) !== login)
        return {
            message: `makes ${nameOf(user)} the default user, so the site could not log in as ${login}`,
            fix: `remove \`user\`, or set ssh.user to ${nameOf(user)}`,
        };
    if (users === undefined || user !== undefined || accounts.some((one) => nameOf(one) === "default"))
        return undefined;
    return {
        message: `has \`users\` without \`default\`, so the site could not log in as ${login}`,
        fix: "begin the list of `users` with `- default`",
    };
}

function findFault(text: string, login: string): Fault | undefined {
    if (!/^#(cloud-config\s*$|!|include|cloud-boothook)/m.test(text.split("\n")[0] ?? ""))
        return {
            message: "has no format that cloud-init knows",
            fix: "begin it with #cloud-config, or with #! for a script",
        };
    if (Buffer.byteLength(text) > MAX_KIB * 1024)
        return { message: `is larger than ${MAX_KIB} KiB`, fix: "move a part of it to a `setup` step" };
    if (/\$\{(secret|config):/.test(text))
        return {
            message: "cannot use the stack's values: every process on the machine can read the user data",
            fix: "use a `setup` step for that",
        };
    if (!text.startsWith("#cloud-config")) return undefined;
    const document = parseDocument(text);
    const [error] = document.errors;
    if (error !== undefined)
        return { message: `is not valid YAML: ${firstLine(error)}`, fix: "correct that line of the text" };
    let settings: Json;
    try {
        settings = document.toJS() as Json;
    } catch (aliasError) {
        return { message: `is not valid YAML: ${firstLine(aliasError)}`, fix: "correct that alias" };
    }
    const setting = LOGIN_SETTINGS.find((name) => document.has(name));
    return setting === undefined
        ? findLostLogin(asObject(settings), login)
        : {
              message: `sets ${setting}, which the site sets itself`,
              fix: "remove it; keys belong in ssh.authorizedKeys",
          };
}

/** @param login the user that the site logs in as */
export function checkFirstBoot(
    key: string,
    { metadata = {}, userData }: VirtualMachineEntry,
    login: string,
    report: Report,
): void {
    for (const name of Object.keys(metadata).filter((one) => one.startsWith("pulumi-mesos-")))
        report.addError(
            "METADATA_NAME",
            formatPath(["hosts", key, "metadata", name]),
            "is reserved for metadata that pulumi-mesos sets",
            {
                fix: "use a name that does not begin with pulumi-mesos-",
            },
        );
    const fault = userData === undefined ? undefined : findFault(userData, login);
    if (fault !== undefined)
        report.addError("USER_DATA", formatPath(["hosts", key, "userData"]), fault.message, { fix: fault.fix });
}
