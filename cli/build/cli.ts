/**
 * `pulumi-mesos build`: runs one declared build immediately. Exit status 0: published; 1: not published; 2: wrong usage; 3: the build
 * could not run.
 */
import type { Endpoint } from "../../clients/http/group";
import { MetronomeClient } from "../../clients/metronome/client";
import { planBuilds } from "../../site/plan/builds";
import { withAuthorities } from "../../site/plan/certificates";
import type { SitePlan } from "../../site/plan/types";
import { routeToMembers, routeToScheduler } from "../../site/plan/routes";
import { listServices } from "../../site/plan/services";
import { schedulerServer } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import { runCommand, UsageError } from "../commandLine";
import { connectBastion } from "../rescue/cloud/connections";
import { PulumiStack } from "../rescue/pulumiStack";
import { locateStack, planStack, readStackOutput, stackOptions } from "../stack";
import { runBuild } from "./runBuild";
import { formatResult } from "./runState";
import { selectBuild } from "./selectBuild";

const usage = `usage: pulumi-mesos build RELEASE[.BUILDER] [options]

  -s, --stack NAME        the stack; default: the selected one
      --tag PACKAGE=TAG   builds a package at this tag, branch or commit; can be repeated
      --ref REF           another branch, tag or commit of the recipes
      --defaults NAME     other defaults of aliBuild
      --package NAME      other packages than the declared ones; can be repeated
      --env NAME=VALUE    a variable for build and QA, with which all packages are built anew; can be repeated
      --no-wait           returns as soon as the build has started
  -C, --cwd DIR           a folder of the project

A build that differs from the declared one is called RELEASE.now.BUILDER. It publishes its packages, but is not the release's latest.
Ctrl-C stops the run. METRONOME_PASSWORD is for a Metronome that asks for one.
`;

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
function planTrustingSite(stack: string, folder: string): { plan: SitePlan; site: SiteConfig } {
    const { plan, site } = planStack(stack, folder);
    if (site.metronome?.tls?.issuer !== "site") return { plan, site };
    return { plan: withAuthorities(plan, String(readStackOutput(stack, folder, "authorities"))), site };
}

function metronomeEndpoint(site: SiteConfig, plan: SitePlan): Endpoint {
    const { urls, ca, user } = schedulerServer("metronome", site, plan);
    const password = process.env["METRONOME_PASSWORD"];
    const endpoint = { urls, ca, route: routeToScheduler({ site, plan }, "metronome") };
    return user === undefined || password === undefined ? endpoint : { ...endpoint, username: user, password };
}

void runCommand({
    usage,
    options: {
        ...stackOptions,
        ref: { type: "string" },
        defaults: { type: "string" },
        package: { type: "string", multiple: true },
        tag: { type: "string", multiple: true },
        env: { type: "string", multiple: true },
        "no-wait": { type: "boolean", default: false },
    },
    allowPositionals: true,
    async run({ ref, defaults, package: packages, tag, env, "no-wait": noWait, ...options }, [name, ...rest]) {
        if (name === undefined || rest.length > 0) throw new UsageError("say which release, and one at a time");
        const { stack, folder } = locateStack(options);
        const { plan: declared, site } = planTrustingSite(stack, folder);
        const plan = await connectBastion(declared, new PulumiStack(folder, stack));
        const environment = env && parseAssignments("--env", "NAME=VALUE", env);
        const tags = tag && parseAssignments("--tag", "PACKAGE=TAG", tag);
        const build = selectBuild(site, plan, name, { ref, defaults, packages, tags, environment });
        const page = planBuilds(site, plan)?.url ?? "";
        const stop = new AbortController();
        process.on("SIGINT", () => stop.abort()).on("SIGTERM", () => stop.abort());
        const record = await runBuild({
            metronome: new MetronomeClient(metronomeEndpoint(site, plan)),
            page,
            route: routeToMembers(listServices(plan).filter(({ host }) => host === site.workloads.builds?.store.host)),
            build,
            log: (line) => void process.stderr.write(`${line}\n`),
            wait: !noWait,
            signal: stop.signal,
        });
        process.stdout.write(`${record === undefined ? page : formatResult(record, page)}\n`);
        return record === undefined || record.state === "published" ? 0 : 1;
    },
});
