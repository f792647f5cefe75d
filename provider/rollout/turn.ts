/** Describes the place of a member in a rollout, for a preview. */
import type { TurnFact } from "../facts";
import type { Role } from "./order";

const ROLE_TITLES: Readonly<Record<Role, string>> = {
    leader: "the leader",
    follower: "a follower",
    serving: "not serving now",
    absent: "not serving now",
    down: "not serving now",
};

export const describeTurn = (fact: TurnFact): string =>
    fact.kind === "turn"
        ? `turn ${fact.turn} of ${fact.turns}, ${ROLE_TITLES[fact.role]}`
        : "one at a time, followers first, the leader last (no member reports being the leader)";
