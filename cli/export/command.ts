/** `pulumi-mesos export ansible`. */
import { readFileSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { UsageError, UserError } from "../../common/errors";
import { formatCount, formatNames } from "../../common/wording";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { locateStack, type StackLocation } from "../../stack/location";
import { runPreview } from "../../stack/preview/runPreview";
import { wasPending } from "../../stack/preview/steps";
import { PulumiStack } from "../../stack/pulumiStack";
import { checkFolder, writeExport } from "./folder";
import { readServices } from "./services";
import type { ExportOptions } from "./verb";

function readPassword(file: string): string {
    const stats = statSync(file, { throwIfNoEntry: false });
    const subject = `--vault-password-file is "${file}"`;
    if (stats === undefined || stats.isDirectory()) throw new UsageError(`${subject}: there is no such file`);
    if (stats.isFile() && (stats.mode & 0o111) !== 0)
        throw new UsageError(`${subject}: Ansible would run it, because it is executable; fix: chmod 600 ${file}`);
    // Ansible ignores the same characters around it.
    const password = readFileSync(file, "utf8").replace(/^[ \t-\r]+|[ \t-\r]+$/g, "");
    if (password === "") throw new UsageError(`${subject}: the file is empty, and must contain a password`);
    return password;
}

/** After a refresh the state describes damaged hosts as they are, and only `up` knows how to apply a change safely. */
async function requireDeployed(location: StackLocation): Promise<void> {
    Object.assign(process.env, prepareCloudVariables(location, "preview"));
    const { failed, errors, steps } = await runPreview({ ...location, look: "no" });
    if (failed) throw new UserError(`the preview has failed; nothing was written\n${errors[0]?.message ?? ""}`);
    // For a host that was out of reach, the state has the declared settings too.
    const changed = steps.filter(
        ({ type, change, before }) => type === "mesos:index:HostConfig" && change !== "same" && !wasPending(before),
    );
    if (changed.length > 0)
        throw new UserError(
            `the stack's state differs from its declaration in ${formatNames(changed.map(({ name }) => name))}; nothing was written\n  fix: run pulumi-mesos up first, or check out the commit that was deployed`,
        );
}

export async function exportAnsible(target: string, values: ExportOptions): Promise<void> {
    if (target === "") throw new UsageError("specify the output folder");
    const passwordFile = values.vaultPasswordFile;
    const password = passwordFile === undefined ? undefined : readPassword(passwordFile);
    const location = locateStack(values, false);
    const folder = resolve(target);
    checkFolder(folder);
    const stack = new PulumiStack(location.folder, location.stack).readOnly();
    const state = await stack.exportState();
    const revealed = state === undefined || password === undefined ? [] : await stack.revealResources();
    const services = readServices(state?.text ?? "{}", revealed);
    if (services.length === 0)
        throw new UserError(`the stack ${location.stack} has no services on hosts\n  fix: run pulumi-mesos up first`);
    await requireDeployed(location);
    writeExport(folder, services, password);
    const hosts = formatCount(new Set(services.map(({ config }) => config.host)).size, "host");
    const secrets = password === undefined ? "without secrets" : "with encrypted secrets";
    const vaultOption = password === undefined ? "" : " --ask-vault-pass";
    process.stdout.write(
        `Exported ${formatCount(services.length, "service")} on ${hosts} to ${folder}, ${secrets}.\n` +
            `To see what differs, run this in that folder: ansible-playbook site.yml --check -v${vaultOption}\n`,
    );
}
