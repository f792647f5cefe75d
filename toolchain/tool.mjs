// An older way to call a verb, which pipelines may still use: node toolchain/tool.mjs report …
import { runCommandLine } from "./command.mjs";

const [name = "help", ...args] = process.argv.slice(2);
await runCommandLine([name === "build-now" ? "build" : name, ...args]);
