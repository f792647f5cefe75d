/** The secrets of a stack with which commands ask the site's servers. */
import type { Credential } from "../clients/credential";
import { withAuthorities } from "../site/plan/certificates";
import type { SitePlan } from "../site/plan/types";
import type { StackLocation } from "./location";
import type { PulumiStack } from "./pulumiStack";

type State = Pick<PulumiStack, "revealResources">;

/** @returns undefined, with the reason on standard error, when the output is not available */
async function tryStackOutput(state: State, name: string, what: string): Promise<unknown> {
    try {
        const resources = await state.revealResources();
        const value = resources.find(({ type }) => type === "pulumi:pulumi:Stack")?.outputs?.[name];
        if (value === undefined) throw new Error(`the stack has no output "${name}"`);
        return value;
    } catch (error) {
        // The engine ends its output with the cause. Our own messages end with a fix.
        const lines = (error as Error).message.split("\n").filter((line) => !line.startsWith("  fix: "));
        process.stderr.write(`continuing without ${what}: ${lines.at(-1)}\n`);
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
export async function readStackSecrets(
    { recorded }: Pick<StackLocation, "recorded">,
    plan: SitePlan,
    state: State,
): Promise<StackSecrets> {
    if (recorded !== undefined) {
        const { principal, secret } = plan.operator;
        const authorities = plan.certificates && recorded.authorities;
        return completePlan(plan, { principal, secret: recorded.secrets[secret] ?? "" }, authorities);
    }
    const operator = (await tryStackOutput(state, "operator", "the operator's credential")) as Credential | undefined;
    const authorities =
        plan.certificates && (await tryStackOutput(state, "authorities", "the certificates of the site's authority"));
    return completePlan(plan, operator, authorities);
}

function completePlan(plan: SitePlan, operator: Credential | undefined, authorities: unknown): StackSecrets {
    return typeof authorities === "string"
        ? { operator, authorities, plan: withAuthorities(plan, authorities) }
        : { operator, authorities: undefined, plan };
}
