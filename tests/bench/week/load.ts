/** A week's work on the model site, from Monday at midnight. Times are in seconds. */
import type { Resources } from "../../../definitions/marathon";

export const HOUR = 3600;
export const DAY = 24 * HOUR;
export const WEEK = 7 * DAY;
/** Of a scheduled build. All other work gets the same. */
export const EXPIRY_SEC = 2 * HOUR;
export const SECOND_PRODUCTION_SEC = 12 * HOUR;
export const LARGE_VALIDATION_SEC = 3 * DAY + 9 * HOUR;
export const DRAIN = { atSec: 2 * DAY + 9 * HOUR, pool: "build", awaySec: 600 };

/** Work of Marathon, Metronome, DDS and Dask. */
export interface Request {
    readonly kind: "nightly build" | "pull request" | "app" | "notebook" | "Dask cluster" | "DDS session";
    readonly atSec: number;
    readonly role: string;
    readonly size: Resources;
    readonly count: number;
    readonly hosts: RegExp;
    readonly lengthSec: number;
    /** An app's new instance replaces its old one. */
    readonly app?: string;
}

export interface Campaign {
    readonly project: string;
    readonly atSec: number;
    /** No job starts after this time. */
    readonly untilSec: number;
    readonly jobs: number;
    readonly jobSec: number;
    readonly size: { readonly cores: number; readonly memMiB: number; readonly diskMiB: number };
}

export type Random = () => number;

/** Lehmer's generator. */
export function createRandom(seed: number): Random {
    let state = (seed * 1_000_003) % 2_147_483_647;
    return () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
}

/** Log-normal, with a spread of a fifth. */
export const vary = (sec: number, random: Random): number =>
    sec * Math.exp(0.2 * Math.sqrt(-2 * Math.log(random())) * Math.cos(2 * Math.PI * random()));

const size = (cpus: number, memMiB: number, diskMiB = 0): Resources => ({ cpus, memMiB, diskMiB, gpus: 0 });

type Template = Omit<Request, "atSec">;
const BUILD = { role: "builds", count: 1, hosts: /^alibuild/ };
const NIGHTLY: Template = { ...BUILD, kind: "nightly build", size: size(20, 40_000, 200_000), lengthSec: 3 * HOUR };
const PULL: Template = { ...BUILD, kind: "pull request", size: size(4, 8000, 60_000), lengthSec: 2400 };
const APP: Template = { kind: "app", role: "services", count: 1, hosts: /./, size: size(1, 2048), lengthSec: Infinity };
const NOTEBOOK: Template = { ...APP, kind: "notebook", size: size(4, 16_000), lengthSec: 3 * HOUR };
const DASK: Template = {
    kind: "Dask cluster",
    role: "analysis",
    count: 20,
    hosts: /^ali(metal03|entest|ssandra)/,
    size: size(1, 3500),
    lengthSec: HOUR,
};
const DDS: Template = {
    kind: "DDS session",
    role: "dds",
    count: 16,
    hosts: /./,
    size: size(1, 1024),
    lengthSec: 2 * HOUR,
};
const APPS = ["kibana", "logstash", "pages", "checker"];

export function listRequests(random: Random): Request[] {
    const requests: Request[] = APPS.map((app) => ({ ...APP, app, atSec: 0 }));
    const add = (template: Template, atSec: number): number =>
        requests.push({ ...template, atSec: Math.round(atSec), lengthSec: vary(template.lengthSec, random) });
    for (let day = 0; day < 7; day++) {
        add(NIGHTLY, day * DAY + HOUR);
        if (day >= 5) continue;
        const daytime = (): number => day * DAY + (8 + 12 * random()) * HOUR;
        for (let pull = 0; pull < 20; pull++) add(PULL, daytime());
        for (const app of APPS) add({ ...APP, app }, daytime());
        for (const hosts of [/^alimetal01/, /^alimetal02/]) {
            const atSec = daytime();
            add({ ...NOTEBOOK, hosts }, atSec);
            add(DASK, atSec + 900);
        }
        add(DDS, daytime());
    }
    return requests.sort((a, b) => a.atSec - b.atSec);
}

export const SMALL_JOB = { cores: 1, memMiB: 2000, diskMiB: 4000 };
const LARGE_JOB = { cores: 8, memMiB: 16_000, diskMiB: 40_000 };

/** The large validation wants the whole site for three job lengths, so that weights decide. */
export function listCampaigns(jobSec: number): Campaign[] {
    const endless = { untilSec: Infinity, jobs: Infinity, jobSec, size: SMALL_JOB };
    const daily = { untilSec: Infinity, jobs: 12, jobSec: HOUR, size: LARGE_JOB };
    const large = { atSec: LARGE_VALIDATION_SEC, untilSec: LARGE_VALIDATION_SEC + 3 * jobSec, size: LARGE_JOB };
    return [
        { ...endless, project: "production-a", atSec: 0 },
        { ...endless, project: "production-b", atSec: SECOND_PRODUCTION_SEC },
        { ...endless, ...large, project: "validation-large" },
        ...Array.from({ length: 7 }, (_, day) => ({
            ...daily,
            project: `validation-${day}`,
            atSec: day * DAY + 5 * HOUR,
        })),
    ];
}
