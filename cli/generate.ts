/**
 * Writes the stack file's JSON Schema, the reference pages and the picture of the lab.
 *
 *     node bin/generate.js [--check]    `--check` only compares; exit status 1: a file is out of date
 */
import { renderCommandReference } from "./reference";
import { createTree } from "./tree";

async function main(): Promise<void> {
    const { generateFiles } = await import("./site/command");
    process.exitCode = generateFiles(renderCommandReference(createTree()), process.argv.includes("--check"));
}

void main();
