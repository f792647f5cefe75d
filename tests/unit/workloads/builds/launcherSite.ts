import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseStack } from "../../../../site/load";
import { listServices } from "../../../../site/plan/services";
import type { HostSpec } from "../../../../site/plan/types";
import type { LauncherText } from "../../../../workloads/builds/program/launcher/settings";
import { changed, planOf, type Tree } from "../../site/sites";

export const buildSite = (changes: Tree = {}): Tree =>
    changed(
        changes,
        structuredClone(
            parseStack(readFileSync(join(__dirname, "../../../sites/Pulumi.builds.yaml"), "utf8"), "/home/admin")
                .config,
        ) as Tree,
    );

export const storeFilesOf = (site: Tree): HostSpec["files"] =>
    listServices(planOf(site)).find(({ host, service }) => host === "store1" && service.kind === "mesosAgent")?.files ??
    {};

export const launcherSettingsOf = (site: Tree): LauncherText =>
    JSON.parse(storeFilesOf(site)["/etc/mesos-builds/launcher.json"]?.content ?? "") as LauncherText;
