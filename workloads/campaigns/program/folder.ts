/** The folder of a run: prepares its files, and reads what makeflow and the tasks have written. */
import {
    copyFileSync,
    existsSync,
    mkdirSync,
    readdirSync,
    readFileSync,
    renameSync,
    rmSync,
    statSync,
    symlinkSync,
} from "node:fs";
import { basename, join } from "node:path";
import { sha256OfFile, writeText } from "../../../programs/service/files";
import { OUT_OF_MEMORY } from "../../../programs/service/outOfMemory";
import type { Histories, ResultFile, RunFiles, TaskFacts } from "./accounting";
import { credentialName, writeUndated } from "./credentials";
import { formatGridScript, GRID_SCRIPT, needsGridScript, RECEIPT_SUFFIX, URL_SUFFIX } from "./gridScript";
import {
    formatMakeflow,
    formatTaskScript,
    type GridFiles,
    logPath,
    type NodeHistory,
    parseMakeflowLog,
} from "./makeflow";
import type { Chunk, Plan } from "./plan";
import { isStorageUrl, type Work } from "./settings";

/** Lines of a failed task's output that the summary shows. */
const LAST_LINES = 20;

export const makeflowName = ({ name }: Pick<Chunk, "name">): string => `${name}.makeflow`;

export class RunFolder {
    /** Whether a failure was for lack of memory, by its task and time. Logs may be large, so each is read once. */
    private readonly memoryFailures = new Map<string, boolean>();

    public constructor(
        public readonly path: string,
        private readonly work: Work,
        private readonly plan: Plan,
    ) {}

    public pathTo(...names: string[]): string {
        return join(this.path, ...names);
    }

    public prepareFiles(): void {
        for (const name of ["in", "results", "logs"]) {
            mkdirSync(this.pathTo(name), { recursive: true });
        }
        // Copies, so that later changes of the user's files do not affect this run.
        for (const file of this.work.files) {
            const copy = this.pathTo(basename(file));
            if (!existsSync(copy)) {
                copyFileSync(file, `${copy}.new`);
                renameSync(`${copy}.new`, copy);
            }
        }
        // Links, because inputs may be large.
        for (const [name, input] of Object.entries(this.plan.inputs)) {
            if (isStorageUrl(input)) {
                writeText(this.pathTo(`${name}${URL_SUFFIX}`), input);
            } else if (!existsSync(this.pathTo(name))) {
                rmSync(this.pathTo(name), { force: true });
                symlinkSync(input, this.pathTo(name));
            }
        }
        writeText(this.pathTo("task.sh"), formatTaskScript(this.plan));
        const grid = needsGridScript(this.work) ? this.prepareGridFiles() : undefined;
        const fileNames = this.work.files.map((file) => basename(file));
        for (const chunk of this.plan.chunks) {
            writeText(this.pathTo(makeflowName(chunk)), formatMakeflow(chunk, fileNames, grid));
        }
    }

    private prepareGridFiles(): GridFiles {
        const { work, plan } = this;
        writeUndated(this.pathTo(GRID_SCRIPT), formatGridScript(work, basename(this.path)));
        return {
            credentials: (work.credentials ?? []).map(credentialName),
            downloads: new Set(
                Object.entries(plan.inputs).flatMap(([name, input]) => (isStorageUrl(input) ? name : [])),
            ),
            uploads: new Set(work.upload === undefined ? [] : plan.results),
        };
    }

    /** History of each task of the chunk that has been started, by its position. */
    public readHistory(chunk: Pick<Chunk, "name">): Map<number, NodeHistory> {
        const log = this.pathTo(`${makeflowName(chunk)}.makeflowlog`);
        return existsSync(log) ? parseMakeflowLog(readFileSync(log, "utf8")) : new Map<number, NodeHistory>();
    }

    public readHistories(): Histories {
        return new Map(this.plan.chunks.map((chunk) => [chunk.name, this.readHistory(chunk)]));
    }

    /** Moves the logs of failed tasks to `logs`. Makeflow leaves them in folders named after the task's position. */
    public collectFailures(chunk: Chunk): void {
        const history = this.readHistory(chunk);
        for (const [position, task] of chunk.tasks.entries()) {
            const remains = this.pathTo(`makeflow.failed.${position}`);
            const log = join(remains, logPath(task));
            if (existsSync(log) && history.get(position)?.state === "failed") {
                renameSync(log, this.pathTo(logPath(task)));
            }
            rmSync(remains, { recursive: true, force: true });
        }
    }

    /** Lines of a task's log, of which the last one contains its {@link TaskFacts}, unless the task was killed. */
    private readLog(id: string): string[] {
        const log = this.pathTo(logPath({ id }));
        return existsSync(log) ? readFileSync(log, "utf8").trimEnd().split("\n") : [];
    }

    /** Ids of the tasks that have failed for good because a worker has ended them for lack of memory. */
    public listOutOfMemory(histories: Histories): string[] {
        return this.plan.chunks.flatMap(({ name, tasks }) =>
            tasks.flatMap((task, position) => {
                const history = histories.get(name)?.get(position);
                if (history?.state !== "failed") return [];
                const failure = `${task.id} ${history.lastUs}`;
                // Until makeflow has ended, the log is in a folder of makeflow's.
                const logs = [this.pathTo(logPath(task)), this.pathTo(`makeflow.failed.${position}`, logPath(task))];
                const log = this.memoryFailures.has(failure) ? undefined : logs.find((path) => existsSync(path));
                if (log !== undefined)
                    this.memoryFailures.set(failure, readFileSync(log, "utf8").includes(`\n${OUT_OF_MEMORY}`));
                return this.memoryFailures.get(failure) === true ? [task.id] : [];
            }),
        );
    }

    private readFacts(id: string): TaskFacts | undefined {
        try {
            const { host, began, ended } = JSON.parse(this.readLog(id).at(-1) ?? "") as Partial<TaskFacts>;
            const isComplete = host !== undefined && began !== undefined && ended !== undefined;
            return isComplete ? { host, began, ended } : undefined;
        } catch {
            return undefined;
        }
    }

    private async readResults(): Promise<ResultFile[]> {
        const files: ResultFile[] = [];
        for (const name of readdirSync(this.pathTo("results")).sort()) {
            const file = this.pathTo("results", name);
            if (name.endsWith(RECEIPT_SUFFIX)) {
                const [sha256 = "", bytes, url = ""] = readFileSync(file, "utf8").trim().split(/\s+/);
                files.push({ path: `results/${basename(name, RECEIPT_SUFFIX)}`, bytes: Number(bytes), sha256, url });
                continue;
            }
            files.push({ path: `results/${name}`, bytes: statSync(file).size, sha256: await sha256OfFile(file) });
        }
        return files;
    }

    public async readFiles(): Promise<RunFiles> {
        const histories = this.readHistories();
        const facts = new Map<string, TaskFacts>();
        const lastLines = new Map<string, string>();
        for (const { name, tasks } of this.plan.chunks) {
            for (const [position, { id }] of tasks.entries()) {
                const taskFacts = this.readFacts(id);
                if (taskFacts !== undefined) facts.set(id, taskFacts);
                if (histories.get(name)?.get(position)?.state === "failed") {
                    const lines = this.readLog(id);
                    const output = (taskFacts === undefined ? lines : lines.slice(0, -1)).slice(-LAST_LINES).join("\n");
                    lastLines.set(id, lines.length === 0 ? "the task has left no log" : output.trim());
                }
            }
        }
        return { histories, facts, files: await this.readResults(), lastLines };
    }
}
