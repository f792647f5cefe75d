/** `pulumi-mesos build`: runs one declared build immediately, or manages its published runs. */
import type { Endpoint } from "../../clients/http/group";
import { MetronomeClient } from "../../clients/metronome/client";
import { RELEASE_ACTIONS } from "../../clients/releases/types";
import type { Route } from "../../clients/ssh/connection";
import { formatCommand } from "../../common/commandText";
import { UsageError } from "../../common/errors";
import { toUserUrl } from "../../programs/pages/settings";
import { withAuthorities } from "../../site/plan/certificates";
import { routeToMembers, routeToScheduler } from "../../site/plan/routes";
import { schedulerServer } from "../../site/plan/schedulers";
import { listServices } from "../../site/plan/services";
import type { SitePlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import { connectMachines } from "../../stack/connections";
import { requirePlan, type StackLocation } from "../../stack/location";
import { completeAddresses, locateDeployed } from "../../stack/placedSite";
import { PulumiStack } from "../../stack/pulumiStack";
import { readPageAuthorities } from "../../stack/stackSecrets";
import { locateSite } from "../../stack/recordedSite";
import { buildJobId, planBuilds } from "../../workloads/builds/plan/definitions";
import { launcherOf, launchTokenSecret } from "../../workloads/builds/plan/launcher";
import { BuildError, type BuildLauncher, openMetronome, openStore } from "./launchers";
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

/** The plan of the site, with the certificates of its own authority where Metronome's are signed by it. */
async function planTrustingSite(location: StackLocation): Promise<{ plan: SitePlan; site: SiteConfig }> {
    const { stack, folder, recorded } = location;
    const { plan, site } = await completeAddresses(requirePlan(await locateDeployed(location)), location);
    if (site.metronome?.tls?.issuer !== "site") return { plan, site };
    const { authorities = "" } = recorded ?? (await new PulumiStack(folder, stack).readOutputs());
    return { plan: withAuthorities(plan, authorities), site };
}

function metronomeEndpoint(site: SiteConfig, plan: SitePlan): Endpoint {
    const { urls, ca, user } = schedulerServer("metronome", site, plan);
    const password = process.env["METRONOME_PASSWORD"];
    const endpoint = { urls, ca, route: routeToScheduler({ site, plan }, "metronome") };
    return user === undefined || password === undefined ? endpoint : { ...endpoint, username: user, password };
}

interface BuildSite {
    readonly site: SiteConfig;
    readonly plan: SitePlan;
    /** Of the store. */
    readonly page: string;
    readonly route: Route | undefined;
    readonly openLauncher: (build: Omit<SelectedBuild, "buildName">) => Promise<BuildLauncher>;
}

async function openBuildSite(options: Parameters<typeof locateSite>[0]): Promise<BuildSite> {
    const location = await locateSite(options);
    const { plan: declared, site } = await planTrustingSite(location);
    const stack = new PulumiStack(location.folder, location.stack);
    const plan = await connectMachines(declared, stack);
    stack.narrowTo(location);
    const page = planBuilds(site, plan)?.url ?? "";
    const route = routeToMembers(listServices(plan).filter(({ host }) => host === site.workloads.builds?.store.host));
    let reading: Promise<string | undefined> | undefined;
    const openLauncher: BuildSite["openLauncher"] = async (build) => {
        if (launcherOf(site) === "metronome")
            return openMetronome(new MetronomeClient(metronomeEndpoint(site, plan)), build);
        const token = await (reading ??= stack.readSecret(launchTokenSecret));
        if (token === undefined)
            throw new BuildError(`the store does not launch builds yet\n  fix: run \`${formatCommand("up")}\``);
        const ca = await readPageAuthorities(location, plan, stack);
        return openStore({ page, route, token, ca }, build.variant);
    };
    return { site, plan, page, route, openLauncher };
}

async function stopRuns(name: string, options: BuildOptions): Promise<number> {
    const { site, openLauncher } = await openBuildSite(options);
    const lines: string[] = [];
    for (const jobId of listBuildNames(site, name, buildJobId)) {
        const launcher = await openLauncher({ jobId });
        for (const { id } of await launcher.listRuns(jobId)) {
            await launcher.stopRun(jobId, id);
            lines.push(`${jobId}: run ${id} stopped`);
        }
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
    const launcher = await openLauncher(build);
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
