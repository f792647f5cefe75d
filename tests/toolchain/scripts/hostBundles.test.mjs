// Hosts run these bundles on Node.js 18, and the tests on a newer one. esbuild adapts the syntax, but adds no missing function.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { before, test } from "node:test";
import { bundles } from "../../../build.mjs";
import { projectDir } from "../../../toolchain/places.mjs";
import { ensureBundle } from "../../../toolchain/project.mjs";

/** Functions that the type checker accepts, but that older releases of Node.js 18 lack. The list may be incomplete. */
const TOO_NEW =
    /\.(toSorted|toReversed|toSpliced|with|styleText|loadEnvFile|parseEnv|getBuiltinModule|openAsBlob)\)?\(|\.parentPath\b|\bAbortSignal\.any\(|crypto\d*\.hash\)?\(/g;

before(() => ensureBundle());

for (const [file, { target }] of Object.entries(bundles))
    if (target === "node18")
        test(`${file} uses nothing that Node.js 18 lacks`, () =>
            assert.deepEqual(readFileSync(join(projectDir, file), "utf8").match(TOO_NEW), null));
