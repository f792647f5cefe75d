/** `pulumi-mesos why`: why something does not run. */
import { exitStatusOf, formatAnswer } from "../../operations/diagnose/answer";
import { answerQuestion } from "../../operations/diagnose/question";
import { connectServers, openSite } from "../../operations/observe/connect";
import { hasColors } from "../commandLine";
import { withProgressLine } from "../progressLine";
import type { WhyOptions } from "./verb";

/** @returns the exit status */
export async function showAnswer(query: string, { kind, json, ...options }: WhyOptions): Promise<number> {
    const wantedKind = kind === "agent" ? "host" : kind;
    const servers = await connectServers(await openSite(options, query));
    const answer = await withProgressLine(() => answerQuestion(servers, query, wantedKind, Date.now()));
    // If Marathon or Metronome could not be read, the answer says so where it matters.
    const mastersFailure = servers.failures.get("Mesos");
    if (mastersFailure !== undefined) process.stderr.write(`continuing without Mesos: ${mastersFailure}\n`);
    process.stdout.write(`${json ? JSON.stringify(answer, undefined, 2) : formatAnswer(answer, hasColors())}\n`);
    return exitStatusOf(answer);
}
