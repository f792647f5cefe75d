/** `init --language typescript`: the files of a project whose site is a program. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { PROJECT_FILES } from "../../clients/localPath";
import { UsageError } from "../../common/errors";
import type { JsonObject } from "../../common/json";
import { PROJECT_DIR } from "../../common/project";
import { expandRanges } from "../../site/hostRanges";
import { parseStack } from "../../site/load";
import type { SiteDeclaration } from "../../site/schema";
import { renderProgramProject } from "../../stack/projectFile";
import { projectNameFor, quote } from "./files";
import { renderProgram } from "./program";
import { findPackageSource, readManifest } from "./source";

export const PROGRAM_FILE = "index.ts";

const tools = {
    "@types/jest": "^30.0.0",
    "@types/node": "^20.19.25",
    esbuild: "^0.28.2",
    jest: "^30.2.0",
    "ts-jest": "^29.4.5",
    typescript: "^5.9.3",
};

const compilerSettings = `{
  "compilerOptions": {
    "strict": true,
    "target": "ES2022",
    "lib": ["ES2023"],
    "module": "commonjs",
    "esModuleInterop": true,
    "isolatedModules": true,
    "skipLibCheck": true,
    "noEmit": true,
    "types": ["node", "jest"]
  }
}
`;

/** Verbs find a stack by its file. */
const emptyStack = `# ${PROGRAM_FILE} declares the site. \`pulumi-mesos config set\` puts the stack's values and secrets here.
config: {}
`;

function renderTest(name: string, stackFile: string): string {
    const { masters } = parseStack(stackFile).config as SiteDeclaration;
    const [first = ""] = expandRanges(masters.members ?? []);
    return `import * as pulumi from "@pulumi/pulumi";

test("the site passes its checks, and has a master", async () => {
  const names: string[] = [];
  await pulumi.runtime.setMocks({
    newResource({name, inputs}) {
      names.push(name);
      return {id: \`\${name}_id\`, state: inputs};
    },
    call: ({inputs}) => inputs,
  });
  await import("./index");
  // Waits for all resources, and fails if the site has an error.
  await pulumi.runtime.disconnect();
  expect(names).toContain(${quote(`${name}:master-${first}`)});
}, 60_000);
`;
}

/** Installing this package has usually created the file. Its entries stay as they are. */
function completePackage(folder: string): string {
    const present = readManifest(folder);
    const { scripts } = present;
    const declared = { ...present.dependencies, ...present.devDependencies };
    const add = (section: "dependencies" | "devDependencies", entries: JsonObject): JsonObject => ({
        ...Object.fromEntries(Object.entries(entries).filter(([name]) => !(name in declared))),
        ...present[section],
    });
    const sdk = readManifest(PROJECT_DIR).peerDependencies;
    // `npm init` writes a test that always fails.
    const test = scripts?.["test"]?.replace(/.*no test specified.*/, "") || "tsc && jest";
    const manifest = {
        name: projectNameFor(folder).toLowerCase(),
        private: true,
        ...present,
        scripts: { ...scripts, test },
        dependencies: add("dependencies", { ...sdk, "pulumi-mesos": findPackageSource(PROJECT_DIR, folder) }),
        devDependencies: add("devDependencies", tools),
        jest: present["jest"] ?? { preset: "ts-jest" },
    };
    return `${JSON.stringify(manifest, undefined, 2)}\n`;
}

/** @throws {UsageError} if the folder has files that the project cannot be added to */
export function requireNewProject(folder: string): void {
    const taken = [...PROJECT_FILES, PROGRAM_FILE].find((file) => existsSync(join(folder, file)));
    if (taken !== undefined)
        throw new UsageError(
            `--language typescript creates a whole project, but ${join(folder, taken)} exists\n  fix: choose another folder with -C; docs/programs.md says how to add a site to your own program`,
        );
    if (readManifest(folder)["type"] === "module")
        throw new UsageError(
            `${join(folder, "package.json")} has "type": "module", but the project is in CommonJS\n  fix: remove that entry, or choose another folder with -C`,
        );
}

/**
 * @param stackFile the text that would declare the site in a stack file
 * @returns texts by their paths from the folder
 */
export const renderProgramFiles = (name: string, stackFile: string, folder: string): Record<string, string> => ({
    "Pulumi.yaml": renderProgramProject(projectNameFor(folder), PROGRAM_FILE),
    [`Pulumi.${name}.yaml`]: emptyStack,
    [PROGRAM_FILE]: renderProgram(name, stackFile),
    "index.test.ts": renderTest(name, stackFile),
    "tsconfig.json": compilerSettings,
    "package.json": completePackage(folder),
});
