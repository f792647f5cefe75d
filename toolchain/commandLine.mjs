// The command line of verbs that are not bundled: the same --help, -C, --color and exit status as all others.
import { parseArgs } from "node:util";
import { main } from "./steps.mjs";

/** Ends a command with its usage and exit status 2. */
export class UsageError extends Error {}

// These verbs print no colors.
const common = { help: { type: "boolean", short: "h" }, cwd: { type: "string", short: "C" }, color: { type: "string" } };

function parse(args, types) {
  const options = Object.fromEntries(Object.entries(types).map(([name, type]) => [name, { type }]));
  try {
    const parsed = parseArgs({ args, options: { ...options, ...common }, allowPositionals: true });
    if (parsed.values.cwd !== undefined) process.chdir(parsed.values.cwd);
    return parsed;
  } catch (error) {
    throw new UsageError(error.message.split(". ")[0]);
  }
}

/**
 * @param {string} usage
 * @param {Record<string, "boolean" | "string">} types of the options, by name
 * @param {(words: string[], options: Record<string, any>) => unknown} work returns the exit status
 */
export const runCommandLine = (usage, types, work, args = process.argv.slice(2)) =>
  main(async () => {
    try {
      const { values, positionals } = parse(args, types);
      return values.help ? console.log(usage) : await work(positionals, values);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      console.error(`${error.message}\n\n${usage}`);
      return 2;
    }
  });
