/** Where the real aliBuild gets its sources. */
import { randomBytes } from "node:crypto";
import { existsSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { updateCopy } from "../../../../workloads/builds/program/git";
import { automaticName } from "../../../../workloads/builds/program/sourceUrls";
import { StoreClient } from "../../../../workloads/builds/program/storeClient";
import { type Farm, recipeOf, startFarm, Upstream } from "../../../unit/workloads/builds/farm";

jest.setTimeout(180_000);
const upstream = new Upstream();
const urlOf = (name: string): string => `${upstream.url}/${name}`;
const takeOffline = (name: string): void => renameSync(join(upstream.dir, name), join(upstream.dir, `${name}-offline`));
let farm: Farm;

beforeAll(async () => {
    await upstream.start();
    for (const name of ["Readout", "ReadoutCard", "Local", "Other"]) upstream.commit(name, { text: name }, "v1");
    upstream.commit("recipes", {
        "readout.sh": recipeOf("Readout", urlOf("elsewhere/readout.git"), ["ReadoutCard"]),
        "readoutcard.sh": recipeOf("ReadoutCard", urlOf("ReadoutCard")),
        "local.sh": recipeOf("Local", `file://${upstream.dir}/Local`),
        "cloner.sh": `${recipeOf("Cloner")}git clone ${urlOf("Readout.git")}\ngit clone ${urlOf("ReadoutCard")}\necho $(cat */text) >$INSTALLROOT/out\n`,
    });
    farm = await startFarm(upstream, { readout: urlOf("Readout") });
});
afterAll(() => {
    farm.stop();
    upstream.stop();
});

test("a declared source stands for another URL in its package's recipe only if it names that, and for no other package", async () => {
    expect(farm.outputOf(await farm.build(["Readout"]))).toMatch(
        /^failed: .*mirror\.sources\.readout is another repository/,
    );
    const mirror = { ...farm.optionsOf(["Readout"]).build.mirror, replaces: { readout: [urlOf("elsewhere/readout")] } };
    expect(farm.outputOf(await farm.build(["Readout"], { mirror }))).toBe("ReadoutReadoutCard");
});

test("a recipe that runs git itself gets the copy of exactly the repository that it names", async () => {
    takeOffline("Readout");
    expect(farm.outputOf(await farm.build(["Cloner"]))).toBe("ReadoutReadoutCard");
});

test("the copy of an undeclared source follows its branch", async () => {
    upstream.commit("ReadoutCard", { text: "newer" });
    expect(farm.outputOf(await farm.build(["ReadoutCard"], { tags: { ReadoutCard: "main" } }))).toBe("newer");
});

test("a new builder fetches only sources that it compiles, and gets them while their server is down", async () => {
    takeOffline("ReadoutCard");
    rmSync(join(farm.dir, "copies"), { recursive: true });
    expect(farm.outputOf(await farm.build(["ReadoutCard"]))).toBe("ReadoutCard");
    expect(existsSync(join(farm.dir, "copies", automaticName(urlOf("ReadoutCard"))))).toBe(false);
    expect(farm.outputOf(await farm.build(["ReadoutCard"], { environment: { DEBUG: "1" } }))).toBe("ReadoutCard 1");
});

test("a builder keeps its own copy of what the store does not fetch", async () => {
    expect(farm.outputOf(await farm.build(["Local"]))).toBe("Local");
    takeOffline("Local");
    expect(farm.outputOf(await farm.build(["Local"], { environment: { DEBUG: "1" } }))).toBe("Local 1");
    rmSync(join(farm.dir, "copies"), { recursive: true });
    expect(farm.outputOf(await farm.build(["Local"]))).toMatch(/^failed: cannot read the source of Local: fatal: /);
});

test("only release builds can add a source, and none from the store's own disk", async () => {
    const ask = (user: string, source: string) => {
        const { build, folder, log, signal } = farm.optionsOf(["Other"], {}, user);
        return new StoreClient(build, "run", folder, log, signal).ask("/mirror", { verb: "refs", source }, 1);
    };
    expect(await ask("stranger", urlOf("Other"))).toBeUndefined();
    expect(await ask("checker", urlOf("Other"))).toEqual({ isAvailable: false });
    expect(await ask("builder", `file://${upstream.dir}/Other`)).toEqual({ isAvailable: false });
    expect(await ask("builder", urlOf("Other"))).toMatchObject({ isAvailable: true });
});

test("git fails instead of exceeding its memory", async () => {
    const data = randomBytes(6_000_000);
    upstream.commit("Large", { data, delta: Buffer.concat([data, Buffer.from("more")]) });
    const copy = (memMiB: number) => updateCopy(urlOf("Large"), farm.dir, "large", { memMiB });
    expect((await copy(12)).text).toMatch(/out of memory/i);
    expect((await copy(64)).code).toBe(0);
});
