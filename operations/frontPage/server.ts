/** Answers the front page's audience, and refuses everybody else. */
import { BlockList, isIPv4 } from "node:net";
import { readSitePages } from "../../programs/pages/pageFiles";
import type { FrontPageFile } from "../../programs/pages/settings";
import { createRoutes, refuse, type Routes, say } from "../../programs/service/routes";
import { answerJson } from "../../programs/service/statusServer";
import type { Overview } from "./collector";
import { renderFrontPage } from "./page";

export function frontPageRoutes({ from, everySec }: FrontPageFile, overview: () => Overview): Routes {
    const audience = new BlockList();
    for (const network of from) {
        const [address = "", prefix] = network.split("/");
        audience.addSubnet(address, Number(prefix));
    }
    // `/health` is for rollouts and Prometheus, which need not be in the audience.
    return createRoutes()
        .get("/health", () => say(200, "ok"))
        .use((c, next) => {
            const { clientAddress, hasLogins, person } = c.var;
            if (hasLogins === true && person === undefined)
                refuse(403, `this page needs a login; open ${readSitePages()?.frontPage ?? "its domain"}`);
            if (!isIPv4(clientAddress) || !audience.check(clientAddress))
                refuse(403, `${clientAddress} may not read this page; an administrator can add it to frontPage.from`);
            return next();
        })
        .get("/", (c) => c.html(renderFrontPage(overview(), everySec)))
        .get("/status.json", () => answerJson(overview()));
}
