/** The unit of a master or an agent, and the scripts through which it starts Mesos. */
import { basename } from "node:path";
import type { Escape } from "../../common/formats/escapes";
import { renderTemplate } from "../render/templates";
import type { Distribution, SiteConfig } from "../schema";
import { mesosProgram } from "./distribution";
import { environmentFile, type Flags, managedFile } from "./files";
import { addressLauncher, launcherPath } from "./launchers";
import { secretFlags } from "./mesosSecrets";
import { agentPaths, masterPaths } from "./paths";
import { markPattern, secretMark } from "./secrets";
import type { ManagedFile } from "./types";

export interface MesosUnit {
    readonly kind: "master" | "agent";
    readonly distribution: Distribution;
    /** As the stack file has them. */
    readonly flags: Flags;
    /** The host's `address` is a DNS name. */
    readonly hasDnsName: boolean;
    /** Files that flags refer to, and whose content Mesos logs. @default - none */
    readonly loggedFiles?: readonly ManagedFile[];
    /** Units that start and stop with an agent, by path. @default - none */
    readonly companions?: Readonly<Record<string, ManagedFile>>;
}

/** A line for each form in which the secrets of these texts can reach the log. Mesos writes JSON anew. */
function listMasks(texts: readonly string[]): string {
    const lines = Array.from(texts.join("\n").matchAll(markPattern)).flatMap(([, name = "", suffix = ""]) => {
        const escapes = suffix.split(":").slice(1) as Escape[];
        const forms: Escape[][] = [[], ["json"], escapes];
        return forms.map((form) => `${[name, ...form].join(".")}=${secretMark(name, form)}\n`);
    });
    return [...new Set(lines)].join("");
}

export function mesosUnitFiles(site: SiteConfig, unit: MesosUnit): Record<string, ManagedFile> {
    const { kind, distribution, hasDnsName, loggedFiles = [], companions = {} } = unit;
    const name = `mesos-${kind}`;
    const paths = kind === "agent" ? agentPaths : masterPaths;
    const flags = secretFlags(unit.flags);
    const hasSecretFlags = Object.keys(flags).length > 0;
    const masks = listMasks([...Object.values(flags).map(String), ...loggedFiles.map(({ content }) => content)]);
    const launchers = {
        [launcherPath(name)]: managedFile(renderTemplate("mesos-launch", { program: name }), "0755"),
    };
    // A file with secrets is hidden in previews, so the other flags are not in it.
    const files = hasSecretFlags ? { [paths.secretFlags]: environmentFile(name, "mesos", flags) } : {};
    const environmentFiles = [paths.env, ...Object.keys(files)];
    if (masks !== "") {
        const script = renderTemplate("masked-launch", { name, list: paths.masks });
        launchers[launcherPath(`${name}-masked`)] = managedFile(script, "0755");
        files[paths.masks] = managedFile(masks);
    }
    if (kind === "master" && !site.masters.logAutoInitialize)
        launchers[launcherPath(`${name}-registry`)] = managedFile(renderTemplate("registry-launch", {}), "0755");
    if (hasDnsName) Object.assign(launchers, addressLauncher(name, ["MESOS_IP"]));
    const companionName = (path: string): string => (path in companions ? basename(path) : "");
    const text = renderTemplate("mesos.service", {
        description: `Mesos ${kind}`,
        environmentFiles,
        launch: Object.keys(launchers).join(" "),
        ...mesosProgram(site, distribution, name),
        agent: kind === "agent",
        socket: companionName(agentPaths.socketUnit),
        cleaner: companionName(agentPaths.cleanerUnit),
    });
    return { ...files, ...launchers, ...companions, [paths.unit]: managedFile(text) };
}
