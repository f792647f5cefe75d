/** Checks jobs and returns their normal form. */
import { isObject, type JsonObject, asObject, objectsIn, omitKeys } from "../../common/json";
import { type Dependent, findCycles } from "../cycles";
import { readFields } from "../fields";
import { type Finding, Findings } from "../finding";
import { checkPattern, isRegex } from "../marathon/constraints";
import { jobDialect, jobFields } from "./fields";
import { checkSchedule } from "./schedule";
import { dependenciesOf } from "./dependents";
import { parseJob, type RunSettings } from "./parsed";
import { isUnknownAt } from "../parse";
import type { Network, Volume } from "../marathon/parsed";

/** A job in its normal form, without its schedules. */
export type Job = JsonObject & { id: string };

export interface CheckedJob {
    readonly findings: readonly Finding[];
    /** The normal form; valid only when nothing is refused. */
    readonly normal: Job;
}

/** What the server adds to a job with `?embed=`. */
const reports = ["activeRuns", "history", "historySummary"];

const omitReports = (job: unknown): unknown => (isObject(job) ? omitKeys(job, ...reports) : job);

function normalizeFields(read: JsonObject): Job {
    const run = asObject(read["run"]);
    const placement = asObject(run["placement"]);
    const constraints = objectsIn(placement["constraints"]).map((constraint) =>
        constraint["operator"] === "EQ" ? { ...constraint, operator: "IS" } : constraint,
    );
    return {
        ...omitKeys(read, "schedules"),
        id: parseJob(read).id ?? "",
        run: { ...run, placement: { ...placement, constraints } },
    };
}

/** The normal form of a declared or a live job: the server's answer to a GET, without schedules and reports. */
export function normalizeJob(job: unknown): Job {
    return normalizeFields(readFields(jobFields, omitReports(job), jobDialect, new Findings()));
}

function checkCommand({ cmd, args, docker, ucr, gpus, user }: RunSettings, findings: Findings): void {
    const refuse = (code: string, path: string, message: string, error: string): void =>
        findings.refuse(code, path, message, { server: { path: "/run", error } });
    if (cmd === undefined && docker === undefined && ucr === undefined)
        refuse(
            "JOB_COMMAND",
            "/run",
            "has nothing to run: no cmd, no docker and no ucr",
            "Cmd, Docker or UCR image must be specified",
        );
    if (docker !== undefined && ucr !== undefined)
        refuse(
            "JOB_CONTAINER_TWICE",
            "/run",
            "has both docker and ucr",
            "Either Docker or UCR should be provided, but not both",
        );
    if (cmd !== undefined && args !== undefined && args.length > 0)
        findings.refuse("JOB_CMD_AND_ARGS", "/run/args", "has no effect together with cmd", {
            fix: "keep one of them",
        });
    if (Number(gpus) > 0 && docker !== undefined)
        refuse("JOB_GPUS_DOCKER", "/run/gpus", "only ucr can use GPUs", "GPUs are not supported with Docker");
    if (user === "") findings.refuse("JOB_USER_EMPTY", "/run/user", "must not be empty");
}

/** Metronome refuses secrets that are used but not declared, and the reverse. */
function checkSecrets({ env, volumes, secrets }: RunSettings, findings: Findings): void {
    const references = [...Object.values(env ?? {}), ...(volumes ?? [])];
    const used = new Set(references.flatMap((value) => (typeof value === "string" ? [] : (value.secret ?? []))));
    const declared = Object.keys(secrets ?? {});
    for (const name of used)
        if (!declared.includes(name))
            findings.refuse("JOB_SECRET_UNDEFINED", "/run/secrets", `the secret ${name} is used but not declared`, {
                server: {
                    path: "/run",
                    error: `The following secrets are referenced, but undefined: ${name}. Please add them to the secrets field.`,
                },
            });
    for (const name of declared)
        if (!used.has(name))
            findings.refuse("JOB_SECRET_UNUSED", `/run/secrets/${name}`, "is declared but not used", {
                server: {
                    path: "/run",
                    error: `The following secrets are defined, but not referenced: ${name}. Please remove them from the secrets field.`,
                },
            });
}

function checkConstraint(
    { operator, value }: { operator?: string; value?: string },
    at: string,
    findings: Findings,
): void {
    if (value === undefined) findings.refuse("JOB_CONSTRAINT", at, "needs a value");
    else if (operator !== "IS" && !isRegex(value))
        findings.refuse("JOB_CONSTRAINT", at, "is not a valid regular expression: no agent would ever match", {
            value,
        });
    else if (operator !== "IS") checkPattern(value, at, findings);
}

function checkNetwork({ mode, name, labels }: Network, at: string, findings: Findings): void {
    if (mode === "host" && Object.keys(labels ?? {}).length > 0)
        findings.refuse("JOB_NETWORK", `${at}/labels`, "the host's network has no labels", {
            server: { error: "must be empty for host network" },
        });
    if (mode === "container" && name === undefined)
        findings.refuse("JOB_NETWORK", at, "a container network needs a name", { server: { status: 500, error: "" } });
    if (mode !== "container" && name !== undefined)
        findings.refuse("JOB_NETWORK", `${at}/name`, "only a container network has a name");
}

/** After `JobRunSpec.scala` of Metronome 0.6. */
function checkNetworks({ networks, docker, ucr }: RunSettings, findings: Findings): void {
    // An invalid mode is refused by the field table.
    const all = (networks ?? []).filter(({ mode }) => mode !== undefined);
    const modes = new Set(all.map(({ mode }) => mode));
    const names = all.map(({ name }) => name).filter((name) => name !== undefined);
    const refuse = (message: string, error: string, fix?: string): void =>
        findings.refuse("JOB_NETWORKS", "/run/networks", message, {
            value: all.map(({ mode, name }) => name ?? mode),
            fix,
            server: { error },
        });
    const isContained = docker !== undefined || ucr !== undefined;
    if (modes.size > 1)
        refuse("mixes host, bridge and container networks", "network modes cannot be mixed", "keep one mode");
    else if (all.length > 1 && !modes.has("container"))
        refuse("has the same network twice", "a host or bridge network can be given only once");
    if (!isContained && all.some(({ mode }) => mode !== "host"))
        refuse("only containers can join a bridge or container network", "needs a container", "add docker or ucr");
    if (docker !== undefined && modes.has("container") && all.length > 1)
        refuse("a Docker container can join only one network", "Docker joins only one network", "use ucr, or keep one");
    if (new Set(names).size < names.length) refuse("has a network twice", "network names must be unique");
}

function checkVolume({ hostPath, mode, secret }: Volume, hasUcr: boolean, at: string, findings: Findings): void {
    const isHost = hostPath !== undefined && mode !== undefined && secret === undefined;
    const isSecret = secret !== undefined && hostPath === undefined && mode === undefined;
    if (!isHost && !isSecret)
        findings.refuse("JOB_VOLUME", at, "must have either hostPath and mode, or secret", {
            server: { error: "Instance does not match any schema." },
        });
    if (isSecret && !hasUcr)
        findings.refuse("JOB_VOLUME_SECRET", at, "secrets as files need ucr", {
            server: { path: "/run", error: "Secret volumes are only supported with UCR" },
        });
}

function checkRun(run: RunSettings, findings: Findings): void {
    checkCommand(run, findings);
    checkSecrets(run, findings);
    run.placement?.constraints?.forEach((constraint, index) =>
        checkConstraint(constraint, `/run/placement/constraints(${index})`, findings),
    );
    checkNetworks(run, findings);
    run.networks?.forEach((network, index) => checkNetwork(network, `/run/networks(${index})`, findings));
    run.volumes?.forEach((volume, index) =>
        checkVolume(volume, run.ucr !== undefined, `/run/volumes(${index})`, findings),
    );
}

function checkSchedules(job: Job, schedules: readonly JsonObject[], now: number, findings: Findings): void {
    if (dependenciesOf(job).length > 0 && schedules.length > 0)
        findings.refuse(
            "JOB_DEPENDENCIES_AND_SCHEDULES",
            "/schedules",
            "a job with dependencies runs after them, not on a schedule",
        );
    if (schedules.length > 1)
        findings.refuse("JOB_SCHEDULES", "/schedules", "a job has at most one schedule", {
            server: { error: `has size ${schedules.length}, expected 1 or less` },
        });
    schedules.forEach((schedule, index) => {
        for (const finding of checkSchedule(schedule, now)) {
            const path = finding.path === "/" ? "" : finding.path;
            findings.all.push({ ...finding, path: `/schedules(${index})${path}` });
        }
    });
}

/** Checks a job and its schedules: reports every error at once, and returns the normal form. */
export function inspectJob(job: unknown, now = Date.now()): CheckedJob {
    const shape = new Findings();
    for (const key of reports.filter((report) => isObject(job) && job[report] !== undefined))
        shape.refuse("JOB_READ_ONLY", `/${key}`, "is reported by the server, not a setting", {
            fix: "remove it",
            server: { path: "", error: `Additional properties are not allowed but found '${key}'.` },
        });
    const read = readFields(jobFields, omitReports(job), jobDialect, shape);
    const normal = normalizeFields(read);
    const refused = shape.all.map(({ path }) => path);
    const rules = new Findings();
    // A command or image that was refused for its type is not missing.
    if (isObject(read.run) && !refused.some((path) => /^\/run(\/(cmd|docker|ucr)|$)/.test(path)))
        checkRun(parseJob(normal).run ?? {}, rules);
    if (dependenciesOf(normal).includes(normal.id))
        rules.refuse("JOB_DEPENDS_ON_ITSELF", "/dependencies", "the job depends on itself", {
            server: { error: `Dependencies contain unknown jobs. unknown=[${normal.id}]` },
        });
    const dependencies = dependenciesOf(normal);
    const repeated = dependencies.find((id, index) => dependencies.indexOf(id) !== index);
    if (repeated !== undefined)
        rules.refuse("JOB_DEPENDENCY_TWICE", "/dependencies", "names a job twice", {
            value: repeated,
            server: { error: "has double entries" },
        });
    checkSchedules(normal, objectsIn(read["schedules"]), now, rules);
    const isConsequence = ({ path: at }: Finding): boolean =>
        isUnknownAt(job, at) || refused.some((path) => path === at || path.startsWith(`${at}/`));
    return { findings: [...shape.all, ...rules.all.filter((finding) => !isConsequence(finding))], normal };
}

export function checkJob(job: unknown, now = Date.now()): readonly Finding[] {
    return inspectJob(job, now).findings;
}

/**
 * Checks the dependencies between jobs. A cycle must never be sent: once Metronome 0.6 has refused a change for a cycle, it
 * accepts no other change of that job.
 * @param known ids that exist but are not among the jobs
 */
export function checkJobs(jobs: readonly Job[], known: ReadonlySet<string> = new Set()): readonly Finding[] {
    const findings = new Findings();
    const dependents: Dependent[] = jobs.map((job) => ({ id: job.id, dependencies: dependenciesOf(job) }));
    const ids = new Set([...jobs.map(({ id }) => id), ...known]);
    for (const { id, dependencies } of dependents)
        for (const dependency of dependencies.filter((other) => !ids.has(other)))
            findings.refuse("JOB_DEPENDENCY_UNKNOWN", `/${id}/dependencies`, `there is no job ${dependency}`, {
                server: { path: "", error: `Dependencies contain unknown jobs. unknown=[${dependency}]` },
            });
    for (const cycle of findCycles(dependents)) {
        const message = `the jobs depend on each other: ${cycle.join(" → ")}`;
        findings.refuse("JOB_CYCLE", `/${cycle[0] ?? ""}/dependencies`, message, {
            server: { path: "", error: "Dependencies have a cycle." },
        });
    }
    return findings.all;
}
