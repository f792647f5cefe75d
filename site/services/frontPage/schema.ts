/** `frontPage`: the site's work and releases on one page. */
import * as z from "zod";
import { durationSec, hostList, rolloutFields, tcpPort } from "../../schema/values";

export const FRONT_PAGE_USER = "mesos-front-page";

export const frontPageSchema = z
    .strictObject({
        hosts: hostList("Hosts that serve the page. The site's other pages link to the first one"),
        from: z
            .array(z.string())
            .min(1)
            .describe(
                "Networks that may read the page, such as `10.1.2.0/24`. The server refuses all other networks, and the firewall rules are derived from this list.",
            ),
        port: tcpPort("of the page", 4051),
        names: z
            .array(
                z.string().regex(/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/, {
                    error: "must be a host name in lower case, such as site.example.org",
                }),
            )
            .optional()
            .describe(
                "Host names that the load balancers redirect to the page. They also redirect requests for their own addresses. Default: none.",
            ),
        everySec: durationSec("Interval at which the page's data is collected", 10),
        ...rolloutFields(120),
    })
    .describe("A read-only [page](front-page.md) with the site's releases, its work and the roles' shares.");
