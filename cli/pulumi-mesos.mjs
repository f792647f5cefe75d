#!/usr/bin/env node
// The command `pulumi-mesos`.
import { runCommandLine } from "../toolchain/command.mjs";

await runCommandLine(process.argv.slice(2));
