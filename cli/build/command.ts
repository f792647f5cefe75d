/** `pulumi-mesos build`: runs one declared build immediately, or manages its published runs. */
import { RELEASE_ACTIONS } from "../../clients/releases/types";
import type { Route } from "../../clients/ssh/connection";
import { formatCommand } from "../../common/commandText";
import { UsageError } from "../../common/errors";
import { openSite } from "../../operations/observe/connect";
import { toUserUrl } from "../../programs/pages/settings";
import { routeToMembers } from "../../site/plan/routes";
import { listServices } from "../../site/plan/services";
import type { SitePlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import { readPageAuthorities } from "../../stack/stackSecrets";
import { buildJobId, planBuilds } from "../../workloads/builds/plan/definitions";
import { launchTokenSecret } from "../../workloads/builds/plan/launcher";
import type { Launcher } from "../../workloads/builds/program/launcher/launcher";
import { BuildError, openStore } from "./launchers";
import { manageRuns } from "./manageRuns";
import { runBuild } from "./runBuild";
import { formatResult } from "./runState";
import { listBuildNames, selectBuild, type SelectedBuild } from "./selectBuild";
import type { BuildOptions } from "./verb";

function parseAssignments(option: string, form: string, assignments: readonly string[]): Record<string, string> {
    return Object.fromEntries(
        assignments.map((assignment) => {
            const end = assignment.indexOf("=");
            if (end < 1) throw new UsageError(`${option} is "${assignment}": ${form} is required`);
            return [assignment.slice(0, end), assignment.slice(end + 1)];
        }),
    );
}

interface BuildSite {
    readonly site: SiteConfig;
    readonly plan: SitePlan;
    /** Of the store. */
    readonly page: string;
    readonly route: Route | undefined;
    readonly openLauncher: (variant?: SelectedBuild["variant"]) => Promise<Launcher>;
}

async function openBuildSite(options: Parameters<typeof openSite>[0]): Promise<BuildSite> {
    const { site, plan, state } = await openSite(options);
    const page = planBuilds(site, plan)?.url ?? "";
    const route = routeToMembers(listServices(plan).filter(({ host }) => host === site.workloads.builds?.store.host));
    const openLauncher: BuildSite["openLauncher"] = async (variant) => {
        const token = await state.readSecret(launchTokenSecret);
        if (token === undefined)
            throw new BuildError(`the store does not launch builds yet\n  fix: run \`${formatCommand("up")}\``);
        const ca = await readPageAuthorities(plan, state);
        return openStore({ page, route, token, ca }, variant);
    };
    return { site, plan, page, route, openLauncher };
}

async function stopRuns(name: string, options: BuildOptions): Promise<number> {
    const { site, openLauncher } = await openBuildSite(options);
    const jobIds = listBuildNames(site, name, buildJobId);
    const launcher = await openLauncher();
    const lines: string[] = [];
    for (const jobId of jobIds)
        for (const { id } of await launcher.listRuns(jobId)) {
            await launcher.stopRun(jobId, id);
            lines.push(`${jobId}: run ${id} stopped`);
        }
    process.stdout.write(`${lines.length === 0 ? `${name} has no active run.` : lines.join("\n")}\n`);
    return 0;
}

async function buildNow(
    name: string,
    { ref, defaults, package: packages, tag, env, wait, ...options }: BuildOptions,
): Promise<number> {
    const { site, plan, page, route, openLauncher } = await openBuildSite(options);
    const environment = env && parseAssignments("--env", "NAME=VALUE", env);
    const tags = tag && parseAssignments("--tag", "PACKAGE=TAG", tag);
    const build = selectBuild(site, plan, name, { ref, defaults, packages, tags, environment });
    const launcher = await openLauncher(build.variant);
    const stop = new AbortController();
    process.on("SIGINT", () => stop.abort()).on("SIGTERM", () => stop.abort());
    const record = await runBuild({
        launcher,
        page,
        route,
        build,
        log: (line) => void process.stderr.write(`${line}\n`),
        wait,
        signal: stop.signal,
    });
    const link = toUserUrl(page, plan.pages?.userUrls);
    process.stdout.write(`${record === undefined ? link : formatResult(record, link)}\n`);
    return record === undefined || record.state === "published" ? 0 : 1;
}

/** @returns the exit status */
export function runBuildVerb(name: string, options: BuildOptions): Promise<number> {
    const { list, resume, reason } = options;
    const isDecision = RELEASE_ACTIONS.some((action) => options[action] !== undefined);
    if (reason !== undefined && !isDecision)
        throw new UsageError("--reason needs --accept, --withdraw, --promote or --retry");
    if (options.stop === true) return stopRuns(name, options);
    return list === true || resume === true || isDecision ? manageRuns(name, options) : buildNow(name, options);
}
