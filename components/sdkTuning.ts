/** Changes of how Pulumi's SDK deals with errors, for every program. No error loses its stack trace by them. */
import { hasEngine } from "./shared/ownState";
import { findInspector } from "./site/inspector";

/**
 * The SDK's source maps put its files one folder too high, as in `node_modules/@pulumi/output.ts`. When Pulumi prints a program's error,
 * some releases of Node.js, such as 20.20, loop on such a path for minutes (`markNodeModules` in its inspect.js).
 */
function correctPaths(error: unknown): void {
    if (error instanceof Error)
        Reflect.set(error, "stack", error.stack?.replace(/(?<=\/node_modules\/@pulumi\/)(?=\w+\.ts:)/g, "pulumi/"));
}

function correctErrorStacks(): void {
    process.on("uncaughtExceptionMonitor", correctPaths);
    // Outside Pulumi, a first listener would keep the rejection from ending the process.
    if (process.listenerCount("unhandledRejection") > 0) process.prependListener("unhandledRejection", correctPaths);
}

/**
 * The SDK takes a stack trace for each of its promises, to report leaks, and one for each resource, which the engine keeps in the state.
 * It looks every frame up in source maps: on a large site, that is most of the program's time. Resources that are created outside this
 * package keep theirs.
 */
function skipTraces(): void {
    const prepare: unknown = Reflect.get(Error, "prepareStackTrace");
    if (typeof prepare !== "function" || process.env["PULUMI_DEBUG_PROMISE_LEAKS"] !== undefined) return;
    Error.prepareStackTrace = (error, frames): unknown => {
        const source = frames[0]?.getFunctionName();
        const isSkipped =
            source === "debuggablePromise" ||
            (source === "callsites" && frames.some((frame) => frame.getFileName() === __filename));
        return isSkipped ? "" : Reflect.apply(prepare, Error, [error, frames]);
    };
}

/**
 * Drops the SDK's reports of log messages that it could not deliver. When the engine stops because of an error, the program's pending
 * calls fail, and their stack traces would hide that error.
 */
function quietShutdown(): void {
    const report = console.error.bind(console);
    console.error = (...parts: unknown[]): void => {
        const [first] = parts;
        const isUndelivered = typeof first === "string" && first.startsWith("failed to deliver log message");
        if (!isUndelivered || !/monitor (shut down|is terminating)/.test(parts.map(String).join(" "))) report(...parts);
    };
}

export function tuneSdk(): void {
    correctErrorStacks();
    // A test runner has hooks of its own, and a program with the Automation API has no engine yet.
    if (hasEngine() || findInspector() !== undefined) skipTraces();
    if (hasEngine()) quietShutdown();
}
