/** Plans the servers of the front page. */
import type { FrontPageFile, SchedulerAccess } from "../../../programs/pages/settings";
import { renderTemplate } from "../../render/templates";
import type { SiteConfig } from "../../schema";
import { serviceKinds } from "../../serviceKinds";
import { taskQueueUrl } from "../../workloads/needs";
import { listNeeds, listParts, listReportedWork } from "../../workloads/workload";
import type { PlanContext } from "../../plan/context";
import { enabledUnit, jsonFile, managedDirectory, managedFile, programFile, unitPath } from "../../plan/files";
import { resolveHosts, resolveMembers } from "../../plan/hosts";
import { makeHostSpec } from "../../plan/makeHostSpec";
import { mesosClientTls } from "../../plan/mesosTls";
import { planBalancerAccess } from "../discovery/balancerAccess";
import { FRONT_PAGE_USER } from "./schema";
import { frontPagePrincipal, hasFrontPagePrincipal, mesosCredential } from "../../plan/principals";
import { schedulerRole } from "../../plan/schedulers";
import { secretMark } from "../../plan/secrets";
import { nodeCommand } from "../../plan/systems";
import type { HostSpec, ManagedFile, SitePlan } from "../../plan/types";

type Sources = Pick<SitePlan, "schedulers" | "workloads" | "services">;
type FrontPageConfig = NonNullable<SiteConfig["frontPage"]>;

/** Of the unit and its user. */
const NAME = FRONT_PAGE_USER;
const PROGRAM = "/usr/local/lib/pulumi-mesos/front-page.js";
const SETTINGS = "/etc/pulumi-mesos/front-page.json";
const authoritiesPath = (api: string): string => `/etc/pulumi-mesos/front-page-${api}.pem`;

function planAccess({ schedulers }: Sources, kind: "marathon" | "metronome"): SchedulerAccess | undefined {
    const scheduler = schedulers.find((candidate) => candidate.kind === kind);
    if (scheduler === undefined) return undefined;
    const { urls, login, ca } = scheduler;
    return {
        urls,
        username: login?.user,
        password: login && secretMark(login.secret),
        caFile: ca && authoritiesPath(kind),
    };
}

function planSettings({ site, hosts, masters }: PlanContext, config: FrontPageConfig, plan: Sources): FrontPageFile {
    const tls = mesosClientTls(site);
    const marathon = planAccess(plan, "marathon");
    const metronome = planAccess(plan, "metronome");
    return {
        site: site.cluster,
        listen: { host: "0.0.0.0", port: config.port },
        from: config.from,
        everySec: config.everySec,
        mesos: {
            masters,
            credential: hasFrontPagePrincipal(site) ? mesosCredential(frontPagePrincipal) : undefined,
            tls: tls && { mode: tls.mode, caFile: authoritiesPath("mesos") },
        },
        marathon,
        metronome: metronome &&
            site.metronome && {
                ...metronome,
                role: schedulerRole(site, site.metronome),
                frameworkName: site.metronome.frameworkName,
            },
        balancers: marathon && planBalancerAccess(site, plan)?.urls,
        sharedSchedulers: (["marathon", "metronome"] as const)
            .filter((kind) => site[kind]?.existing !== undefined)
            .map((kind) => serviceKinds()[kind].title),
        frameworks: [
            ...listParts(plan, "frameworks").map(({ kind, urls }) => ({ title: serviceKinds()[kind].title, urls })),
            ...listNeeds(site, "queues").map((queue) => ({
                title: queue.title,
                urls: [taskQueueUrl(queue, hosts.get(queue.host)?.address)],
            })),
        ],
        work: listReportedWork(site, plan).map(({ kind, name, host, url, facts }) => ({
            kind,
            name,
            host,
            url,
            facts,
        })),
    };
}

export function planFrontPages(context: PlanContext, plan: Sources): HostSpec[] {
    const { site, hosts } = context;
    const config = site.frontPage;
    if (config === undefined) return [];
    const unit = renderTemplate("program.service", {
        description: "The site's front page",
        after: "",
        user: NAME,
        lowPort: config.port < 1024,
        command: `${nodeCommand} ${PROGRAM} ${SETTINGS}`,
    });
    const files: Record<string, ManagedFile> = {
        [PROGRAM]: programFile("bin/host/frontPage.js"),
        [SETTINGS]: managedFile(jsonFile(planSettings(context, config, plan)).content, "0600", NAME),
        [unitPath(NAME)]: managedFile(unit),
    };
    for (const { kind, ca } of [...plan.schedulers, { kind: "mesos", ca: mesosClientTls(site)?.ca }])
        if (ca !== undefined) files[authoritiesPath(kind)] = managedFile(ca);
    const members = resolveMembers(config.hosts, hosts);
    return resolveHosts(config.hosts, hosts).map((host) =>
        makeHostSpec(host, {
            rollout: { tier: "frontPage", healthTimeoutSec: config.healthTimeoutSec },
            packages: [{ name: "nodejs" }],
            users: [{ name: NAME }],
            directories: { "/etc/pulumi-mesos": managedDirectory(), "/usr/local/lib/pulumi-mesos": managedDirectory() },
            files,
            units: { [`${NAME}.service`]: enabledUnit(Object.keys(files)) },
            service: { kind: "frontPage", port: config.port, members },
        }),
    );
}
