/** What `up` leaves of a site for the verbs. Every form of declaration has the same record. */
import type * as pulumi from "@pulumi/pulumi";
import type { WorkPlan } from "../../site";
import type { SiteRecord } from "../../site/deployed/record";
import { listReportedWork } from "../../site/workloads/workload";
import type { SiteSecrets } from "../shared/secrets";
import type { PlannedSite } from "../shared/stackFile";

/** The part that only the program knows. */
export interface ProgramRecord {
    /** JSON. */
    readonly declaration: pulumi.Output<string>;
    /** Those that it gives to the site, by name. */
    readonly secrets: Readonly<Record<string, pulumi.Output<string> | undefined>>;
}

/** @param authorities undefined if the site has none */
export function createRecord(
    { site, plan, secrets: given }: PlannedSite,
    work: WorkPlan,
    program: ProgramRecord | undefined,
    secrets: SiteSecrets,
    authorities: pulumi.Output<string> | undefined,
): Record<Exclude<keyof SiteRecord, "name">, unknown> {
    const passwords = [work.marathon, work.metronome].flatMap((server) => server?.passwordSecret ?? []);
    const tokens = listReportedWork(site, plan).flatMap(({ tokenSecret }) => tokenSecret ?? []);
    const logins = [plan.operator.secret, ...passwords, ...tokens].map(
        (name) => [name, secrets.has(name) ? secrets.value(name) : given.value(name)] as const,
    );
    return {
        declaration: program?.declaration,
        secrets: { ...program?.secrets, ...Object.fromEntries(logins) },
        authorities: authorities ?? "",
    };
}
