/**
 * Loaded first in the program's process (`nodeargs` in Pulumi.yaml; built to bin/start.js).
 *
 * The engine's language host starts node_modules/@pulumi/pulumi/cmd/run: about 780 files, including the TypeScript compiler. This module
 * loads the same files from one bundle with V8's code cache, which takes a tenth of the time. All other modules come from node_modules as
 * usual.
 */
import Module from "node:module";
import { join } from "node:path";
import { requireCached } from "./codeCache";
import { lazily } from "./lazily";
import { quiet } from "./quiet";
import type * as Sdk from "./sdk";

type Load = (request: string, parent: unknown, isMain: boolean) => unknown;

const SDK = "@pulumi/pulumi";
const RUNNER = join("node_modules", SDK, "cmd", "run", "index.js");
const program = join(__dirname, "index.js");
// The SDK needs them only for dynamic providers, which this project does not use.
const LAZY: ReadonlySet<string> = new Set(["typescript", "@npmcli/arborist"]);

const loader = Module as unknown as { _load: Load };
const loadFromDisk = loader._load.bind(loader);

const sdkFile = join(__dirname, "sdk.js");
const sdk = (): typeof Sdk => requireCached(sdkFile) as typeof Sdk;

/** A part of the SDK by its path. A second copy from node_modules would have its own state, so a missing part is an error. */
function part(path: string): unknown {
    const load = Object.hasOwn(sdk().parts, path) ? sdk().parts[path] : undefined;
    if (load === undefined) {
        throw new Error(`${SDK}/${path} is not in the bundle: add it to toolchain/start/sdk.ts`);
    }
    return load();
}

loader._load = (request, parent, isMain) => {
    if (request === SDK || request.startsWith(`${SDK}/`)) {
        return part(request.slice(SDK.length + 1));
    }
    if (isMain && request.endsWith(RUNNER)) {
        return part("cmd/run");
    }
    if (request === program) {
        return requireCached(program);
    }
    if (Object.hasOwn(quiet, request) && (parent as { filename?: string } | undefined)?.filename === sdkFile) {
        return quiet[request];
    }
    return LAZY.has(request)
        ? lazily(() => loadFromDisk(request, parent, isMain) as object)
        : loadFromDisk(request, parent, isMain);
};
