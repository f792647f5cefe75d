/** `pulumi-mesos build` with `--list`, or with an action of a release manager. */
import { ReleasesClient, type StoreAnswer, type Subject } from "../../clients/releases/client";
import type { BuildLedger } from "../../clients/releases/ledger";
import { RELEASE_ACTIONS } from "../../clients/releases/types";
import { UsageError, UserError } from "../../common/errors";
import { openSite } from "../../operations/observe/connect";
import { describeUser } from "../../provider/lock/holder";
import { routeToMembers } from "../../site/plan/routes";
import { listServices } from "../../site/plan/services";
import { readPageAuthorities } from "../../stack/stackSecrets";
import { releaseTokenSecret } from "../../workloads/builds/plan/agents";
import { formatListings, formatRuns } from "./listRuns";
import { listBuildNames } from "./selectBuild";
import type { BuildOptions } from "./verb";

/** A tag stands for its runs on all builders. */
function listSubjects(version: string, listings: readonly BuildLedger[]): Subject[] {
    if (listings.some(({ runs }) => runs.some(({ run }) => run === version))) return [{ run: version }];
    return listings.map(({ build }) => ({ build, tag: version }));
}

/** @returns the exit status */
export async function manageRuns(name: string, options: BuildOptions): Promise<number> {
    const { site, plan, state } = await openSite(options);
    const builds = listBuildNames(site, name);
    const route = routeToMembers(listServices(plan).filter(({ host }) => host === site.workloads.builds?.store.host));
    const ca = options.list === true ? undefined : await readPageAuthorities(plan, state);
    const store = new ReleasesClient(plan.workloads.builds?.url ?? "", route, ca);
    const listings = await Promise.all(builds.map((build) => store.readLedger(build)));
    if (options.list === true) {
        process.stdout.write(`${formatListings(listings)}\n`);
        return 0;
    }
    const kind = RELEASE_ACTIONS.find((action) => options[action] !== undefined);
    const token = await state.readSecret(releaseTokenSecret);
    if (token === undefined) throw new UserError("the build store is not deployed\n  fix: run `pulumi-mesos up`");
    if (kind === undefined) {
        const { outcome, text } = await store.resume(describeUser(), token);
        process.stdout.write(`${text}\n`);
        return outcome === "confirmed" ? 0 : 1;
    }
    const [version, action] = [options[kind] ?? "", { kind, by: describeUser(), reason: options.reason ?? "" }];
    const outcomes: StoreAnswer["outcome"][] = [];
    for (const subject of listSubjects(version, listings)) {
        const answer = await store.decide(subject, action, token).catch((error: unknown) => {
            if (!(error instanceof UsageError)) throw error;
        });
        if (answer === undefined) continue;
        process.stdout.write(`${answer.text}\n`);
        outcomes.push(answer.outcome);
    }
    if (outcomes.length > 0) return outcomes.includes("confirmed") && !outcomes.includes("unconfirmed") ? 0 : 1;
    const newest = formatRuns(listings.flatMap(({ runs }) => runs).slice(0, 5));
    throw new UsageError(
        `${name} has no published run or followed tag "${version}". Give a tag, or a run's full name; the newest are:\n${newest}`,
    );
}
