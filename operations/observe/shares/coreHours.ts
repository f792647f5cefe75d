/** Used and lost core-hours of a period, from Prometheus. */
import * as z from "zod";
import { parseAnswer } from "../../../clients/answer";
import { HttpGroup } from "../../../clients/http/group";
import { firstLine, UnreachableError, UserError } from "../../../common/errors";
import { compareNames } from "../../../common/wording";
import { routeToMembers } from "../../../site/plan/routes";
import type { SitePlan } from "../../../site/plan/types";

export interface Period {
    readonly lengthSec: number;
    /** Seconds since 1970. */
    readonly endSec: number;
}

export interface CoreHours {
    readonly role: string;
    /** Undefined for the whole role. */
    readonly project?: string | undefined;
    /** CPUs that tasks held, times hours. */
    readonly used: number;
    /** The part of `used` that went into jobs which had to start again. Known only for projects and their roles. */
    readonly lost?: number | undefined;
}

export interface CoreHoursReport {
    /** ISO 8601. */
    readonly from: string;
    readonly until: string;
    /** The part of the period that Prometheus has data for, from 0 to 1. */
    readonly coverage: number;
    readonly rows: readonly CoreHours[];
}

const MAX_STEPS = 10_000;
const TIMEOUTS = { answerMs: 60_000, failoverMs: 0, retryMs: 100 };

const errorSchema = z.object({ error: z.string() });

/** A series of a whole role has no project, and that of the coverage has no labels at all. */
const seriesSchema = z
    .object({
        metric: z.object({ role: z.string().default(""), project: z.string().default("") }),
        value: z.tuple([z.number(), z.string()]),
    })
    .transform(({ metric, value }) => ({ ...metric, value: Number(value[1]) }));

const resultSchema = z.object({ data: z.object({ result: z.array(seriesSchema) }) });

/** @param server a Prometheus (docs/querying/api.md there) */
async function queryCoreHours(server: HttpGroup, { lengthSec, endSec }: Period): Promise<CoreHoursReport> {
    const ask = async (query: string): Promise<z.infer<typeof seriesSchema>[]> => {
        const parameters = new URLSearchParams({ query, time: String(endSec) });
        const { status, body } = await server.requestJson("GET", `/api/v1/query?${parameters.toString()}`);
        if (status !== 200)
            throw new UserError(`Prometheus answers HTTP ${status} ${errorSchema.safeParse(body).data?.error ?? ""}`);
        return parseAnswer(resultSchema, body, "the answer of Prometheus").data.result;
    };
    const stepSec = Math.ceil(lengthSec / MAX_STEPS);
    const sumHours = (gauge: string): string =>
        `sum_over_time((${gauge})[${lengthSec}s:${stepSec}s]) * ${stepSec} / 3600`;
    // The maximum, because an old and a new leader can both have a sample.
    const [covered, roles, projects, losses] = await Promise.all([
        ask(sumHours("group(mesos_role_cpus)")),
        ask(sumHours("max by (role) (mesos_role_cpus)")),
        ask(sumHours('max by (role, project) ({__name__=~".+_project_cpus"})')),
        ask(
            `sum by (role, project) (increase({__name__=~".+_project_lost_core_seconds_total"}[${lengthSec}s])) / 3600`,
        ),
    ]);
    const rows = [...roles, ...projects]
        .filter(({ value }) => value > 0)
        .sort((a, b) => compareNames(a.role, b.role) || compareNames(a.project, b.project))
        .map(({ role, project, value: used }) => {
            const own = losses.filter((loss) => loss.role === role && ["", loss.project].includes(project));
            const lost = own.length === 0 ? undefined : own.reduce((sum, { value }) => sum + value, 0);
            return { role, project: project || undefined, used, lost };
        });
    return {
        from: new Date((endSec - lengthSec) * 1000).toISOString(),
        until: new Date(endSec * 1000).toISOString(),
        coverage: Math.min(1, ((covered[0]?.value ?? 0) * 3600) / lengthSec),
        rows,
    };
}

/** Uses the Prometheus with the fewest gaps. */
export async function readCoreHours({ services }: SitePlan, period: Period): Promise<CoreHoursReport> {
    if (services.monitoring.length === 0)
        throw new UserError(
            "core-hours come from Prometheus, and this site has none\n  fix: declare `monitoring`; see docs/monitoring.md",
        );
    const servers = services.monitoring.flatMap((spec) => {
        const { host, connection, service } = spec;
        if (!("port" in service)) return [];
        const endpoint = { urls: [`http://${connection.address}:${service.port}`], route: routeToMembers([spec]) };
        return new HttpGroup(`Prometheus on ${host}`, endpoint, TIMEOUTS);
    });
    const answers = await Promise.all(servers.map((server) => queryCoreHours(server, period).catch(firstLine)));
    const [best] = answers.filter((answer) => typeof answer !== "string").sort((a, b) => b.coverage - a.coverage);
    if (best === undefined)
        throw new UnreachableError(answers.filter((answer) => typeof answer === "string").join("; "));
    return best;
}
