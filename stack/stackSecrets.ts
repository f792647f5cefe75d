/** The secrets of a stack with which commands ask the site's servers. */
import * as z from "zod";
import type { Credential } from "../clients/credential";
import type { SiteRecord } from "../site/deployed/record";
import { readDeployedFiles } from "../site/deployed/resources";
import { withAuthorities } from "../site/plan/certificates";
import { agentPaths } from "../site/plan/paths";
import type { SitePlan } from "../site/plan/types";
import type { SiteStack } from "./siteStack";

type State = Pick<SiteStack, "readRecord" | "revealResources">;

/** @returns undefined, with the reason on standard error, when there is none */
async function tryRecord(state: State): Promise<SiteRecord | undefined> {
    try {
        const record = await state.readRecord();
        if (record === undefined) throw new Error("no up has recorded the site yet");
        return record;
    } catch (error) {
        // The engine ends its output with the cause. Our own messages end with a fix.
        const lines = (error as Error).message.split("\n").filter((line) => !line.startsWith("  fix: "));
        process.stderr.write(`continuing without the operator's credential: ${lines.at(-1)}\n`);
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
    /** Those of the site's record, by name. @default - none */
    readonly passwords?: SiteRecord["secrets"];
    /** The plan with these certificates filled in. */
    readonly plan: SitePlan;
}

const credentialsSchema = z.object({ credentials: z.array(z.object({ secret: z.string() })) });

function hasPassword(credentials: string, password: string): boolean {
    try {
        return credentialsSchema.parse(JSON.parse(credentials)).credentials.some(({ secret }) => secret === password);
    } catch {
        return false;
    }
}

async function isOnAgents(state: State, { secret }: Credential): Promise<boolean> {
    const files = readDeployedFiles(await state.revealResources(), agentPaths.httpCredentials);
    return files.some((credentials) => hasPassword(credentials, secret));
}

/** Reads the record of the last `up`. Without one, the command continues without them. */
export async function readStackSecrets(plan: SitePlan, state: State): Promise<StackSecrets> {
    const record = await tryRecord(state);
    const secret = record?.secrets[plan.operator.secret];
    const operator = secret === undefined ? undefined : { principal: plan.operator.principal, secret };
    const authorities = (plan.certificates && record?.authorities) || undefined;
    return {
        operator,
        agentsShareLogin: operator && (await isOnAgents(state, operator)),
        authorities,
        passwords: record?.secrets,
        plan: authorities === undefined ? plan : withAuthorities(plan, authorities),
    };
}

/** @returns the certificates by which the site's pages are known; undefined if they have none, or none yet */
export const readPageAuthorities = async (plan: SitePlan, state: State): Promise<string | undefined> =>
    plan.pages === undefined ? undefined : (await readStackSecrets(plan, state)).authorities;
