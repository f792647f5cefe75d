/**
 * Requests to the store's launcher. Changes need the launch token.
 *
 *     GET  /launcher/status.json
 *     POST /launcher/jobs/JOB/runs            with a variant as its body, or without one
 *     POST /launcher/jobs/JOB/runs/RUN/stop
 */
import { messageOf } from "../../../../programs/service/process";
import {
    createRoutes,
    type HttpContext,
    parseBody,
    refuse,
    type Routes,
    say,
} from "../../../../programs/service/routes";
import { answerJson } from "../../../../programs/service/statusServer";
import { hasToken } from "../../../../programs/service/token";
import type { Store } from "../store";
import { variantSchema } from "./settings";
import type { StoreLauncher } from "./storeLauncher";

const RUNS = "/jobs/:job{[a-z0-9][a-z0-9.-]*}/runs";

export function launcherRoutes(store: Pick<Store, "launcher" | "config">): Routes {
    function openLauncher(c: HttpContext): StoreLauncher {
        const launcher = store.launcher ?? refuse(404, "this store launches no builds");
        if (c.req.method === "POST" && !hasToken(c, store.config.launcher?.tokenFile))
            refuse(401, "This needs the `launchToken` of the stack's outputs.");
        return launcher;
    }
    return createRoutes()
        .get("/status.json", (c) => answerJson(openLauncher(c).status()))
        .post(`${RUNS}/:run{\\w+}/stop`, async (c) => {
            await openLauncher(c).stopRun(c.req.param("job"), c.req.param("run"));
            return say(200, "The run is stopped.");
        })
        .post(RUNS, async (c) => {
            const launcher = openLauncher(c);
            const body = await c.req.text();
            const variant = body === "" ? undefined : parseBody(variantSchema, body);
            try {
                return c.json({ id: launcher.start({ job: c.req.param("job"), cause: "request", variant }) });
            } catch (error) {
                return say(404, messageOf(error));
            }
        });
}
