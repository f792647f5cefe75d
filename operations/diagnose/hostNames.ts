/** Mesos and its frameworks know an agent by the name under which it has registered, which may be its address. */
import type { NamedAgent } from "../../site/plan/types";
import type { Answer } from "./answer";

const MAX_NAMED = 10;

/** Adds a note with the stack file's names of the agents that the reasons mention. Constraints need the registered ones, so those stay. */
export function addHostNames(answer: Answer, agents: Iterable<Pick<NamedAgent, "host" | "hostname">>): Answer {
    const words = new Set(answer.reasons.flatMap(({ text }) => text.match(/[\w-]+(\.[\w-]+)*/g) ?? []));
    const pairs = [...agents]
        .filter(({ host, hostname }) => hostname !== host && words.has(hostname))
        .slice(0, MAX_NAMED)
        .map(({ host, hostname }) => `${hostname} is ${host}`);
    return pairs.length === 0
        ? answer
        : { ...answer, notes: [...answer.notes, `In the stack file, ${pairs.join(", ")}.`] };
}
