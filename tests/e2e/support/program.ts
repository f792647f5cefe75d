/** Turns the working folder into a user's Pulumi program, which declares the tests' site with components. */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { stringify } from "yaml";
import { copyDir, ROOT } from "./places";

const SITE_NAME = "lab";

const PROGRAM = `const { declareAsProgram } = require("./asProgram.js");
const site = declareAsProgram(require("./bin/api.js"), require("./site.json"), { name: "${SITE_NAME}", folder: __dirname });
Object.assign(exports, site.outputs);
`;

/** The file from which the program reads the site, in the shape of a stack file's. */
export const programInput = (): string => join(copyDir(), "site.json");

export const isProgram = (): boolean => existsSync(join(copyDir(), "program.js"));

/** The name of a resource, without the prefix that a program's site gives it. */
export const nameInSite = (urn: string): string => (urn.split("::").pop() ?? "").replace(`${SITE_NAME}:`, "");

export function writeProgram(): void {
    const entryPoints = [join(ROOT, "tests", "support", "asProgram.ts")];
    buildSync({ entryPoints, outdir: copyDir(), bundle: true, platform: "node", packages: "external" });
    writeFileSync(join(copyDir(), "program.js"), PROGRAM);
    const project = {
        name: "pulumi-mesos",
        runtime: { name: "nodejs", options: { typescript: false } },
        main: "program.js",
        plugins: { providers: [{ name: "mesos", path: "./bin/plugin" }] },
    };
    writeFileSync(join(copyDir(), "Pulumi.yaml"), stringify(project));
}
