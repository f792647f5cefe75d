/**
 * What a new secret means for the clients and servers that authenticate with it. It is known from the files before and after the
 * change and, for a preview, from the secret's name.
 *
 * Mesos reads secrets when it starts, and accepts only one for each principal (of two entries, the last one). Masters and their
 * clients therefore cannot change one by one: the first leader with a new secret refuses the old one.
 */
import { type Issue, makeIssue } from "../../common/issue";
import { agentPaths, masterPaths } from "../plan/paths";
import {
    agentPrincipal,
    executorKeySecret,
    operatorPrincipal,
    principalSecret,
    zookeeperSecret,
} from "../plan/principals";
import { localName } from "../deployed/place";
import { findSecretTraits } from "../workloads/traits";

type Files = Readonly<Record<string, { readonly content: string }>>;

const isChanged = (path: string, before: Files, after: Files): boolean =>
    before[path] !== undefined && after[path] !== undefined && before[path].content !== after[path].content;

/** The inputs of a generated secret that renew it. */
export const GENERATIONS = ["generation", "ownGeneration"];

type Inputs = Readonly<Record<string, unknown>>;

/** A generation that is removed from the stack file, or a first 1, keeps the value. */
export const isNewGeneration = (before: Inputs, after: Inputs, name: string): boolean =>
    after[name] !== undefined && after[name] !== (before[name] ?? 1);

/** @returns undefined if a preview does not know the file yet, or if it was edited on the host */
function readMasterSecret(principal: string, files: Files): string | undefined {
    try {
        const { credentials } = JSON.parse(files[masterPaths.credentials]?.content ?? "") as {
            readonly credentials: readonly { readonly principal: string; readonly secret: string }[];
        };
        return credentials.find((credential) => credential.principal === principal)?.secret;
    } catch {
        return undefined;
    }
}

/** Whether a master will refuse agents that still have the old credential. */
export function refusesAgents(before: Files, after: Files): boolean {
    const old = readMasterSecret(agentPrincipal, before);
    const next = readMasterSecret(agentPrincipal, after);
    return old !== undefined && next !== undefined && old !== next;
}

/** Whether the masters refuse an agent until it has its new credential. */
export const isRefusedByMasters = (before: Files, after: Files): boolean =>
    isChanged(agentPaths.credential, before, after);

/** Whether an agent will refuse its running executors. */
export const refusesExecutors = (before: Files, after: Files): boolean =>
    isChanged(agentPaths.executorKey, before, after);

/**
 * Refuses to replace an agent's credential in a run that has to drain the agent: masters that refuse the agent cannot drain it.
 * @param drains whether the change drains the agent
 */
export function checkSecretsTogether(before: Files, after: Files, drains = false): Issue[] {
    if (!isRefusedByMasters(before, after) || !(drains || refusesExecutors(before, after))) return [];
    const hasNewKey = refusesExecutors(before, after);
    const secret = hasNewKey ? executorKeySecret : principalSecret(agentPrincipal);
    const reason = hasNewKey ? "the new executor key" : "another change";
    return [
        makeIssue(
            "SECRETS_TOGETHER",
            `secrets.generations.${secret}`,
            `${reason} requires that agents are drained, which is impossible while masters refuse them because of their new credential`,
            { fix: "make the two changes in separate runs of up" },
        ),
    ];
}

/**
 * What happens when a secret is replaced, in one line for the preview.
 * @param resourceName in a program, it begins with the site's name and a colon
 */
export function describeSecretRenewal(resourceName: string): string {
    const name = localName({ urn: resourceName });
    switch (name) {
        case zookeeperSecret:
            return "the masters restart, the leader last; until then, the old secret also gives access to their data in ZooKeeper; no client is refused";
        case principalSecret(agentPrincipal):
            return "when the leading master changes, agents are refused until they have restarted; all agents of a pool restart at once; tasks keep running; this must finish within masters.agentReregisterTimeoutSec, so run up again if it is interrupted";
        case principalSecret(operatorPrincipal):
            return "masters and agents restart; other users of the secret find the new one in the stack's outputs";
        case executorKeySecret:
            return "agents are drained, at most maxUnavailable of a pool at a time, because running executors have the old key";
        case "marathon-http":
            return "the Marathon servers restart, the leader last; clients outside this site then need the new password";
        default:
            break;
    }
    const renewal = findSecretTraits(name)?.renewal;
    if (renewal !== undefined) return renewal;
    if (name.startsWith("principal-"))
        return "when the leading master changes, the framework is refused until it uses the new secret; its tasks keep running";
    if (name.endsWith("-zookeeper"))
        return "the servers restart, the leader last; until then, the old secret also gives access to their data in ZooKeeper";
    return "everything that uses the secret gets the new value in this run";
}
