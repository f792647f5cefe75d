/** The front page before a real store with a short history, and before one with a long history, in turns. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import type { FrontPageFile } from "../../programs/pages/settings";
import { startPageServer } from "../../workloads/builds/program/serve";
import { stopServer } from "../fakes/httpFake";
import { BUILD, makeRun, openHistory, startFrontPage } from "../support/releaseHistory";
import { until } from "../support/until";
import { bundle, judge, type PartResult, round, scratch } from "./lib.mjs";

const REQUESTS = 3000;

interface Side {
    readonly runs: number;
    readonly timesMs: number[];
    /** Fetches the page. @returns whether it has the newest run */
    readonly load: () => Promise<boolean>;
    readonly stop: () => Promise<void>;
}

async function startSide(program: string, runs: number): Promise<Side> {
    const dir = scratch(`front-page-${runs}`);
    const server = await startPageServer(
        0,
        openHistory(
            dir,
            Array.from({ length: runs }, (_, index) => makeRun(index + 1)),
        ),
    );
    const settings: FrontPageFile = {
        site: "bench",
        listen: { host: "127.0.0.1", port: 0 },
        from: ["127.0.0.1/32"],
        everySec: 1,
        mesos: { masters: [] },
        sharedSchedulers: [],
        frameworks: [],
        work: [
            {
                kind: "build",
                name: BUILD,
                host: "store",
                url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
            },
        ],
    };
    writeFileSync(join(dir, "settings.json"), JSON.stringify(settings));
    const { child, url } = await startFrontPage(program, join(dir, "settings.json"));
    const stop = (): Promise<void> => {
        child.kill();
        return stopServer(server);
    };
    return { runs, timesMs: [], load: async () => (await (await fetch(url)).text()).includes(`O2 v1.${runs}-1`), stop };
}

const meanOf = ({ timesMs }: Side): number => timesMs.reduce((sum, ms) => sum + ms, 0) / timesMs.length;
const quantileOf = ({ timesMs }: Side, share: number): number =>
    timesMs.toSorted((a, b) => a - b)[Math.floor(share * timesMs.length)] ?? 0;

export async function measurePart(): Promise<PartResult> {
    const program = bundle("operations/frontPage/main.ts", join(scratch("front-page"), "front-page.js"));
    const [long, short] = [await startSide(program, 1000), await startSide(program, 10)];
    const sides = [short, long];
    try {
        for (const { load } of sides) await until(load);
        for (let request = 0; request < REQUESTS; request++)
            for (const { load, timesMs } of sides) {
                const start = performance.now();
                assert(await load());
                timesMs.push(performance.now() - start);
            }
    } finally {
        await Promise.all(sides.map(({ stop }) => stop()));
    }
    const rows = sides.map((side) => [
        side.runs,
        ...[meanOf(side), quantileOf(side, 0.5), quantileOf(side, 0.99)].map((ms) => round(ms, 2)),
    ]);
    return {
        goals: [judge("the front page with 1,000 past runs against 10, mean time", meanOf(long), meanOf(short), 2)],
        tables: [
            { title: "Time for one page", head: ["past runs", "mean, ms", "median, ms", "99th percentile, ms"], rows },
        ],
        notes: [
            `${REQUESTS} requests each, in turns. A run has 80 packages. The store is the page's only source, and is read every second meanwhile.`,
        ],
    };
}
