/** A client for Marathon's REST API. */
import * as z from "zod";
import { type JsonObject, omitKeys } from "../../common/json";
import { parseAnswer } from "../answer";
import { EventStream } from "../http/eventStream";
import { type Endpoint, HttpGroup, type HttpResponse, type HttpTimeouts } from "../http/group";
import { refusalError } from "../http/refusal";
import {
    appSchema,
    appsSchema,
    definitionSchema,
    deploymentSchema,
    infoSchema,
    type LiveApp,
    type LivePod,
    type MarathonDeployment,
    type MarathonInfo,
    type MarathonTask,
    podSchema,
    taskSchema,
    topGroupsSchema,
} from "./answers";
import { type Accepted, type ChangeOptions, ChangeSender, type LockPatience, parseAccepted } from "./changes";
import { type App, classifyChange, factsFromInfo, type MarathonFacts } from "../../definitions/marathon";
import { isResident } from "../../definitions/marathon/defaults";
import { listOwners, type Owner } from "./owners";
import { findQueueEntry, parseQueue, type QueueEntry } from "./queue";
import { type AppStatus, summarizeApp, summarizePod } from "./status";

const TOP_GROUPS = "/v2/groups?embed=group.groups";
export type DefinitionKind = "app" | "pod";

const defaultLockPatience: LockPatience = { lockMs: 120_000, retryMs: 1000 };
/** Reads of apps within this time share one request. */
const GATHER_MS = 25;
/** From this number on, one request for all apps is cheaper than one for each. */
const MIN_SHARED_READS = 8;
const INFO_MS = 3000;

/** What a list of apps has besides their definitions, counts and deployments. */
type Embed = "tasks" | "lastTaskFailure" | "taskStats" | "readiness";

const versionsSchema = z.array(z.string());
const ANSWERS = {
    app: z.object({ app: appSchema }),
    pods: z.array(podSchema),
    tasks: z.object({ tasks: z.array(taskSchema.extend({ appId: z.string() })) }),
    deployments: z.array(deploymentSchema),
    definitions: {
        app: z.object({ apps: z.array(definitionSchema) }).transform(({ apps }) => apps),
        pod: z.array(definitionSchema),
    },
    versions: {
        app: z.object({ versions: versionsSchema }).transform(({ versions }) => versions),
        pod: versionsSchema,
    },
};

interface PendingRead {
    readonly id: string;
    readonly resolve: (status: AppStatus | undefined) => void;
    readonly reject: (error: unknown) => void;
}

/** The definition without its time stamps, as it may be sent back. */
export const withoutVersion = (definition: JsonObject): App => omitKeys(definition, "version", "versionInfo") as App;

const versionsPath = (kind: DefinitionKind, id: string): string =>
    kind === "app" ? `/v2/apps${id}/versions` : `/v2/pods${id}::versions`;

/** Some answers have more digits of a second than others. */
export const truncateVersion = (version: string): string => version.slice(version.lastIndexOf("/") + 1).slice(0, 23);

export class MarathonClient {
    public readonly events: EventStream;
    public readonly http: HttpGroup;
    private readonly changes: ChangeSender;
    private pendingReads: PendingRead[] = [];
    private facts: Promise<MarathonFacts | undefined> | undefined;
    private owners: Promise<readonly Owner[]> | undefined;

    public constructor(endpoint: Endpoint, patience?: HttpTimeouts, lockPatience: LockPatience = defaultLockPatience) {
        this.http = new HttpGroup("Marathon", endpoint, patience);
        this.events = new EventStream(this.http);
        this.changes = new ChangeSender(this.http, endpoint, lockPatience);
    }

    /** Reads the facts that decide which definitions are valid, once. @returns undefined when the server does not answer */
    public getFacts(): Promise<MarathonFacts | undefined> {
        this.facts ??= this.readFacts();
        return this.facts;
    }

    /** The stacks that have recorded their apps, as of the first answer. @throws when the server does not tell */
    public getOwners(): Promise<readonly Owner[]> {
        this.owners ??= this.read(TOP_GROUPS, topGroupsSchema).then(
            ({ groups }) => listOwners(groups),
            (error: unknown) => {
                this.owners = undefined;
                throw error;
            },
        );
        return this.owners;
    }

    private async readFacts(): Promise<MarathonFacts | undefined> {
        const info = await this.http.tryGet("/v2/info", INFO_MS);
        if (info === undefined) return undefined;
        const root = await this.tryRead(TOP_GROUPS, topGroupsSchema, 10_000);
        if (root !== undefined) this.owners ??= Promise.resolve(listOwners(root.groups));
        const enforced = root?.groups.filter(({ enforceRole }) => enforceRole === true) ?? [];
        return { ...factsFromInfo(info), enforcedGroups: enforced.map(({ id }) => id.slice(1)) };
    }

    public async readPath(path: string): Promise<unknown> {
        const answer = await this.http.requestJson("GET", path);
        if (answer.status !== 200) throw refusalError(`reading ${path}`, answer);
        return answer.body;
    }

    private async read<T>(path: string, schema: z.ZodType<T>): Promise<T> {
        return parseAnswer(schema, await this.readPath(path), `Marathon's ${path}`);
    }

    /** @returns undefined when the server has no such object */
    private async find<T>(path: string, schema: z.ZodType<T>): Promise<T | undefined> {
        const answer = await this.http.requestJson("GET", path);
        if (answer.status === 404) return undefined;
        if (answer.status !== 200) throw refusalError(`reading ${path}`, answer);
        return parseAnswer(schema, answer.body, `Marathon's ${path}`);
    }

    /** Asks each server once. @returns undefined when none answers as a Marathon does */
    private async tryRead<T>(path: string, schema: z.ZodType<T>, timeoutMs: number): Promise<T | undefined> {
        return schema.safeParse(await this.http.tryGet(path, timeoutMs)).data;
    }

    public readInfo(): Promise<MarathonInfo> {
        return this.read("/v2/info", infoSchema);
    }

    /** Does not wait for a leader. */
    public tryReadInfo(): Promise<MarathonInfo | undefined> {
        return this.tryRead("/v2/info", infoSchema, INFO_MS);
    }

    public listDefinitions(kind: DefinitionKind): Promise<App[]> {
        return this.read(`/v2/${kind}s`, ANSWERS.definitions[kind]);
    }

    /** Does not wait for a leader. */
    public tryListDefinitions(kind: DefinitionKind, timeoutMs: number): Promise<App[] | undefined> {
        return this.tryRead(`/v2/${kind}s`, ANSWERS.definitions[kind], timeoutMs);
    }

    public async listApps(...embeds: readonly Embed[]): Promise<LiveApp[]> {
        const query = ["counts", "deployments", ...embeds].map((embed) => `embed=apps.${embed}`).join("&");
        return (await this.read(`/v2/apps?${query}`, appsSchema)).apps;
    }

    public listPods(): Promise<LivePod[]> {
        return this.read("/v2/pods/::status", ANSWERS.pods);
    }

    /** Of all apps. */
    public async listTasks(): Promise<(MarathonTask & { readonly appId: string })[]> {
        return (await this.read("/v2/tasks", ANSWERS.tasks)).tasks;
    }

    /** With its tasks. @returns undefined when there is no such app */
    public async readApp(id: string): Promise<LiveApp | undefined> {
        return (await this.find(`/v2/apps${id}?embed=app.readiness`, ANSWERS.app))?.app;
    }

    /** @returns undefined when there is no such pod */
    public readPod(id: string): Promise<LivePod | undefined> {
        return this.find(`/v2/pods${id}::status`, podSchema);
    }

    /** Reads the status of an app or pod. Reads of many apps at the same time share one request. */
    public getStatus(kind: DefinitionKind, id: string): Promise<AppStatus | undefined> {
        if (kind === "pod") return this.getPod(id);
        return new Promise((resolve, reject) => {
            this.pendingReads.push({ id, resolve, reject });
            if (this.pendingReads.length === 1) setTimeout(() => void this.answerReads(), GATHER_MS);
        });
    }

    private async answerReads(): Promise<void> {
        const reads = this.pendingReads;
        this.pendingReads = [];
        if (reads.length < MIN_SHARED_READS) {
            for (const { id, resolve, reject } of reads) void this.getApp(id).then(resolve, reject);
            return;
        }
        try {
            const apps = await this.listApps("lastTaskFailure", "taskStats", "readiness");
            const statuses = new Map(apps.map((app) => [app.id, summarizeApp(app)]));
            for (const { id, resolve, reject } of reads) {
                const status = statuses.get(id);
                // Only the tasks show whether a failure is that of an earlier one.
                if (status !== undefined && status.unhealthy > 0 && isResident(status.definition))
                    void this.getApp(id).then(resolve, reject);
                else resolve(status);
            }
        } catch (error) {
            for (const { reject } of reads) reject(error);
        }
    }

    /** Like `getStatus`, but always with a request of its own, whose answer also has the tasks. */
    public getDetailedStatus(kind: DefinitionKind, id: string): Promise<AppStatus | undefined> {
        return kind === "app" ? this.getApp(id) : this.getPod(id);
    }

    private async getApp(id: string): Promise<AppStatus | undefined> {
        const app = await this.readApp(id);
        return app && summarizeApp(app);
    }

    private async getPod(id: string): Promise<AppStatus | undefined> {
        const pod = await this.readPod(id);
        if (pod === undefined) return undefined;
        const deployments = (await this.listDeployments()).filter(({ affectedPods }) => affectedPods.includes(id));
        const current = await this.findCurrentReferences(pod);
        const ids = deployments.map((deployment) => deployment.id);
        return summarizePod(pod, ids, (reference) => current.has(reference));
    }

    /** References of the versions that a pod's instances run and that differ from the newest one at most in scaling. */
    public async findCurrentReferences({ id, spec, instances }: LivePod): Promise<ReadonlySet<string>> {
        const newest = truncateVersion(spec.version);
        const references = new Set(instances.map(({ specReference }) => specReference));
        const older = [...references].filter((reference) => truncateVersion(reference) !== newest);
        if (older.length === 0) return references;
        const versions = await this.listVersions("pod", id);
        // Both sides come from the same endpoint: the status leaves out empty objects that a version has, such as `placement`.
        const listed = versions.find((version) => truncateVersion(version) === newest);
        const current =
            listed === undefined ? withoutVersion(spec.definition) : await this.getVersion("pod", id, listed);
        const isChanged = async (reference: string): Promise<boolean> => {
            const version = versions.find((other) => truncateVersion(other) === truncateVersion(reference));
            if (version === undefined) return true;
            const { kind } = classifyChange(await this.getVersion("pod", id, version), current);
            return kind !== "none" && kind !== "scale";
        };
        const changed = await Promise.all(older.map(isChanged));
        const outdated = older.filter((_, index) => changed[index]);
        return new Set([...references].filter((reference) => !outdated.includes(reference)));
    }

    /** Time stamps of the versions that the server keeps, the newest first. */
    public async listVersions(kind: DefinitionKind, id: string): Promise<string[]> {
        return (await this.read(versionsPath(kind, id), ANSWERS.versions[kind])).sort().reverse();
    }

    public async getVersion(kind: DefinitionKind, id: string, version: string): Promise<App> {
        return withoutVersion(await this.read(`${versionsPath(kind, id)}/${version}`, definitionSchema));
    }

    /** Sends a change that starts a deployment. @param path without `force` */
    public async startDeployment(
        action: string,
        method: string,
        path: string,
        body?: unknown,
        options: ChangeOptions = {},
    ): Promise<Accepted> {
        return (await this.changes.sendChange({ ...options, action, method, path, body })) ?? {};
    }

    /** The answer to a change that was lost, if the version of the app or pod is another one than before. */
    private async findNewVersion(kind: DefinitionKind, id: string, before?: string): Promise<HttpResponse | undefined> {
        const status = await this.getDetailedStatus(kind, id);
        if (status === undefined || status.version === before) return undefined;
        const { version, deployments } = status;
        return { status: 200, headers: {}, body: { version, deploymentId: deployments[0] } };
    }

    /** Creates an app or pod that does not exist yet. */
    public async create(kind: DefinitionKind, definition: App, options: ChangeOptions = {}): Promise<Accepted> {
        const { id } = definition;
        const accepted = await this.changes.sendChange({
            ...options,
            action: `creating ${id}`,
            method: "POST",
            path: `/v2/${kind}s`,
            body: definition,
            findEffect: () => this.findNewVersion(kind, id),
        });
        return accepted ?? {};
    }

    /**
     * Replaces the whole definition: settings that it does not have return to their defaults.
     * @param before version of the definition that it replaces
     */
    public async replace(
        kind: DefinitionKind,
        definition: App,
        before: string,
        options: ChangeOptions = {},
    ): Promise<Accepted> {
        const { id } = definition;
        const accepted = await this.changes.sendChange({
            ...options,
            action: `updating ${id}`,
            method: "PUT",
            path: `/v2/${kind}s${id}${kind === "app" ? "?partialUpdate=false" : ""}`,
            body: definition,
            findEffect: () => this.findNewVersion(kind, id, before),
        });
        return accepted ?? {};
    }

    /**
     * Starts a deployment that replaces all instances of an app. Only the time stamps of its definition change.
     * @param before version of the definition
     */
    public async restart(id: string, before: string, options: ChangeOptions = {}): Promise<Accepted> {
        const accepted = await this.changes.sendChange({
            ...options,
            action: `restarting ${id}`,
            method: "POST",
            path: `/v2/apps${id}/restart`,
            findEffect: () => this.findNewVersion("app", id, before),
        });
        return accepted ?? {};
    }

    /** @returns undefined when there was nothing to delete */
    public delete(
        kind: DefinitionKind | "group",
        id: string,
        options: ChangeOptions = {},
    ): Promise<Accepted | undefined> {
        return this.changes.sendChange({
            ...options,
            action: `deleting ${id}`,
            method: "DELETE",
            path: `/v2/${kind}s${id}`,
        });
    }

    public listDeployments(): Promise<MarathonDeployment[]> {
        return this.read("/v2/deployments", ANSWERS.deployments);
    }

    /** Starts a deployment that restores the previous version. @returns undefined when the given one has ended */
    public async rollBack(deploymentId: string): Promise<Accepted | undefined> {
        const answer = await this.http.requestJson("DELETE", `/v2/deployments/${deploymentId}?force=false`);
        if (answer.status === 404) return undefined;
        if (answer.status >= 300) throw refusalError(`rolling back deployment ${deploymentId}`, answer);
        return parseAccepted(answer);
    }

    /** @param withOffers also lists each agent's last refused offer */
    public async readQueue(withOffers = false): Promise<QueueEntry[]> {
        return parseQueue(await this.readPath(`/v2/queue${withOffers ? "?embed=lastUnusedOffers" : ""}`));
    }

    /** How many instances wait for an agent, and why the latest offers were refused. */
    public async getQueueStatus(id: string): Promise<{ waiting: number; reasons: string[] }> {
        const { waiting = 0, refusals = [] } = findQueueEntry(await this.readQueue(), id) ?? {};
        return {
            waiting,
            reasons: refusals.map(
                ({ reason, declined, processed }) => `${reason} (${declined} of ${processed} offers)`,
            ),
        };
    }

    public getGroup(id: string): Promise<JsonObject | undefined> {
        return this.find(`/v2/groups${id}`, definitionSchema);
    }

    public putGroup(id: string, settings: JsonObject, options: ChangeOptions = {}): Promise<Accepted> {
        return this.startDeployment(`updating group ${id}`, "PUT", `/v2/groups${id}`, settings, options);
    }
}
