/** The messages of one call about a resource, on their way to the engine. */
import type { EngineClient } from "@pulumi/pulumi/proto/engine_grpc_pb";
import { LogRequest, LogSeverity } from "@pulumi/pulumi/proto/engine_pb";
import { encodeFact, type Fact } from "./facts";
import { maskMessage } from "./requestSecrets";

const SEVERITY = { debug: LogSeverity.DEBUG, info: LogSeverity.INFO, warning: LogSeverity.WARNING };

export interface ResourceRequest {
    getUrn(): string;
}

export class ResourceLog {
    private sent = Promise.resolve();

    /**
     * @param isChanging the call changes the resource, so its `info` messages are progress. The engine shows them in the resource's row
     * and leaves them out of Diagnostics. Those of a preview must stay: a terminal clears the rows' messages before it asks to go on.
     */
    public constructor(
        private readonly engine: EngineClient | undefined,
        private readonly request: ResourceRequest,
        private readonly isChanging: boolean,
    ) {}

    /** @param fact what the message says, as data */
    public write(severity: keyof typeof SEVERITY, message: string, fact?: Fact): void {
        const masked = maskMessage(message, this.request);
        this.send(severity, masked);
        if (fact !== undefined) this.send("debug", encodeFact(fact, masked));
    }

    /** Messages are sent one after the other: the engine serves concurrent calls in any order, and a row shows only the last one. */
    private send(severity: keyof typeof SEVERITY, message: string): void {
        const { engine, request } = this;
        if (engine === undefined) return;
        const entry = new LogRequest();
        entry.setSeverity(SEVERITY[severity]);
        entry.setMessage(message);
        entry.setUrn(request.getUrn());
        entry.setEphemeral(this.isChanging && severity === "info");
        // A lost message must not fail the step.
        const send = (): Promise<void> => new Promise((resolve) => engine.log(entry, () => resolve()));
        this.sent = this.sent.then(send).catch(() => undefined);
    }

    /** Resolves when all messages so far have been sent. Never rejects. */
    public flush(): Promise<void> {
        return this.sent;
    }
}
