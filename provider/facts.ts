/**
 * What plugin and program find out during a preview, as data for the report. A fact travels as a debug message of the engine: the event
 * log has it, and people see it only with `--debug`. Saved logs are read by later versions, so a field never changes its meaning.
 */
import type { Issue } from "../common/issue";
import { isObject } from "../common/json";
import type { VolumeLoss } from "../site/change/volumes/losses";
import type { Role } from "./rollout/order";

/** The place of a restarting member in the rollout of its quorum. */
export type TurnFact =
    | {
          readonly kind: "turn";
          /** From 1. */
          readonly turn: number;
          readonly turns: number;
          readonly role: Role;
      }
    | { readonly kind: "leaderUnknown" };

export type Fact =
    | TurnFact
    /** A refresh could not read the resource, or a part of it. */
    | { readonly kind: "unreadable" }
    /** The host is out of reach, so its change waits for a later run. */
    | { readonly kind: "pending" }
    /** The members of a quorum restart together. */
    | { readonly kind: "outage" }
    /** The effect on an app, pod, job or schedule. `text` is for display only. */
    | {
          readonly kind: "workEffect";
          readonly restartedTasks: number;
          readonly text: string;
          /** The server has no app or pod with this id. @default - it may have one */
          readonly isNew?: true;
      }
    /** The change of one job or schedule makes other jobs miss a run. */
    | { readonly kind: "missedRun" }
    /** A service on a host loses its running jobs, or does finished ones again. */
    | { readonly kind: "lostWork" }
    /** An app has fewer instances, or none, while a machine is replaced. */
    | { readonly kind: "appStops" }
    /** The cloud refuses so many hosts of an elastic pool that it cannot reach its `max`. */
    | { readonly kind: "poolLimit" }
    /** A cloud has not answered all questions. A preview accepts that, and an update may not. */
    | { readonly kind: "uncheckedCloud" }
    /** A machine is deleted with the only copy of a quorum's data. It is refused unless that is confirmed. */
    | { readonly kind: "dataLoss" }
    /** The run would end persistent volumes. It is refused unless that is confirmed. */
    | {
          readonly kind: "volumeLoss";
          readonly isConfirmed: boolean;
          readonly losses: readonly Omit<VolumeLoss, "owner">[];
      }
    /** The program has found drift that belongs to no resource's refresh. */
    | { readonly kind: "drift"; readonly name: string }
    /** The warnings about the declaration that the message lists. */
    | { readonly kind: "issues"; readonly issues: readonly Issue[] }
    /** The declaration has `confirm`. */
    | { readonly kind: "consents"; readonly consents: readonly string[] }
    /** The change has a further step, which a later run takes. */
    | { readonly kind: "laterRun" };

/** A fact with the message that tells people about it. */
export type LoggedFact = Fact & { readonly message: string };

const PREFIX = "pulumi-mesos fact: ";

/** @returns the text of a debug message. It is kept in saved event logs, so it must not contain a secret. */
export const encodeFact = (fact: Fact, message = ""): string => `${PREFIX}${JSON.stringify({ ...fact, message })}`;

/** @returns undefined for any other text */
export function decodeFact(text: string): LoggedFact | undefined {
    if (!text.startsWith(PREFIX)) return undefined;
    try {
        const fact: unknown = JSON.parse(text.slice(PREFIX.length));
        return isObject(fact) && typeof fact["message"] === "string" ? (fact as unknown as LoggedFact) : undefined;
    } catch {
        return undefined;
    }
}
