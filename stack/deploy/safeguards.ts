/** What `pulumi-mesos` does before and after Pulumi's own commands, once their stack is known. */
import { existsSync, readFileSync } from "node:fs";
import { createInterface } from "node:readline/promises";
import { hasOwnKey } from "../../clients/pulumiProject";
import { firstLine } from "../../common/errors";
import { nameOf, typeOf } from "../../provider/urn";
import { type EngineArguments, hasFlag, PREVIEW_COMMANDS, readArguments, STACK_REMOVALS } from "../engine/arguments";
import type { CommandStack, QueryEngine } from "../engine/backends";
import type { StackRun } from "../engine/run";
import { compareCheckout, composeMessage, findLastDeployment } from "./lastDeployment";
import { runUp } from "./pipedUp";

const UP_COMMANDS = ["up", "update"];
/** A second attempt finds what the first has made, or deletes it. Of other cloud resources there may be two now, so their warning stays. */
const REPEATABLE_TYPES = /^(mesos:|command:|pulumi:providers:|openstack:(compute\/instance|networking\/port):)/;

const log = (line: string): void => void process.stderr.write(`${line}\n`);

/** Whether the command ends a key that only Pulumi Cloud has, while a running site or a kept file still needs it. */
export function endsNeededKey(given: EngineArguments, { backend, file }: CommandStack): boolean {
    if (given.command !== "stack" || !STACK_REMOVALS.includes(given.words[0] ?? "")) return false;
    const text = existsSync(file) ? readFileSync(file, "utf8") : "";
    if (!/^(https?:|$)/.test(backend) || hasOwnKey(text)) return false;
    return hasFlag(given, "--force", "f") || (hasFlag(given, "--preserve-config") && /\bsecure:/.test(text));
}

async function askToContinue(): Promise<boolean> {
    const terminal = createInterface({ input: process.stdin, output: process.stderr, terminal: false });
    process.stderr.write("Continue with this checkout? [y/N] ");
    const answer = await terminal[Symbol.asyncIterator]().next();
    terminal.close();
    return /^y(es)?$/i.test(String(answer.value).trim());
}

/** Unattended runs only get the warning: a rollback is a deployment from an older commit too. @returns whether to go on */
async function checkCheckout(given: EngineArguments, { stack, query }: StackRun): Promise<boolean> {
    const last = await findLastDeployment(query);
    if (last instanceof Error)
        log(`warning: this checkout was not compared with the last deployment: ${firstLine(last)}`);
    if (last === undefined || last instanceof Error) return true;
    const { isStale, text } = await compareCheckout(last, stack);
    log(text);
    const isUnattended =
        !(process.stdin.isTTY && process.stdout.isTTY) ||
        hasFlag(given, "--yes", "y") ||
        hasFlag(given, "--skip-preview", "f") ||
        hasFlag(given, "--non-interactive") ||
        Boolean(process.env["PULUMI_SKIP_CONFIRMATIONS"]);
    return !isStale || !UP_COMMANDS.includes(given.command) || isUnattended || askToContinue();
}

/** The engine warns of an interrupted creation for ever, even after a later run has created the resource. It can only forget all of them. */
async function clearFinishedCreations(query: QueryEngine): Promise<void> {
    const { code, stdout } = await query(["stack", "export"]);
    if (code !== 0 || !stdout.includes('"pending_operations"')) return;
    const { deployment } = JSON.parse(stdout) as {
        deployment: { resources?: { urn: string }[]; pending_operations?: { resource: { urn: string } }[] };
    };
    const existing = (deployment.resources ?? []).map(({ urn }) => urn);
    const pending = (deployment.pending_operations ?? []).map(({ resource }) => resource.urn);
    const isFinished = (urn: string): boolean => existing.includes(urn) && REPEATABLE_TYPES.test(typeOf(urn));
    if (pending.length === 0 || !pending.every(isFinished)) return;
    const target = "--target=**pulumi:pulumi:Stack::*";
    const cleared = await query(["refresh", "--yes", "--skip-preview", "--clear-pending-creates", target]);
    if (cleared.code === 0) log(`cleared the pending creation of ${pending.map(nameOf).join(", ")}`);
}

/** @returns the exit status */
export async function runWithSafeguards(args: readonly string[], engine: StackRun): Promise<number> {
    const given = readArguments(args);
    const { stack, query, run } = engine;
    if (hasFlag(given, "--help", "h")) return run(args);
    if (endsNeededKey(given, stack) && process.env["PULUMI_MESOS_CONFIRM"] !== stack.name) {
        log(
            `error: nothing was changed: only Pulumi Cloud has the key of ${stack.name}, and deletes it with the stack. Secrets in the stack file and in exported states could never be read again\n` +
                `  fix: to replace the state, run adopt or restore state with --discard-state. To remove the stack anyway, set PULUMI_MESOS_CONFIRM=${stack.name}`,
        );
        return 1;
    }
    const isUp = UP_COMMANDS.includes(given.command);
    if ((isUp || PREVIEW_COMMANDS.includes(given.command)) && !(await checkCheckout(given, engine))) {
        log("nothing was changed");
        return 1;
    }
    if (!isUp) return run(args);
    // Of a repeated option the last one counts, so the user's own message stays.
    const code = await runUp(args.toSpliced(1, 0, `--message=${await composeMessage(stack.folder)}`), engine);
    if (code === 0) await clearFinishedCreations(query);
    return code;
}
