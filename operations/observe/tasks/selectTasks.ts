/** Finds the tasks that a name on the command line stands for. */
import { shortenTaskId } from "../../../clients/mesos/taskOwner";
import { UsageError } from "../../../common/errors";
import { matchBatches } from "../batches";
import { findTarget, isNamedBy, matchTargets, type Target, unknownTarget } from "../findTarget";
import { listFrameworks, listHosts, readWorkNames } from "../listTargets";
import type { SiteTask, SiteTasks, TaskReader } from "./siteTasks";
import { lacksLastRun } from "./taskPlaces";

export type SubjectKind = Target["kind"] | "task";

/** What a name has turned out to be. The name of a task is its whole id. */
export type Subject = Target<SubjectKind>;

export interface Selection extends SiteTasks {
    readonly subject: Subject;
}

export function belongsTo(task: SiteTask, { kind, name, aliases = [] }: Subject): boolean {
    if (kind === "task") return task.id === name;
    if (kind === "host") return task.host === name;
    if (kind === "framework") return [name, ...aliases].includes(task.framework);
    return task.owner.kind === kind && task.owner.name === name;
}

/** A shorter part of an id would match by chance. */
const MIN_PART_CHARS = 6;

function pickTask(query: string, matches: readonly SiteTask[]): Subject | undefined {
    const ids = [...new Set(matches.map(({ id }) => id))];
    if (ids.length > 1) {
        const more = ids.length > 5 ? ` and ${ids.length - 5} more` : "";
        throw new UsageError(`"${query}" matches the tasks ${ids.slice(0, 5).join(", ")}${more}: give the whole id`);
    }
    return ids[0] === undefined ? undefined : { kind: "task", name: ids[0] };
}

/** Tasks name their owners, so an app is found although it was deleted, or Marathon is down. */
function listSubjects({ servers }: TaskReader, work: readonly Target[], { tasks, agents }: SiteTasks): Subject[] {
    const frameworks = [...new Set(tasks.map(({ framework }) => framework))].map((name) => ({ name, principal: name }));
    const all = [
        ...tasks.flatMap(({ owner: { kind, name } }) => (kind === "framework" ? [] : [{ kind, name }])),
        ...work,
        ...listHosts(servers, { agents: agents.map(({ host }) => ({ hostname: host })) }),
        ...listFrameworks(servers, { frameworks }),
    ];
    return [...new Map(all.map((subject) => [`${subject.kind} ${subject.name}`, subject])).values()];
}

/** Spares the master's list of all tasks. @returns undefined unless the query is a whole name, and a few agents have its tasks */
async function selectFromAgents(
    reader: TaskReader,
    query: string,
    kinds: readonly SubjectKind[],
): Promise<Selection | undefined> {
    const work = await readWorkNames(reader.servers);
    const subjects = listSubjects(reader, work, { tasks: [], agents: [], warnings: [] });
    const tasks: Subject[] = shortenTaskId(query) === query ? [] : [{ kind: "task", name: query }];
    const candidates = [...subjects, ...tasks].filter(({ kind }) => kinds.includes(kind));
    const [subject, ...namesakes] = matchTargets(query, candidates);
    if (subject === undefined || namesakes.length > 0 || !isNamedBy(query, subject)) return undefined;
    const isHost = subject.kind === "host";
    // The whole id may be that of a deleted app, which only its tasks name.
    if (query.startsWith("/") && query !== subject.name) return undefined;
    const found = await (isHost ? reader.readTasksOfHost(subject.name) : reader.readTasksAround(subject));
    const own = found?.tasks.filter((task) => belongsTo(task, subject)) ?? [];
    return found !== undefined && (isHost || own.length > 0) ? { ...found, subject, tasks: own } : undefined;
}

/** Like {@link selectFromAllTasks}, but on a large site it may leave out tasks that have ended earlier. */
export async function selectTasks(
    reader: TaskReader,
    query: string,
    kinds: readonly SubjectKind[],
): Promise<Selection> {
    const found = reader.servers.isLarge ? await selectFromAgents(reader, query, kinds) : undefined;
    return found ?? selectFromAllTasks(reader, query, kinds);
}

/**
 * @param query a whole name, or a part that only one name has; for a task also its short id
 * @param kinds what the name may be
 * @throws {UsageError} when nothing, or more than one thing, has the name
 */
export async function selectFromAllTasks(
    reader: TaskReader,
    query: string,
    kinds: readonly SubjectKind[],
): Promise<Selection> {
    if (query === "") throw new UsageError("give a name, such as /shop/web");
    const [known, work] = await Promise.all([reader.readTasks(), readWorkNames(reader.servers)]);
    const subjectsIn = (found: SiteTasks): Subject[] =>
        listSubjects(reader, work, found).filter(({ kind }) => kinds.includes(kind));
    // The ids of a campaign's workers contain its name.
    const mayBePart =
        query.length >= MIN_PART_CHARS &&
        (kinds.length === 1 || matchBatches(reader.servers.access, query).length === 0);
    const findSubject = (found: SiteTasks): Subject | undefined => {
        const tasks = kinds.includes("task") ? found.tasks : [];
        const named = tasks.filter(({ id, shortId }) => id === query || shortId === query);
        const partial = mayBePart ? tasks.filter(({ id }) => id.includes(query)) : [];
        // An app that was deleted must not take the short name of one that runs.
        const current = subjectsIn({ ...found, tasks: found.tasks.filter(({ hasEnded }) => !hasEnded) });
        const all = subjectsIn(found);
        const isWhole = all.some(({ name }) => name === query);
        return (
            pickTask(query, named) ??
            findTarget(query, isWhole ? all : current) ??
            findTarget(query, all) ??
            pickTask(query, partial)
        );
    };
    const first = findSubject(known);
    const isKnown =
        first !== undefined &&
        (first.kind === "host" || known.tasks.some((task) => belongsTo(task, first))) &&
        !(await lacksLastRun(reader.servers, first, known.tasks));
    const found = isKnown ? known : await reader.addForgotten(known);
    const subject = first ?? findSubject(found);
    if (subject !== undefined)
        return { ...found, subject, tasks: found.tasks.filter((task) => belongsTo(task, subject)) };
    const unknown = unknownTarget(query, subjectsIn(found), kinds);
    const gaps = [...found.warnings, ...reader.servers.failures.values()];
    throw gaps.length === 0
        ? unknown
        : new Error(`${unknown.message}\n  not every server could be asked: ${gaps.join("; ")}`);
}
