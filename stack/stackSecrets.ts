/** The secrets of a stack with which commands ask the site's servers. */
import * as z from "zod";
import type { Credential } from "../clients/credential";
import type { SiteRecord } from "../site/deployed/record";
import { readDeployedFiles } from "../site/deployed/resources";
import { withAuthorities } from "../site/plan/certificates";
import { agentPaths } from "../site/plan/paths";
import { schedulerPaths } from "../site/plan/schedulers";
import type { SitePlan } from "../site/plan/types";
import type { SiteStack } from "./siteStack";

type State = Pick<SiteStack, "readRecord" | "revealResources" | "readGenerated">;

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
    /** That of the record, if an unfinished `up` has renewed it. @default - none */
    readonly previousOperator?: Credential | undefined;
    /** Some agents were last deployed by version 1.3 or older, and have the masters' password. @default false */
    readonly agentsShareLogin?: boolean;
    /** Certificates of the site's own authority, PEM. */
    readonly authorities: string | undefined;
    /** Those of the site's record, or their successors that the servers have, by name. @default - none */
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

/** The record is written when an `up` ends, so after one that has not, the state and some servers have newer secrets. */
async function readRenewed(
    plan: SitePlan,
    state: State,
): Promise<{ operator?: string; passwords: Record<string, string> }> {
    const logins = plan.schedulers.flatMap(({ login }) => login?.secret ?? []);
    const generated = new Map(await state.readGenerated([plan.operator.secret, ...logins]));
    const operator = generated.get(plan.operator.secret);
    generated.delete(plan.operator.secret);
    const files = readDeployedFiles(await state.revealResources(), schedulerPaths("marathon").secrets);
    const deployed = [...generated].filter(([, password]) => files.some((file) => file.includes(password)));
    return { operator, passwords: Object.fromEntries(deployed) };
}

/** Reads the record of the last `up`. Without one, the command continues without them. */
export async function readStackSecrets(plan: SitePlan, state: State): Promise<StackSecrets> {
    const record = await tryRecord(state);
    const renewed = record && (await readRenewed(plan, state));
    const secrets = new Set(
        [renewed?.operator, record?.secrets[plan.operator.secret]].filter((one) => one !== undefined),
    );
    const [operator, previousOperator] = Array.from(secrets, (secret) => ({
        principal: plan.operator.principal,
        secret,
    }));
    const authorities = (plan.certificates && record?.authorities) || undefined;
    return {
        operator,
        previousOperator,
        agentsShareLogin: operator && (await isOnAgents(state, operator)),
        authorities,
        passwords: record && { ...record.secrets, ...renewed?.passwords },
        plan: authorities === undefined ? plan : withAuthorities(plan, authorities),
    };
}

/** @returns the certificates by which the site's pages are known; undefined if they have none, or none yet */
export const readPageAuthorities = async (plan: SitePlan, state: State): Promise<string | undefined> =>
    plan.pages === undefined ? undefined : (await readStackSecrets(plan, state)).authorities;
