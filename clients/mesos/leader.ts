/** Finds the leading master and remembers it, so that a call needs one request. */
import { UnreachableError } from "../../common/errors";
import type { MesosRequest, MesosResponse } from "./request";

export interface MasterAddress {
    readonly name: string;
    readonly address: string;
    readonly port: number;
}

export interface Leader {
    readonly master: MasterAddress;
    /** E.g. "1.11.0"; undefined while the master reads its registry. */
    readonly version: string | undefined;
}

type SendRequest = (master: MasterAddress, request: MesosRequest) => Promise<MesosResponse>;

/**
 * Only the leader answers calls of the operator API: the others redirect them. Host names in redirects may not resolve here, so each master
 * is asked. Unlike `/metrics/snapshot`, the operator API has no limit on requests (3rdparty/libprocess/src/metrics/metrics.cpp of Mesos).
 */
const QUESTION: MesosRequest = { method: "POST", path: "/api/v1", body: { type: "GET_VERSION" } };

/** Answer of a new leader that still reads the registry, with status 503 (src/master/http.cpp of Mesos). */
const RECOVERING = /not finished recovery/;

const REFUSED = ": HTTP 401";

function readVersion(body: string): string | undefined {
    const answer = JSON.parse(body) as { get_version?: { version_info?: { version?: string } } };
    return answer.get_version?.version_info?.version;
}

export class LeaderFinder {
    private current: Promise<Leader> | undefined;

    public constructor(
        private readonly masters: readonly MasterAddress[],
        private readonly sendRequest: SendRequest,
    ) {}

    /** @throws {UnreachableError} when no master leads */
    public findLeader(): Promise<Leader> {
        if (this.current !== undefined) return this.current;
        const search = this.askMasters();
        this.current = search;
        search.catch(() => this.forgetSearch(search));
        return search;
    }

    /** The next call looks for the leader again, unless another call has already found a new one. */
    public async forgetLeader(leader: Leader): Promise<void> {
        const { current } = this;
        if (current !== undefined && (await current.catch(() => leader)) === leader) this.forgetSearch(current);
    }

    private forgetSearch(search: Promise<Leader>): void {
        if (this.current === search) this.current = undefined;
    }

    private async askMasters(): Promise<Leader> {
        const answers = await Promise.all(this.masters.map((master) => this.askMaster(master)));
        const leader = answers.find((answer) => typeof answer !== "string");
        if (leader !== undefined) return leader;
        const reasons = answers.filter((answer) => typeof answer === "string");
        if (reasons.some((reason) => reason.endsWith(REFUSED)))
            throw new UnreachableError(
                `the masters refuse this stack's login (asked ${reasons.join("; ")})\n  fix: set the password that they accept: the secret principal-operator, or that of masters.existing.reader (docs/teams.md)`,
            );
        throw new UnreachableError(
            `no Mesos master leads (asked ${reasons.join("; ")})\n  fix: repair the masters and ZooKeeper first`,
        );
    }

    /** @returns why it does not lead, if it does not */
    private async askMaster(master: MasterAddress): Promise<Leader | string> {
        const server = `${master.address}:${master.port}`;
        try {
            const { status, body } = await this.sendRequest(master, QUESTION);
            if (status === 200) return { master, version: readVersion(body) };
            if (status === 503 && RECOVERING.test(body)) return { master, version: undefined };
            return `${server}: ${status === 307 ? "is not the leader" : `HTTP ${status}`}`;
        } catch (error) {
            return `${server}: ${(error as Error).message}`;
        }
    }
}
