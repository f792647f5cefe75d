/** Sends changes to Marathon. They wait for the deployments of others, and replace this stack's own unfinished ones. */
import pLimit from "p-limit";
import * as z from "zod";
import { quoteForShell } from "../../common/formats/shell";
import { pollUntil } from "../../common/poll";
import { optionalText } from "../answer";
import { type Endpoint, HttpError, type HttpGroup, type HttpResponse } from "../http/group";
import { formatReasons, refusalError } from "../http/refusal";
import { idsSchema } from "./answers";

/** An accepted change. */
export interface Accepted {
    readonly deploymentId?: string;
    readonly version?: string;
}

/** How long to wait for other deployments that lock an app or use up Marathon's limit. */
export interface LockPatience {
    readonly lockMs: number;
    readonly retryMs: number;
}

export interface ChangeOptions {
    readonly log?: (line: string) => void;
    /** Ids of deployments that this stack has started. The change ends them if they lock the app. @default - none */
    readonly own?: ReadonlySet<string>;
}

export interface Change extends ChangeOptions {
    /** For messages, e.g. `updating /shop/web`. */
    readonly action: string;
    readonly method: string;
    readonly path: string;
    readonly body?: unknown;
    /** See `HttpGroup.requestJson`. */
    readonly findEffect?: () => Promise<HttpResponse | undefined>;
}

/** Something that ends when other deployments do. */
interface Obstacle {
    readonly progress: string;
    readonly error: string;
    /** Ids of the deployments that lock the app. */
    readonly locks: readonly string[];
}

/**
 * Marathon applies one change at a time (the work queue of GroupManagerImpl). More changes would only wait there, until the standby that
 * forwards them gives up and they are sent again.
 */
const MAX_PARALLEL_CHANGES = 4;

const TOO_MANY: Obstacle = {
    progress: "waits: Marathon has reached its limit of running deployments",
    error: "Marathon already runs as many deployments as it allows (--max_running_deployments)",
    locks: [],
};

/** The lock has ended while Marathon was writing the answer. */
const UNNAMED_LOCK: Obstacle = {
    progress: "waits for a deployment that Marathon does not name",
    error: "locked by a deployment that Marathon does not name; nothing was changed\n  fix: run up again",
    locks: [],
};

const addForce = (path: string, isForced: boolean): string =>
    `${path}${path.includes("?") ? "&" : "?"}force=${String(isForced)}`;

const acceptedSchema = z.object({ deploymentId: optionalText, deployments: idsSchema, version: optionalText });
const lockedSchema = z.object({ deployments: idsSchema.unwrap() });

/** Apps name their deployment in the body, and pods in a header. Some answers have no body. */
export function parseAccepted({ headers, body }: HttpResponse): Accepted {
    const { deploymentId, deployments, version } = acceptedSchema.safeParse(body).data ?? {};
    return { deploymentId: deploymentId ?? headers["marathon-deployment-id"]?.toString() ?? deployments?.[0], version };
}

export class ChangeSender {
    private readonly limit = pLimit(MAX_PARALLEL_CHANGES);

    public constructor(
        private readonly http: HttpGroup,
        private readonly endpoint: Endpoint,
        private readonly patience: LockPatience,
    ) {}

    /** @returns undefined when Marathon does not know the object */
    public async sendChange(change: Change): Promise<Accepted | undefined> {
        const { action, method, path, body, log, own, findEffect } = change;
        const send = (isForced: boolean): Promise<HttpResponse> =>
            this.limit(() => this.http.requestJson(method, addForce(path, isForced), body, findEffect));
        let hasLogged = false;
        const attempt = async (isForced = false): Promise<{ answer: HttpResponse; obstacle?: Obstacle }> => {
            const answer = await send(isForced);
            const obstacle = answer.status === 404 || answer.status < 300 ? undefined : this.findObstacle(answer);
            if (obstacle === undefined) return { answer };
            const { locks } = obstacle;
            if (!isForced && locks.length > 0 && locks.every((id) => own?.has(id))) {
                log?.(`replaces the unfinished deployment ${locks.join(", ")} of an earlier change`);
                return attempt(true);
            }
            if (!hasLogged) log?.(obstacle.progress);
            hasLogged = true;
            return { answer, obstacle };
        };
        const { lockMs, retryMs } = this.patience;
        const isFree = (result: { obstacle?: Obstacle }): boolean => result.obstacle === undefined;
        // The first request may have waited long for its turn, which does not count.
        const first = await attempt();
        const { answer, obstacle } = isFree(first)
            ? first
            : await pollUntil(lockMs / 1000, attempt, isFree, { pauseMs: retryMs });
        if (obstacle !== undefined) throw new HttpError(answer.status, answer.body, `${action}: ${obstacle.error}`);
        if (answer.status === 404) return undefined;
        if (answer.status >= 300) throw refusalError(action, answer);
        return parseAccepted(answer);
    }

    /** Recognizes the refusals that end when other deployments do. */
    private findObstacle({ status, body }: HttpResponse): Obstacle | undefined {
        const locks = status === 409 ? lockedSchema.safeParse(body).data?.deployments : undefined;
        if (locks !== undefined) return locks.length === 0 ? UNNAMED_LOCK : this.describeLocks(locks);
        // Other refusals with status 403 are about credentials.
        return status === 403 && /deployments/i.test(formatReasons(body)) ? TOO_MANY : undefined;
    }

    private describeLocks(locks: readonly string[]): Obstacle {
        const names = locks.join(", ");
        const commands = locks.map((id) => `\n    ${this.formatCancel(id)}`).join("");
        return {
            progress: `waits for deployment ${names}`,
            error: `locked by deployment ${names}; nothing was changed\n  fix: run up again when the deployment has ended. If it is stuck, cancel it without a rollback:${commands}`,
            locks,
        };
    }

    /** The command that ends a deployment. Without `force`, Marathon would start another one that undoes the change. */
    private formatCancel(deploymentId: string): string {
        const { username, ca } = this.endpoint;
        // curl asks for the password.
        const login = username === undefined ? "" : ` -u ${quoteForShell(username)}`;
        const authority = ca === undefined ? "" : " --cacert authorities.pem";
        return `curl --noproxy '*' -X DELETE${login}${authority} '${this.http.resolveUrl(`/v2/deployments/${deploymentId}?force=true`)}'`;
    }
}
