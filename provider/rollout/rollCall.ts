/**
 * Decides when the engine has sent all its requests for a tier. The engine does not say so itself, and its requests can be seconds
 * apart on a busy machine or with a large state.
 */
import type { Service } from "../../site/plan/types";
import { serviceKinds } from "../../site/serviceKinds";

/** How long to wait for the next request, milliseconds. */
export interface QuietMs {
    /** While a server that may be the leader is missing. That lasts only with `--target`, or when the server waits for the others. */
    readonly ordered: number;
    /** In all other tiers, where a late host is simply changed in the next batch. */
    readonly unordered: number;
}

const QUIET_MS: QuietMs = { ordered: 10_000, unordered: 700 };

interface Wait {
    readonly service: Service;
    readonly timer: NodeJS.Timeout;
    readonly end: () => void;
}

/** Knows which servers of one tier have been heard from in this run. */
export class RollCall {
    private readonly heard = new Set<string>();
    private wait: Wait | undefined;

    public constructor(private readonly quietMs = QUIET_MS) {}

    /** The request of this host has arrived, or there will be none. */
    public noteHeard(host: string): void {
        this.heard.add(host);
        if (this.wait === undefined) return;
        if (this.isComplete(this.wait.service)) this.wait.end();
        else this.wait.timer.refresh();
    }

    /** Another request may follow for this host. */
    public expect(host: string): void {
        this.heard.delete(host);
    }

    /**
     * Resolves when all servers of the service have been heard from, or none has for a while. Only one caller may wait at a time.
     *
     * @param isHoldingOthers the engine does not go on to the other servers before this batch is done
     */
    public waitForAll(service: Service, isHoldingOthers = false): Promise<void> {
        if (this.isComplete(service)) return Promise.resolve();
        const { servers } = serviceKinds()[service.kind];
        const isOrdered = (servers === "quorum" || servers === "leader") && !isHoldingOthers;
        return new Promise((resolve) => {
            const end = (): void => {
                clearTimeout(timer);
                this.wait = undefined;
                resolve();
            };
            const timer = setTimeout(end, isOrdered ? this.quietMs.ordered : this.quietMs.unordered);
            this.wait = { service, timer, end };
        });
    }

    /** Agents and node exporters do not know the others of their tier. */
    private isComplete(service: Service): boolean {
        if (service.kind === "mesosAgent" || service.kind === "nodeExporter") return false;
        return service.members.every(({ name }) => this.heard.has(name));
    }
}
