/** Output that is rotated while it is read. */
import fc from "fast-check";
import type { MesosTask } from "../../../../clients/mesos/tasks";
import { TaskOutput } from "../../../../operations/observe/logs/taskOutput";

jest.mock("node:timers/promises", () => ({ setTimeout: () => Promise.resolve() }));

const task = {} as MesosTask;
const FILE_BYTES = 5000;

class Sandbox {
    /** The newest first. */
    public files = [Buffer.alloc(0)];
    public readonly written: string[] = [];
    public readonly lines: string[] = [];
    public readonly onGap = jest.fn();
    /** Numbers of lines that the task writes before each of the next requests. */
    public bursts: number[] = [];

    /** @param movesAll as logrotate does, rather than parts of one size */
    public constructor(private readonly movesAll = false) {}

    public write(count: number): void {
        const added = Array.from({ length: count }, (_, index) => `${this.written.length + index} ${"€".repeat(30)}`);
        this.written.push(...added);
        let rest = Buffer.concat([...this.files.splice(0, 1), ...added.map((line) => Buffer.from(`${line}\n`))]);
        while (rest.length > FILE_BYTES) {
            const size = this.movesAll ? rest.length : FILE_BYTES;
            this.files.unshift(rest.subarray(0, size));
            rest = rest.subarray(size);
        }
        this.files.unshift(rest);
    }

    public open(count: number): TaskOutput {
        const readOutput = (_task: unknown, name: string, offset: number, length = Infinity) => {
            this.write(this.bursts.shift() ?? 0);
            const file = this.files[Number(name.split(".")[1] ?? 0)];
            return Promise.resolve(file && { size: file.length, data: file.subarray(offset, offset + length) });
        };
        return new TaskOutput({ readOutput }, "stdout", count, (line) => this.lines.push(line), this.onGap);
    }
}

test.each([false, true])(
    "every line arrives once, between whichever requests files rotate (whole files: %p)",
    async (movesAll) => {
        const property = fc.asyncProperty(
            fc.array(fc.constantFrom(0, 0, 0, 1, 20, 60, 130), { maxLength: 60, size: "max" }),
            async (bursts) => {
                const sandbox = new Sandbox(movesAll);
                const output = sandbox.open(Infinity);
                sandbox.bursts = [...bursts];
                while (sandbox.bursts.length > 0) await output.readNew(task);
                await output.readNew(task);
                expect(sandbox.lines).toEqual(sandbox.written);
                expect(sandbox.onGap).not.toHaveBeenCalled();
            },
        );
        await fc.assert(property, { seed: 1, numRuns: 200 });
    },
);

test.each([1, 100, 199, 200, 500])("the last %i lines reach into older files", async (count) => {
    for (const sandbox of [new Sandbox(), new Sandbox(true)]) {
        sandbox.write(200);
        const output = sandbox.open(count);
        await output.readNew(task);
        expect([sandbox.lines, output.isCut]).toEqual([sandbox.written.slice(-count), count < 200]);
    }
});

test("lines that were deleted unread are reported", async () => {
    const sandbox = new Sandbox();
    const output = sandbox.open(10);
    sandbox.write(1);
    await output.readNew(task);
    sandbox.write(500);
    sandbox.files.length = 3;
    await output.readNew(task);
    expect(sandbox.onGap).toHaveBeenCalledTimes(1);
    expect(sandbox.lines.slice(-100)).toEqual(sandbox.written.slice(-100));
});
