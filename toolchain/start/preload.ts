/**
 * Loaded first in a program of the user's (`nodeargs` in the Pulumi.yaml that `init` writes; built to bin/preload.js). The program keeps
 * its own SDK, and also runs with Pulumi's own loader instead, only more slowly.
 *
 * - TypeScript is compiled by the project's esbuild, without a check of types.
 * - To serialize functions for dynamic providers, the SDK loads the TypeScript compiler and npm's resolver, enables V8's debugger, which
 *   slows down every promise, and sets a flag after which V8 refuses every code cache. Here that waits until a function is serialized.
 * - The SDK takes a stack trace for every promise and resource. Only the program's own lines are looked up in source maps.
 * - The Automation API is loaded when it is used, and OpenTelemetry only with an engine.
 * - This package is loaded with V8's code cache.
 */
import { existsSync, readFileSync } from "node:fs";
import Module, { createRequire, SourceMap, type SourceMapPayload } from "node:module";
import { join } from "node:path";
import type * as Esbuild from "esbuild";
import { requireCached } from "./codeCache";
import { lazily } from "./lazily";

type Load = (request: string, parent: { readonly filename?: string } | null, isMain: boolean) => unknown;
type Compile = (module: { _compile(code: string, file: string): void }, file: string) => void;
type Functions = Record<string, (...args: unknown[]) => unknown>;

const loader = Module as unknown as { _load: Load; readonly _extensions: Record<string, Compile> };
const load = loader._load.bind(loader);
const api = join(__dirname, "api.js");
const settingsFile = join(process.cwd(), "tsconfig.json");

const sourceMaps = new Map<string, SourceMap>();

function formatFrame(frame: NodeJS.CallSite): string {
    const text = (frame as { toString(): string }).toString();
    const sourceMap = sourceMaps.get(frame.getFileName() ?? "");
    if (sourceMap === undefined) return text;
    const [line, column] = [frame.getLineNumber() ?? 1, frame.getColumnNumber() ?? 1];
    const entry = sourceMap.findEntry(line - 1, column - 1);
    if (!("originalLine" in entry)) return text;
    return text.replace(`:${line}:${column}`, `:${entry.originalLine + 1}:${entry.originalColumn + 1}`);
}

Error.prepareStackTrace = (error, frames) =>
    [Error.prototype.toString.call(error), ...frames.map(formatFrame)].join("\n    at ");

loader._extensions[".ts"] = (module, file) => {
    // A thread for esbuild takes longer to start than a few files take to compile.
    process.env["ESBUILD_WORKER_THREADS"] ??= "0";
    const { transformSync } = createRequire(settingsFile)("esbuild") as typeof Esbuild;
    const { code, map } = transformSync(readFileSync(file, "utf8"), {
        loader: "ts",
        format: "cjs",
        target: `node${process.versions.node}`,
        // Only `require` knows this loader.
        supported: { "dynamic-import": false },
        sourcefile: file,
        sourcemap: "external",
        tsconfigRaw: existsSync(settingsFile) ? readFileSync(settingsFile, "utf8") : undefined,
    });
    sourceMaps.set(file, new SourceMap(JSON.parse(map) as SourceMapPayload));
    module._compile(code, file);
};

/** For a module whose functions the SDK's index only passes on. */
function deferFunctions(real: () => unknown): object {
    const defer =
        (name: string) =>
        (...args: unknown[]) =>
            (real() as Functions)[name]?.(...args);
    return new Proxy({}, { get: (_, name: string) => defer(name) });
}

/** Without an engine, as in `check`, nobody collects spans. */
const noTracing = { newSpan: (): object => new Proxy({}, { get: () => () => undefined }) };

loader._load = (request, parent, isMain) => {
    const isFromSdk = (file: string): boolean => parent?.filename?.endsWith(join("@pulumi", "pulumi", file)) === true;
    if (request.startsWith("./closure/") && isFromSdk("runtime/index.js"))
        return deferFunctions(() => load(request, parent, isMain));
    if (request.endsWith("/closure/v8Hooks") && isFromSdk("cmd/run/index.js"))
        return { isInitializedAsync: () => Promise.resolve() };
    if (request === "./automation" && isFromSdk("index.js"))
        return lazily(() => load(request, parent, isMain) as object);
    if (request === "./tracing" && isFromSdk("cmd/run/run.js") && process.argv.includes("--monitor=mock"))
        return noTracing;
    if (request === "source-map-support/register" && isFromSdk("cmd/run/index.js")) return {};
    return request === "pulumi-mesos" ? requireCached(api) : load(request, parent, isMain);
};
