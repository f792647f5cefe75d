/** The secrets of a stack with which commands ask the site's servers. */
import type { Credential } from "../clients/credential";
import { asObject, asString, objectsIn } from "../common/json";
import { withAuthorities } from "../site/plan/certificates";
import { agentPaths } from "../site/plan/paths";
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
    /** Some agents were last deployed by version 1.3 or older, and have the masters' password. @default false */
    readonly agentsShareLogin?: boolean;
    /** Certificates of the site's own authority, PEM. */
    readonly authorities: string | undefined;
    /** The plan with these certificates filled in. */
    readonly plan: SitePlan;
}

function hasPassword(credentials: string, password: string): boolean {
    try {
        return objectsIn(asObject(JSON.parse(credentials))["credentials"]).some(({ secret }) => secret === password);
    } catch {
        return false;
    }
}

async function isOnAgents(state: State, { secret }: Credential): Promise<boolean> {
    return (await state.revealResources()).some(({ inputs: { files } = {} }) => {
        const { content } = asObject(asObject(files)[agentPaths.httpCredentials]);
        return content !== undefined && hasPassword(asString(content), secret);
    });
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
    // One warning is enough if the state cannot be read.
    const authorities =
        operator &&
        plan.certificates &&
        (await tryStackOutput(state, "authorities", "the certificates of the site's authority"));
    const agentsShareLogin = operator && (await isOnAgents(state, operator));
    return { ...completePlan(plan, operator, authorities), agentsShareLogin };
}

function completePlan(plan: SitePlan, operator: Credential | undefined, authorities: unknown): StackSecrets {
    return typeof authorities === "string"
        ? { operator, authorities, plan: withAuthorities(plan, authorities) }
        : { operator, authorities: undefined, plan };
}

/** @returns the certificates by which the site's pages are known; undefined if they have none, or none yet */
export const readPageAuthorities = async (
    location: Pick<StackLocation, "recorded">,
    plan: SitePlan,
    state: State,
): Promise<string | undefined> =>
    plan.pages === undefined ? undefined : (await readStackSecrets(location, plan, state)).authorities || undefined;
