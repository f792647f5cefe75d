/**
 * The SDK's source maps put its files one folder too high, as in `node_modules/@pulumi/output.ts`. When Pulumi prints a program's error,
 * some releases of Node.js, such as 20.20, loop on such a path for minutes (`markNodeModules` in its inspect.js).
 */
function correctPaths(error: unknown): void {
    if (error instanceof Error)
        Reflect.set(error, "stack", error.stack?.replace(/(?<=\/node_modules\/@pulumi\/)(?=\w+\.ts:)/g, "pulumi/"));
}

export function correctErrorStacks(): void {
    process.on("uncaughtExceptionMonitor", correctPaths);
    // Outside Pulumi, a first listener would keep the rejection from ending the process.
    if (process.listenerCount("unhandledRejection") > 0) process.prependListener("unhandledRejection", correctPaths);
}
