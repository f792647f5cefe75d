/** The server for large files, and the memory of a manager's crashes. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { Crashes } from "../../../../workloads/campaigns/program/crashes";
import { Transfers } from "../../../../workloads/campaigns/program/transfers";
import { until } from "../../../support/until";

const ATTEMPT = `job-000001.${"a".repeat(32)}`;
let run: string;
let transfers: Transfers;
const inbox = (...names: string[]): string => join(run, "_incoming", ATTEMPT, ...names);

async function put(name: string, bytes: number, body: Readable, attempt = ATTEMPT): Promise<number> {
    const request = { method: "PUT", headers: { "content-length": String(bytes) } };
    const routes = transfers
        .createRoutes()
        .onError((error) => ("getResponse" in error ? error.getResponse() : Promise.reject(error)));
    const path = `/transfers/${attempt}/${encodeURIComponent(name)}`;
    const env: object = { incoming: body };
    return (await routes.request(path, request, env)).status;
}

beforeEach(() => {
    run = mkdtempSync(join(tmpdir(), "transfers-"));
    mkdirSync(inbox("put"), { recursive: true });
    transfers = new Transfers(() => run);
});
afterEach(() => {
    jest.useRealTimers();
    rmSync(run, { recursive: true });
});

test("a result arrives with its digest", async () => {
    expect(await put("a.out", 3, Readable.from([Buffer.from("ab"), Buffer.from("c")]))).toBe(201);
    expect(readFileSync(inbox("put/a.out"), "utf8")).toBe("abc");
    // FIPS 180-2, appendix B.1.
    expect(readFileSync(inbox("put/.a.out.sha256"), "utf8")).toMatch(/^ba7816bf8f01cfea/);
});

test.each([
    ["another attempt", "a.out", `job-000001.${"b".repeat(32)}`],
    ["a digest", ".a.out.sha256", ATTEMPT],
    ["a path", "../out", ATTEMPT],
])("nothing is written for %s", async (_, name, attempt) => {
    expect(await put(name, 1, Readable.from([Buffer.from("x")]), attempt)).toBe(410);
    expect(readdirSync(inbox(), { recursive: true })).toEqual(["put"]);
});

test("half a result leaves nothing", async () => {
    // A request emits no error before it has a listener.
    const body = new PassThrough().on("error", () => undefined);
    const answer = put("a.out", 2, body);
    body.write("x");
    await until(() => readdirSync(inbox("put")).length > 0);
    body.destroy(new Error("aborted"));
    await expect(answer).rejects.toThrow("aborted");
    expect(readdirSync(inbox("put"))).toEqual([]);
});

test("an attempt that is given up during its transfer is told so", async () => {
    const body = new PassThrough();
    const answer = put("a.out", 1, body);
    await until(() => readdirSync(inbox("put")).length > 0);
    renameSync(inbox(), `${inbox()}~`);
    body.end("x");
    expect(await answer).toBe(410);
});

test("results that would not fit together take turns, and the campaign names the disk meanwhile", async () => {
    const { bavail, bsize } = statfsSync(run);
    const [most, first] = [Math.round(0.7 * bavail * bsize), new PassThrough()];
    const answer = put("a.out", most, first);
    await until(() => readdirSync(inbox("put")).length > 0);
    expect(await put("b.out", most, Readable.from([]))).toBe(507);
    expect(transfers.troubles).toEqual([expect.stringContaining(`the disk of ${run} has room for`)]);
    first.end();
    await answer;
    expect(await put("b.out", most, Readable.from([]))).toBe(201);
});

describe("a manager", () => {
    const crashAfter = (crashes: Crashes, lifeMs: number): void => {
        crashes.noteLife(lifeMs, false);
        crashes.add("SIGSEGV");
    };

    test("that cannot start fails the campaign until one does", () => {
        const crashes = new Crashes();
        [0, 0, 0].forEach((lifeMs) => crashAfter(crashes, lifeMs));
        expect([crashes.isFatal, crashes.troubles]).toEqual([true, ["SIGSEGV"]]);
        crashes.noteLife(6000, false);
        expect([crashes.isFatal, crashes.troubles]).toEqual([false, []]);
    });

    test("that crashes after each job is reported for a day", () => {
        jest.useFakeTimers();
        const crashes = new Crashes();
        [1, 1, 1].forEach((hours) => crashAfter(crashes, hours * 3_600_000));
        crashes.noteLife(6000, false);
        expect([crashes.isFatal, crashes.troubles]).toEqual([false, [expect.stringContaining("keeps crashing")]]);
        jest.advanceTimersByTime(25 * 3_600_000);
        expect(crashes.troubles).toEqual([]);
    });
});
