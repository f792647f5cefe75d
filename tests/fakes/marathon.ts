/** The lab's Marathon on a loopback port, with a store in memory and an `InstantRunner` in place of Mesos. */
import type { Server } from "node:http";
import type { MarathonFacts } from "../../definitions/marathon";
import { MarathonApi } from "../../lab/marathon/api";
import { Events } from "../../lab/marathon/events";
import { type ApiRequest, type ApiResponse, type RequestHandler, createApiServer } from "../../lab/marathon/http";
import { Marathon } from "../../lab/marathon/marathon";
import { type Instance, isReady } from "../../lab/marathon/model";
import { InstantRunner } from "./instantRunner";
import { startServer, stopServer } from "./httpFake";
import { MemoryStore } from "./memoryStore";

export interface FakeMarathonOptions {
    readonly facts?: MarathonFacts;
    /** `user:password` that every request must have. */
    readonly credentials?: string;
    /** Tasks start and end only when the test calls `cluster.settle()`. */
    readonly isManual?: boolean;
}

export class FakeMarathon {
    public readonly marathon: Marathon;
    public readonly cluster: InstantRunner;
    public readonly server: Server;
    /** Requests that change something, in order. */
    public readonly changes: string[] = [];
    public requests = 0;
    /** Answers like a follower whose leader is gone. */
    public leaderless = false;
    /** Refuses the event stream. */
    public deaf = false;
    /** Answers instead of the server. Undefined: the server answers. @param serve lets the server act first */
    public interrupt: (request: ApiRequest, serve: () => Promise<unknown>) => Promise<ApiResponse | undefined> = () =>
        Promise.resolve(undefined);
    /** Called whenever the cluster has nothing left to start or end. */
    public onRest: () => void = () => undefined;
    private readonly api: MarathonApi;
    private isStopped = false;
    private work = Promise.resolve();

    public constructor(private readonly options: FakeMarathonOptions = {}) {
        const { facts = { role: "*", features: ["secrets"], hasPrincipal: true }, credentials } = options;
        this.marathon = new Marathon(facts, new MemoryStore(), new Events());
        this.cluster = new InstantRunner(this.marathon);
        this.api = new MarathonApi(this.marathon, {
            leader: () => "127.0.0.1:8090",
            abdicate: () => undefined,
            info: () => ({
                version: facts.version ?? "1.11.24",
                marathon_config: { mesos_role: facts.role, mesos_user: "task-marathon", features: [...facts.features] },
            }),
        });
        this.server = createApiServer(this.answer, credentials);
    }

    private readonly answer: RequestHandler = async (question, request, response) => {
        this.requests++;
        this.cluster.restartExiting();
        if (this.leaderless)
            return { status: 502, body: "<html>Connection to leader refused.</html>", type: "text/html" };
        if (this.deaf && question.path === "/v2/events") return { status: 503 };
        if (question.method !== "GET") this.changes.push(`${question.method} ${request.url ?? ""}`);
        const serve = (): ReturnType<RequestHandler> => this.api.handleRequest(question, request, response);
        return (await this.interrupt(question, serve)) ?? serve();
    };

    /** @returns the base URL */
    public start(): Promise<string> {
        this.marathon.start(this.cluster);
        if (this.options.isManual !== true) this.work = this.runTasks();
        return startServer(this.server);
    }

    private async runTasks(): Promise<void> {
        while (!this.isStopped) {
            if (!this.cluster.runOnce()) this.onRest();
            await new Promise((resolve) => setTimeout(resolve, 2));
        }
    }

    public async stop(): Promise<void> {
        this.isStopped = true;
        await this.work;
        this.marathon.close();
        await stopServer(this.server);
    }

    /** Instances of an app or pod that run and pass their health checks. */
    public readyInstances(id: string): Instance[] {
        const spec = this.marathon.specs.get(id);
        return this.marathon.instancesOf(id).filter((instance) => spec !== undefined && isReady(spec, instance));
    }
}
