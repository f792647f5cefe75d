/** What masters and agents speak, and whether their clients still work. */
import { ask, operatorCall } from "../../e2e/support/endpoints";
import { AGENTS, QUORUM } from "../../e2e/support/hosts";
import { healthy } from "../../e2e/support/site";
import { forgetOutputs, outputs } from "../../e2e/support/stack";
import { eventually } from "../../e2e/support/steps";
import { expectWatched } from "../../e2e/support/web";
import { askMetronome } from "../../e2e/support/work";
import { readSerial } from "./ensemble";

const MASTER_PORT = 5050;
const AGENT_PORT = 5051;
export const places = [
    ...QUORUM.map((host) => [host, MASTER_PORT] as const),
    ...AGENTS.map((host) => [host, AGENT_PORT] as const),
];

/** @returns the authorities that the stack now names */
export async function trustNow(): Promise<string> {
    forgetOutputs();
    return (await outputs()).authorities;
}

/** Which of plain text and TLS each master and agent answers. */
export async function spoken(ca: string): Promise<string[]> {
    const said = await Promise.all(
        places.map(async ([host, port]) => {
            const plain = await ask(host, port, "/health", { ca: "" });
            const secure = ca === "" ? { status: 0 } : await ask(host, port, "/health", { ca });
            return [...(plain.status === 200 ? ["plain"] : []), ...(secure.status === 200 ? ["TLS"] : [])].join("+");
        }),
    );
    return [...new Set(said)];
}

/** Serial numbers of all certificates that masters and agents show. */
export const mesosSerials = (): Promise<string[]> => Promise.all(places.map(([host, port]) => readSerial(host, port)));

/** Frameworks that are connected, by name. */
async function connected(): Promise<string[]> {
    const answer = await operatorCall("GET_FRAMEWORKS");
    const { frameworks = [] } = (answer?.["get_frameworks"] ?? {}) as {
        frameworks?: { connected: boolean; framework_info: { name: string } }[];
    };
    return frameworks
        .filter((one) => one.connected)
        .map(({ framework_info: { name } }) => name)
        .sort();
}

/** The schedulers, a job's executor and Prometheus all reach Mesos. */
export async function expectWorking(): Promise<void> {
    await healthy();
    await eventually("both schedulers are connected", async () =>
        (await connected()).join() === "marathon,metronome" ? true : undefined,
    );
    const { body } = await askMetronome("/v1/jobs/e2e-tick/runs", "POST");
    const { id } = body as { id: string };
    await eventually(
        "a run of the job has succeeded",
        async () => {
            const { history } = (await askMetronome("/v1/jobs/e2e-tick?embed=history")).body as {
                history: { successfulFinishedRuns: { id: string }[] };
            };
            return history.successfulFinishedRuns.some((run) => run.id === id) ? true : undefined;
        },
        { timeoutSec: 60 },
    );
    await expectWatched();
}
