/** The provider's messages that a report reads. Saved event logs contain those of earlier versions, so old wordings stay here. */

/** A resource that could not be read, and the reason. */
export const unreadable =
    /(?:kept as recorded|checked without the masters|kept as it was remembered|looked at without the masters): /;

/** Why the last change is unfinished, as the engine repeats it after a refresh, without and with its own words. */
export const unfinishedReason = /the last change has failed half-way, the next up continues it: (.+)/;
export const unfinishedWarning = /^Refreshed resource is in an unhealthy state:/;

export const unknownLeader = /(?:the leader|who leads) is not known: no member answered/;

/** The turn of a server in a rollout, and its role. */
export const rolloutTurn = /; turn (\d+) of \d+(?:, (.+))?$/m;

/** The effect on an app or pod. */
export const workEffect = /: (restarts|scales|replaces|starts|no change)/;

/** It comes with one job or schedule, but is about other jobs. */
export const missedRun = / will miss a run\./;
