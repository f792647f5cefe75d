/** The framework's pages, and the requests of notebooks and workers. */
import { answerRequest, statusPages } from "../../../programs/service/frameworkStatus";
import type { Answer, HttpRequest, RequestHandler } from "../../../programs/service/httpServer";
import type { ClusterTracker } from "./clusterTracker";
import { type AnalysisStatus, formatReport, formatReportMetrics } from "./report";
import { failureSchema, leaseSchema, readSigned, Refusal } from "./requests";

export interface ServerParts {
    readonly status: () => AnalysisStatus;
    /** Undefined until this instance leads. */
    readonly tracker: () => ClusterTracker | undefined;
    /** By user. */
    readonly tokens: ReadonlyMap<string, string>;
}

async function answerUser(request: HttpRequest, parts: ServerParts): Promise<object> {
    const tracker = parts.tracker();
    if (tracker === undefined) throw new Refusal("this instance stands by", 503);
    if (request.path === "/lease") {
        const { user, content } = await readSigned(request, leaseSchema, parts.tokens);
        return tracker.renewLease(user, content, Date.now());
    }
    const { user, content } = await readSigned(request, failureSchema, parts.tokens);
    tracker.reportFailure(user, content);
    return {};
}

export function createHandler(parts: ServerParts): RequestHandler {
    const pages = statusPages(parts.status, formatReport, formatReportMetrics);
    return async (request): Promise<Answer> => {
        const { method, path } = request;
        if (method !== "POST" || !["/lease", "/failure"].includes(path)) return answerRequest(method, path, pages);
        try {
            return [200, "application/json", JSON.stringify(await answerUser(request, parts))];
        } catch (error) {
            if (error instanceof Refusal) return [error.status, "text/plain; charset=utf-8", `${error.message}\n`];
            throw error;
        }
    };
}
