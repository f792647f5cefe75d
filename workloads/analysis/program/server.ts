/** The framework's pages, and the requests of notebooks and workers. */
import { frameworkRoutes } from "../../../programs/service/frameworkStatus";
import { refuse, type Routes } from "../../../programs/service/routes";
import type { ClusterTracker } from "./clusterTracker";
import { type AnalysisStatus, formatReport, formatReportMetrics } from "./report";
import { failureSchema, leaseSchema, readSigned } from "./requests";

export interface ServerParts {
    readonly status: () => AnalysisStatus;
    /** Undefined until this instance leads. */
    readonly tracker: () => ClusterTracker | undefined;
    /** By user. */
    readonly tokens: ReadonlyMap<string, string>;
}

export function analysisRoutes(parts: ServerParts): Routes {
    const requireTracker = (): ClusterTracker => parts.tracker() ?? refuse(503, "this instance stands by");
    return frameworkRoutes(parts.status, formatReport, formatReportMetrics)
        .post("/lease", async (c) => {
            const tracker = requireTracker();
            const { user, content } = await readSigned(c, leaseSchema, parts.tokens);
            return c.json(tracker.renewLease(user, content, Date.now()));
        })
        .post("/failure", async (c) => {
            const tracker = requireTracker();
            const { user, content } = await readSigned(c, failureSchema, parts.tokens);
            tracker.reportFailure(user, content);
            return c.json({});
        });
}
