/** The connections to a site's servers, and what they know by name. */
import type { Credential } from "../../clients/credential";
import type { Endpoint } from "../../clients/http/group";
import { MarathonClient } from "../../clients/marathon/client";
import { type AgentAddress, AgentClient } from "../../clients/mesos/agent";
import { MAX_AGENTS_OF_SMALL_SITE } from "../../clients/mesos/agentTasks";
import { HttpMesosClient } from "../../clients/mesos/client";
import { type MesosState, readMesosState } from "../../clients/mesos/state";
import { readTaskSummaries, type TaskSummary } from "../../clients/mesos/tasks";
import { MetronomeClient } from "../../clients/metronome/client";
import type { Ssh } from "../../clients/ssh/ssh";
import { firstLine } from "../../common/errors";
import type { SitePlan, WorkPlan } from "../../site";
import { planBalancerAccess } from "../../site/services/discovery/balancerAccess";
import { routeTo, routeToScheduler } from "../../site/plan/routes";
import { listAgents } from "../../site/plan/services";
import type { NamedAgent, SchedulerPlan, ServerPlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import { hasPlaceholder } from "../../site/unknownValues";
import { Snapshot } from "./snapshot";

export interface SiteAccess {
    /** With the certificates of the site's own authority filled in. */
    readonly plan: SitePlan;
    readonly site: SiteConfig;
    /** Undefined when a definition of the stack has errors. */
    readonly work: WorkPlan | undefined;
    readonly operator: Credential | undefined;
    /** For masters that an unfinished `up` has not reached. @default - none */
    readonly previousOperator?: Credential | undefined;
    /** Some agents still have the masters' password. @default false */
    readonly agentsShareLogin?: boolean | undefined;
    /** Passwords of Marathon's and Metronome's APIs by the names of their secrets. */
    readonly passwords: ReadonlyMap<string, string>;
    /** Certificates of the site's own authority, PEM. @default - it has none */
    readonly authorities?: string | undefined;
    /** With these certificates, tokens go to the site's pages by HTTPS. @default - by HTTP */
    readonly pageAuthorities?: string | undefined;
    readonly ssh: Ssh;
}

/** A person waits for the answer, so that a dead server is given up soon. */
const defaultTimeouts = { answerMs: 15_000, failoverMs: 4000, retryMs: 300 };

const LATEST_TASKS = 5000;

type ServerName = "Mesos" | "Marathon" | "Metronome";

function endpointOf(
    { urls, ca, user, passwordSecret = "" }: ServerPlan,
    kind: SchedulerPlan["kind"],
    access: SiteAccess,
): Endpoint {
    const route = routeToScheduler(access, kind);
    return { urls, ca, route, username: user, password: access.passwords.get(passwordSecret) };
}

export class SiteServers {
    public readonly marathon: MarathonClient | undefined;
    public readonly metronome: MetronomeClient | undefined;
    /** Why servers could not be read. */
    public readonly failures = new Map<ServerName, string>();
    public readonly masters: HttpMesosClient;
    /** The declared ones, by host. */
    public readonly agents: ReadonlyMap<string, NamedAgent>;
    /** For questions. It never changes, so a verb that waits for something asks the clients. */
    public readonly snapshot: Snapshot;

    public constructor(
        public readonly access: SiteAccess,
        private readonly servers: {
            readonly marathon: ServerPlan | undefined;
            readonly metronome: ServerPlan | undefined;
        },
        timeouts = defaultTimeouts,
    ) {
        const { site, plan, operator, previousOperator } = access;
        const { endpoints, members, tls } = plan.masters;
        this.masters = new HttpMesosClient(endpoints, operator, {
            route: routeTo(access, members),
            tls,
            previousOperator,
        });
        this.agents = new Map(listAgents(plan).map((agent) => [agent.host, agent]));
        this.marathon =
            servers.marathon && new MarathonClient(endpointOf(servers.marathon, "marathon", access), timeouts);
        this.metronome =
            servers.metronome && new MetronomeClient(endpointOf(servers.metronome, "metronome", access), timeouts);
        const urls = planBalancerAccess(site, plan)?.urls.filter((url) => !hasPlaceholder(url)) ?? [];
        this.snapshot = new Snapshot({
            masters: this.masters,
            marathon: this.marathon,
            metronome: this.metronome,
            jobFramework: site.metronome?.frameworkName,
            balancers: urls.length === 0 ? undefined : { urls, route: routeTo(access, plan.services.loadBalancer) },
            declaredAgents: [...this.agents.values()],
        });
    }

    /** Whether lists of all tasks are worth avoiding. */
    public get isLarge(): boolean {
        return this.agents.size > MAX_AGENTS_OF_SMALL_SITE;
    }

    /** For a verb that follows a change: its clients outlast the election of a new leader. */
    public withPatience(): SiteServers {
        return new SiteServers(this.access, this.servers, { ...defaultTimeouts, answerMs: 30_000, failoverMs: 90_000 });
    }

    /** For a verb that reads again and again: with a new snapshot, without the failures so far, and with the work as it is declared now. */
    public renew(work: WorkPlan | undefined, timeouts: typeof defaultTimeouts): SiteServers {
        return new SiteServers({ ...this.access, work }, this.servers, timeouts);
    }

    public connectAgent(agent: AgentAddress): AgentClient {
        const { plan, site, operator, agentsShareLogin } = this.access;
        const declared = this.agents.get(agent.host);
        const route = routeTo(this.access, declared === undefined ? [] : [declared]);
        const mayShareLogin =
            agentsShareLogin === true || (declared === undefined && site.masters.existing !== undefined);
        const named = { ...agent, hostname: declared?.hostname };
        return new AgentClient(named, operator, { route, tls: plan.masters.tls }, mayShareLogin);
    }

    /** @returns undefined, and records the reason, when the server cannot be read */
    public async tryRead<T>(server: ServerName, read: () => Promise<T>): Promise<T | undefined> {
        try {
            return await read();
        } catch (error) {
            this.failures.set(server, firstLine(error));
            return undefined;
        }
    }

    public readMesos(): Promise<MesosState | undefined> {
        const { masters, snapshot, access } = this;
        return this.tryRead("Mesos", async () => ({
            ...(await readMesosState(masters, snapshot.readAgents(), snapshot.readRoles())),
            region: access.site.domain?.region,
        }));
    }

    /** The tasks that Marathon has started last, the newest first; undefined if Marathon does not answer. */
    public async listLatestTasks(): Promise<TaskSummary[] | undefined> {
        const id = (await this.marathon?.tryReadInfo())?.frameworkId;
        return id === undefined
            ? undefined
            : readTaskSummaries(this.masters, { framework_id: id, limit: `${LATEST_TASKS}` });
    }

    /** Ids of the apps, or of the pods. */
    public async listIds(kind: "app" | "pod"): Promise<string[]> {
        const { marathon } = this;
        const definitions = marathon && (await this.tryRead("Marathon", () => marathon.listDefinitions(kind)));
        return (definitions ?? []).map(({ id }) => id);
    }

    public async listJobs(): Promise<string[]> {
        const { metronome } = this;
        const jobs = metronome && (await this.tryRead("Metronome", () => metronome.listJobs()));
        return (jobs ?? []).map(({ id }) => id);
    }
}
