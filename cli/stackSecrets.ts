/** The secrets of a stack with which commands ask the site's servers. */
import type { Credential } from "../clients/credential";
import { withAuthorities } from "../site/plan/certificates";
import type { SitePlan } from "../site/plan/types";
import { readStackOutput, type StackLocation } from "./stack";

/** @returns undefined, with the reason on standard error, when the output is not available */
function tryStackOutput(stack: string, folder: string, name: string, what: string): unknown {
    try {
        return readStackOutput(stack, folder, name);
    } catch (error) {
        process.stderr.write(`continuing without ${what}: ${(error as Error).message}\n`);
        return undefined;
    }
}

/** What clients of a site's servers need besides its plan. */
export interface StackSecrets {
    readonly operator: Credential | undefined;
    /** Certificates of the site's own authority, PEM. */
    readonly authorities: string | undefined;
    /** The plan with these certificates filled in. */
    readonly plan: SitePlan;
}

/** Reads the outputs of the last `up`. Without one, the command continues without them. */
export function readStackSecrets(
    { stack, folder, recorded }: Omit<StackLocation, "file">,
    plan: SitePlan,
): StackSecrets {
    if (recorded !== undefined) {
        const { principal, secret } = plan.operator;
        const authorities = plan.certificates && recorded.authorities;
        return completePlan(plan, { principal, secret: recorded.secrets[secret] ?? "" }, authorities);
    }
    const operator = tryStackOutput(stack, folder, "operator", "the operator's credential") as Credential | undefined;
    const authorities =
        plan.certificates && tryStackOutput(stack, folder, "authorities", "the certificates of the site's authority");
    return completePlan(plan, operator, authorities);
}

function completePlan(plan: SitePlan, operator: Credential | undefined, authorities: unknown): StackSecrets {
    return typeof authorities === "string"
        ? { operator, authorities, plan: withAuthorities(plan, authorities) }
        : { operator, authorities: undefined, plan };
}
