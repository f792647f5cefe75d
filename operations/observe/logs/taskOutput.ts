/**
 * One output stream of one task, read line by line from its agent. A rotation moves the start of `stdout`, or all of it, to `stdout.1`,
 * and older files to higher numbers. Agents report no inodes, so a file is recognized by its first bytes.
 */
import { StringDecoder } from "node:string_decoder";
import { setTimeout as sleep } from "node:timers/promises";
import {
    type AgentClient,
    type FilePart,
    MAX_READ_BYTES,
    outputFile,
    type OutputStream,
} from "../../../clients/mesos/agent";
import type { MesosTask } from "../../../clients/mesos/tasks";

const NEWLINE = 0x0a;
/** A progress bar is one endless line, so the search for the last lines ends after this many bytes for each, or the minimum. */
const TAIL_BYTES_PER_LINE = 1024;
const MIN_TAIL_BYTES = 2 ** 20;
const HEAD_BYTES = 4096;
/** So much is read between two tests for a rotation. */
const BATCH_BYTES = 8 * MAX_READ_BYTES;
/** Rotations that one reading keeps up with. */
const MAX_ROTATIONS = 5;
const ROTATION_MS = 300;

/** The next byte to read. */
interface Position {
    /** Number of the file; 0 for the one that the task writes to. */
    age: number;
    /** Its first bytes; never empty. */
    head: Buffer;
    offset: number;
}

const startsWith = (part: FilePart | undefined, head: Buffer): part is FilePart =>
    part?.data.subarray(0, head.length).equals(head) === true;

export class TaskOutput {
    /** Whether earlier lines were left out. */
    public isCut = false;
    /** Undefined until there is output. */
    private position: Position | undefined;
    private readonly decoder = new StringDecoder("utf8");
    private unfinished = "";

    /**
     * @param lines how many of the existing lines to begin with; Infinity for all
     * @param onGap is called where output may have been deleted before it was read
     */
    public constructor(
        private readonly agent: Pick<AgentClient, "readOutput">,
        private readonly stream: OutputStream,
        private lines: number,
        private readonly onLine: (line: string) => void,
        private readonly onGap?: () => void,
    ) {}

    private read(task: MesosTask, age: number, offset = 0, length = HEAD_BYTES): Promise<FilePart | undefined> {
        return this.agent.readOutput(task, outputFile(this.stream, age), offset, length);
    }

    /** The files that are not empty, the newest first. One number is missing while they are renamed. */
    private async *listFiles(task: MesosTask): AsyncGenerator<FilePart & { readonly age: number }> {
        for (let age = 0, lastFound = 0; age <= lastFound + 2; age++) {
            const part = await this.read(task, age);
            if (part !== undefined) lastFound = age;
            if (part !== undefined && part.data.length > 0) yield { ...part, age };
        }
    }

    /** @returns the start of the first wanted line; undefined when there is no output */
    private async findStart(task: MesosTask): Promise<Position | undefined> {
        let missing = this.lines;
        let budget = Math.max(MIN_TAIL_BYTES, missing * TAIL_BYTES_PER_LINE);
        let oldest: Position | undefined;
        for await (const { age, data: head, size } of this.listFiles(task)) {
            if (missing === 0) return { age, head, offset: size };
            const earliest = Math.max(0, size - budget);
            // The last byte ends the last line, or is part of it.
            for (let end = oldest ? size : size - 1; end > earliest && missing < Infinity;) {
                const start = Math.max(earliest, end - MAX_READ_BYTES);
                const data = (await this.read(task, age, start, end - start))?.data ?? [];
                for (let index = data.length - 1; index >= 0; index--)
                    if (data[index] === NEWLINE && --missing === 0) return { age, head, offset: start + index + 1 };
                end = start;
            }
            oldest = { age, head, offset: earliest };
            if (earliest > 0) break;
            budget -= size;
        }
        return oldest;
    }

    /** @returns where the position is after a rotation; the start of the oldest file if its own is gone */
    private async relocate(task: MesosTask, position: Position): Promise<Position | undefined> {
        let oldest: Position | undefined;
        for await (const file of this.listFiles(task)) {
            oldest = { age: file.age, head: file.data, offset: 0 };
            if (file.age > position.age && startsWith(file, position.head)) return { ...position, age: file.age };
        }
        this.flush();
        this.onGap?.();
        return oldest;
    }

    /** Passes on the rest of a file. @returns its size; undefined if it was rotated */
    private async readRest(task: MesosTask, position: Position, signal?: AbortSignal): Promise<number | undefined> {
        const { age } = position;
        let end: number | undefined;
        let batch: Buffer = Buffer.alloc(0);
        for (;;) {
            // Bytes count only if the file was still the same after they were read.
            const file = await this.read(task, age);
            if (!startsWith(file, position.head)) return undefined;
            if (age === 0 && file.size < Math.max(end ?? 0, position.offset)) return undefined;
            if (end !== undefined && batch.length === 0) return end;
            position.head = file.data;
            position.offset += batch.length;
            this.addText(this.decoder.write(batch));
            end ??= file.size;
            if (position.offset >= end || signal?.aborted === true) return end;
            batch = await this.readBatch(task, position, Math.min(end, position.offset + BATCH_BYTES));
        }
    }

    private async readBatch(task: MesosTask, { age, offset }: Position, end: number): Promise<Buffer> {
        const parts: Buffer[] = [];
        for (let next = offset; next < end;) {
            const part = await this.read(task, age, next, Math.min(MAX_READ_BYTES, end - next));
            if (part === undefined || part.data.length === 0) break;
            parts.push(part.data);
            next += part.data.length;
        }
        return Buffer.concat(parts);
    }

    /** @returns the position in the next newer file; the same one if the files have changed; undefined if nothing follows yet */
    private async advance(task: MesosTask, position: Position, size: number): Promise<Position | undefined> {
        const age = position.age - 1;
        let next = await this.read(task, age);
        // The start of a file that is too large may have been copied, but not cut off yet.
        if (next === undefined || next.size > size) {
            await sleep(ROTATION_MS);
            next = await this.read(task, age);
        }
        const own = await this.read(task, position.age);
        if (!startsWith(own, position.head) || own.size !== size) return position;
        if (next === undefined || next.data.length === 0) return undefined;
        return { age, head: next.data, offset: Math.max(0, position.offset - size) };
    }

    private addText(text: string): void {
        const lines = (this.unfinished + text).split("\n");
        this.unfinished = lines.pop() ?? "";
        for (const line of lines) this.onLine(line);
        if (this.unfinished.length > MIN_TAIL_BYTES) this.flush();
    }

    /**
     * Passes on the complete lines that were written since the last call. It does not chase a task that writes faster than it reads.
     *
     * @returns false when the agent has no such file
     */
    public async readNew(task: MesosTask, signal?: AbortSignal): Promise<boolean> {
        const exists = async (): Promise<boolean> => (await this.read(task, 0, 0, 0)) !== undefined;
        if (this.position === undefined) {
            this.position = await this.findStart(task);
            this.isCut ||= (this.position?.offset ?? 0) > 0;
            this.lines = Infinity;
            if (this.position === undefined) return exists();
        }
        for (let rotations = 0; this.position !== undefined && rotations < MAX_ROTATIONS;) {
            const position: Position = this.position;
            const size = await this.readRest(task, position, signal);
            if (size === undefined) {
                if (!(await exists())) return false;
                this.position = await this.relocate(task, position);
                rotations++;
                continue;
            }
            if (position.age === 0 || signal?.aborted === true) break;
            const next = await this.advance(task, position, size);
            if (next === undefined) break;
            if (next === position) rotations++;
            this.position = next;
        }
        return true;
    }

    /** Passes on a last line that has no end. */
    public flush(): void {
        if (this.unfinished !== "") this.onLine(this.unfinished);
        this.unfinished = "";
    }
}
