/** How a running site turns authentication on without locking out its clients. */
import type { Framework } from "../../clients/mesos/client";
import { formatCommand } from "../../common/commandText";
import { type Issue, makeIssue } from "../../common/issue";
import { agentPaths, masterPaths } from "../plan/paths";
import { frameworkPrincipals } from "../plan/principals";
import type { MasterService } from "../plan/types";
import { type Files, readFlags } from "./plannedFlags";

const isTurnedOn = (path: string, flag: string, before: Files, after: Files): boolean =>
    readFlags(before, path)[flag] === "false" && readFlags(after, path)[flag] === "true";

/** Executors get their token when they are launched, so running ones have none. */
export const startsRequiringTokens = (before: Files, after: Files): boolean =>
    before[agentPaths.env]?.content !== after[agentPaths.env]?.content &&
    isTurnedOn(agentPaths.env, "authenticate_http_executors", before, after);

const startsRequiringAgents = (before: Files, after: Files): boolean =>
    isTurnedOn(masterPaths.env, "authenticate_agents", before, after);

export const startsRequiringFrameworks = (before: Files, after: Files): boolean =>
    isTurnedOn(masterPaths.env, "authenticate_frameworks", before, after);

/** Masters change before agents, so agents must have got their credentials in an earlier run. */
export function checkAuthenticationStep(old: MasterService, before: Files, after: Files): Issue[] {
    if (old.offersAuthentication === true || !startsRequiringAgents(before, after)) return [];
    return [
        makeIssue(
            "AUTHENTICATION_STEP",
            "authentication.agents",
            "cannot change from false to true at once: the masters would refuse all agents before the agents get their credentials",
            {
                value: true,
                allowed: "false or offered",
                fix: `one \`${formatCommand("up")}\` for each step: offered, then true`,
            },
        ),
    ];
}

/** Registered frameworks that the masters would refuse from now on. */
export function checkAnonymousFrameworks(frameworks: readonly Framework[], after: Files): Issue[] {
    const principals = frameworkPrincipals(after[masterPaths.acls]?.content ?? "");
    return frameworks
        .filter(({ principal }) => principal === undefined || !principals.includes(principal))
        .map(({ id, name }) =>
            makeIssue(
                "AUTHENTICATION_STEP",
                "authentication.frameworks",
                `the masters would refuse the framework "${name}" (${id}), which has no declared principal`,
                {
                    value: true,
                    allowed: "offered, until all frameworks have their credentials",
                    fix: "declare its principal under `frameworks`, run up, and give it the secret from the stack's outputs",
                },
            ),
        );
}
