/** The sites that long suites start from. Each is deployed once in a run, and comes from a saved copy after that. */
import { writeProgram } from "./program";
import { forgetStack, initStack } from "./rescue";
import { bootLab, isSaved, restoreLab, restoreStack, saveLab } from "./savedLab";
import { healthy } from "./site";
import { declare, forgetOutputs, up } from "./stack";
import { tell } from "./steps";
import { declareServing, waitUntilServing, writeServed } from "./versions";

export interface StartingPoint {
    /** Of its saved copy. */
    readonly name: string;
    /** How it is made from another one. The bare site needs none: the tier's set-up saves that. */
    readonly recipe?: { readonly from: StartingPoint; readonly deploy: () => Promise<unknown> };
    /** A copy starts like a site after a power failure. This waits for whatever must run besides ZooKeeper and Mesos. */
    readonly waitUntilReady?: () => Promise<unknown>;
}

/** ZooKeeper, masters and agents, as in lab/Pulumi.lab.yaml. */
export const BARE_SITE: StartingPoint = { name: "bare" };

/** No hosts at all, for a suite that adds its own. */
export const NO_SITE: StartingPoint = { name: "none" };

/** The site of `declareServing`, with version v1 of the app. */
export const SERVING_SITE: StartingPoint = {
    name: "serving",
    recipe: {
        from: BARE_SITE,
        deploy() {
            writeServed("v1");
            declareServing();
            return up();
        },
    },
    waitUntilReady: waitUntilServing,
};

async function reach(point: StartingPoint): Promise<void> {
    if (point === NO_SITE) return restoreStack(BARE_SITE.name);
    const { name, recipe, waitUntilReady } = point;
    if (recipe === undefined || isSaved(name)) {
        await restoreLab(name);
    } else {
        await reach(recipe.from);
        await recipe.deploy();
        await saveLab(name);
        await bootLab();
    }
    forgetOutputs();
    await healthy();
    await waitUntilReady?.();
    tell(`the site "${name}" is ready`);
}

/** The bare site on new hosts, declared by a program. */
const BARE_PROGRAM: StartingPoint = {
    name: "bare-program",
    recipe: {
        from: NO_SITE,
        async deploy() {
            await forgetStack();
            writeProgram();
            declare();
            await initStack();
            await bootLab();
            await up();
        },
    },
};

/** The same starting point, but declared by a program: with components, and a resource for each app and job. */
export function asProgram({ name, recipe, waitUntilReady }: StartingPoint = BARE_SITE): StartingPoint {
    if (recipe === undefined) return BARE_PROGRAM;
    return { name: `${name}-program`, recipe: { ...recipe, from: asProgram(recipe.from) }, waitUntilReady };
}

let chosen = BARE_SITE;

/** Call it at the top level of a suite that needs more than the bare site. */
export function startFrom(point: StartingPoint): void {
    chosen = point;
}

/** Brings the lab to the suite's starting point. This happens by itself before the first test. */
export const resetLab = (): Promise<void> => reach(chosen);
