/** `pulumi-mesos build` with `--list`, `--accept` or `--withdraw`. */
import { ReleasesClient } from "../../clients/releases/client";
import { isNegative, type PublishedRun } from "../../clients/releases/types";
import { UsageError, UserError } from "../../common/errors";
import { alignColumns } from "../../common/wording";
import { openSite } from "../../operations/observe/connect";
import { describeUser } from "../../provider/lock/holder";
import { routeToMembers } from "../../site/plan/routes";
import { listServices } from "../../site/plan/services";
import { releaseTokenSecret } from "../../workloads/builds/plan/agents";
import { listBuildNames } from "./selectBuild";
import type { BuildOptions } from "./verb";

const TOO_OLD = "the build store is too old to know verdicts\n  fix: run `pulumi-mesos up`";

function listNotes({ verdicts, decision }: PublishedRun): string[] {
    if (decision !== undefined) {
        const { kind, by, reason } = decision;
        return [`${kind === "accept" ? "accepted" : "withdrawn"} by ${by}${reason && `: ${reason}`}`];
    }
    return Object.values(verdicts)
        .filter(isNegative)
        .map(({ url = "" }) => `report: ${url}`);
}

/** The newest comes last, where a terminal shows it. */
export function formatRuns(newestFirst: readonly PublishedRun[]): string {
    if (newestFirst.length === 0) return "No run has been published yet.";
    const runs = [...newestFirst].reverse();
    const rows = runs.map(({ run, version, standing, isLatest, verdicts, deliveries }) => [
        run,
        version,
        isLatest ? "latest" : standing,
        Object.entries(verdicts)
            .map(([name, { state }]) => `${name}: ${state}`)
            .join(", "),
        deliveries.map(({ format, state }) => (state === "delivered" ? format : `${format}: ${state}`)).join(", "),
    ]);
    const [head, ...lines] = alignColumns([["RUN", "VERSION", "STATE", "VERDICT", "DELIVERED"], ...rows]);
    return [head, ...runs.flatMap((run, index) => [lines[index], ...listNotes(run).map((note) => `    ${note}`)])].join(
        "\n",
    );
}

/** @returns the exit status */
export async function manageRuns(name: string, options: BuildOptions): Promise<number> {
    const { site, plan, state } = await openSite(options);
    const builds = listBuildNames(site, name);
    const route = routeToMembers(listServices(plan).filter(({ host }) => host === site.workloads.builds?.store.host));
    const store = new ReleasesClient(plan.workloads.builds?.url ?? "", route);
    const runs = (await Promise.all(builds.map((build) => store.listRuns(build)))).flatMap((list) => {
        if (list === undefined) throw new UserError(TOO_OLD);
        return list;
    });
    const { accept, withdraw, reason = "" } = options;
    const run = accept ?? withdraw;
    if (run === undefined) {
        process.stdout.write(`${formatRuns(runs)}\n`);
        return 0;
    }
    if (runs.every((known) => known.run !== run))
        throw new UsageError(
            `${name} has no published run "${run}". Give a run's whole name; the newest are:\n${formatRuns(runs.slice(0, 5))}`,
        );
    const token = await state.readSecret(releaseTokenSecret);
    if (token === undefined) throw new UserError(TOO_OLD);
    const kind = accept === undefined ? "withdraw" : "accept";
    const { isAccepted, text } = await store.decide(run, { kind, by: describeUser(), reason }, token);
    process.stdout.write(`${text}\n`);
    return isAccepted ? 0 : 1;
}
