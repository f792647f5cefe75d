import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createTree } from "../../../cli/tree";
import type { Verb } from "../../../cli/verb";
import { RUNS, SUITES } from "../../engine/programVerbs";

// The build defines it.
Object.assign(globalThis, { PULUMI_MESOS_VERSION: "0.0.0" });

function listSiteVerbs(verb: Verb): string[] {
    const takesSite = verb.options.some(({ long = "" }) => ["--stack", "--apps-of"].includes(long));
    return [...(takesSite ? [verb.path.slice(1).join(" ")] : []), ...verb.listSubverbs().flatMap(listSiteVerbs)];
}

test("every verb that takes a site runs on that of a program", () => {
    const covered = new Set([...RUNS.map(({ verb }) => verb), ...Object.keys(SUITES)]);
    expect([...covered].sort()).toEqual(listSiteVerbs(createTree()).sort());
});

test.each(Object.entries(SUITES))("%s runs in %s, which has a program", (verb, suite) => {
    const text = readFileSync(join(__dirname, "../..", `${suite}.test.ts`), "utf8");
    expect(text).toMatch(/asProgram\(|new ProgramSite\(/);
    expect(text).toContain(`("${verb}"`);
});
