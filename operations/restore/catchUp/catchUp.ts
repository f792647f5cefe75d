/** Brings the state of the held frameworks up to date with the agents and the repository, before they register with Mesos. */
import type { Endpoint } from "../../../clients/http/group";
import { MarathonClient } from "../../../clients/marathon/client";
import { frameworkIdPath } from "../../../clients/marathon/storage/layout";
import { encodeMessage } from "../../../clients/marathon/storage/messages";
import { MetronomeClient } from "../../../clients/metronome/client";
import { schedulerClient } from "../../../clients/schedulerHealth";
import type { ZooKeeperSession } from "../../../clients/zookeeper/session";
import { type NodeTree, readTree, writeNode } from "../../../clients/zookeeper/tree";
import { UserError } from "../../../common/errors";
import type { JsonObject } from "../../../common/json";
import { routeToMembers } from "../../../site/plan/routes";
import { fillSecrets } from "../../../site/plan/secrets";
import { addAuthorities } from "../masters";
import { pollUntil } from "../../../common/poll";
import type { RescueContext } from "../../rescue/site";
import { type Comparison, type FrameworkPlan, planFrameworks, readWork, refuseLosses } from "./compare";
import type { AgentSurvey } from "./evidence";
import { type Framework, isOwnFramework, listFrameworks, ownIdPath } from "./frameworks";
import { controlHolds, type Hold } from "./holds";
import { type FillSecrets, type Rewrite, updateMarathon } from "./marathon";
import { updateMetronome } from "./metronome";
import { changeNodes, inSession } from "./nodes";

export class CatchUp {
    private constructor(
        private readonly context: RescueContext,
        private readonly comparison: Comparison,
        private readonly secrets: Readonly<Record<string, string>>,
    ) {}

    public static async open(context: RescueContext, comparison: Comparison): Promise<CatchUp> {
        const site = { ...context.site, plan: await addAuthorities(context) };
        const logins = listFrameworks(site.plan).flatMap(({ stateOwner, login }) => [stateOwner, login]);
        const names = [...logins.flatMap((login) => login?.secret ?? []), ...comparison.evidence.work.secrets];
        return new CatchUp(
            { ...context, site },
            comparison,
            Object.fromEntries(await context.stack.readSecrets(names)),
        );
    }

    private asOwner<T>(framework: Framework, work: (session: ZooKeeperSession) => Promise<T>): Promise<T> {
        const { user, secret } = framework.stateOwner;
        return inSession(this.context.site, { user, password: this.secrets[secret] ?? "" }, work);
    }

    private async readNodes(): Promise<NodeTree> {
        const read = (framework: Framework): Promise<NodeTree> =>
            this.asOwner(framework, (session) => readTree(session, framework.path));
        const trees = await Promise.all(listFrameworks(this.context.site.plan).map(read));
        return new Map(trees.flatMap((tree) => [...tree]));
    }

    /**
     * Compares again, now that the masters report all agents and the schedulers are stopped.
     *
     * @throws {UserError} if this shows a loss that is not confirmed
     */
    public async planFrameworks(agents: AgentSurvey): Promise<FrameworkPlan[]> {
        const { site, stack, progress } = this.context;
        const [nodes, resources] = [await this.readNodes(), await stack.revealResources()];
        const work = readWork(site, resources);
        const plans = planFrameworks(site, { ...this.comparison.evidence, nodes, resources, work, agents });
        const differences = plans.flatMap((plan) => plan.differences);
        const logged = new Set(this.comparison.differences.map(({ text }) => text));
        for (const { text } of differences) if (!logged.has(text)) progress.log(`  ${text}`);
        refuseLosses(site, differences, "ZooKeeper and the masters are back");
        return plans;
    }

    /** @throws {UserError} when the framework elects no leader in time */
    public async waitForLeader({ kind, title, urls, ca, login, members }: Framework): Promise<Endpoint> {
        const credential = login && { principal: login.user, secret: this.secrets[login.secret] ?? "" };
        const route = routeToMembers(members);
        const timeoutSec = members[0]?.rollout.healthTimeoutSec ?? 0;
        const hasLeader = async (): Promise<boolean> => {
            const healths = urls.map((url) => schedulerClient.getHealth({ kind, url, ca, route }, credential));
            return (await Promise.all(healths)).some((health) => health?.leader !== undefined);
        };
        if (!(await pollUntil(timeoutSec, hasLeader, Boolean)))
            throw new UserError(`${title} has no leader after ${timeoutSec} s: see journalctl -u ${kind} on its hosts`);
        return { urls, ca, route, username: credential?.principal, password: credential?.secret };
    }

    private readonly fill: FillSecrets = (definition) =>
        JSON.parse(JSON.stringify(definition), (_key, value: unknown) =>
            typeof value === "string" ? fillSecrets(value, this.secrets) : value,
        ) as JsonObject;

    private async updateDefinitions(plan: FrameworkPlan): Promise<Rewrite | undefined> {
        const { apps, jobs, path } = plan;
        if (apps) return updateMarathon(new MarathonClient(await this.waitForLeader(plan)), path, apps, this.fill);
        if (jobs) return updateMetronome(new MetronomeClient(await this.waitForLeader(plan)), path, jobs, this.fill);
        return undefined;
    }

    private async writeId(plan: FrameworkPlan, session: ZooKeeperSession): Promise<void> {
        if (plan.id === undefined) return;
        if (isOwnFramework(plan)) await writeNode(session, ownIdPath(plan), Buffer.from(plan.id));
        else await writeNode(session, frameworkIdPath(plan.path), encodeMessage("Text", { value: plan.id }));
    }

    /** Leaves the framework stopped. Marathon and Metronome must be running, detached. */
    public async update(plan: FrameworkPlan, holds: readonly Hold[]): Promise<void> {
        const servers = holds.filter(({ spec, mode }) => mode === "detached" && spec.service.kind === plan.kind);
        await this.asOwner(plan, (session) => this.writeId(plan, session));
        const rewrite = await this.updateDefinitions(plan);
        await controlHolds(servers, "stop");
        if (rewrite === undefined) return;
        await this.asOwner(plan, async (session) => {
            await changeNodes(session, rewrite(await readTree(session, `${plan.path}/state`)));
        });
    }
}
