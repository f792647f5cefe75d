/** `why` reads a campaign's status with its token, which a page may accept only by HTTPS. */
import { join } from "node:path";
import type { SiteServers } from "../../../../operations/observe/servers";
import { readOtherWork } from "../../../../operations/observe/work/otherWork";
import { hasToken } from "../../../../programs/service/token";
import { planSite } from "../../../../site";
import { reservePort } from "../../../support/ports";
import { campaignStatus, releaseSite } from "../../../support/releaseSite";
import { PageBed, TOKEN } from "./pageBed";

const bed = new PageBed();
afterAll(() => bed.remove());

test("the token arrives, and not in plain text", async () => {
    const port = await reservePort();
    const declared = releaseSite({
        monitoring: undefined,
        "workloads validations physics statusPort": port,
    });
    await bed.install(declared);
    const seen: unknown[] = [];
    await bed.servePage(port, (c) => {
        seen.push([c.req.url.startsWith("https:"), hasToken(c, join(bed.dir, "token"))]);
        return c.json(campaignStatus());
    });
    const planned = planSite(declared);
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    const { site, plan } = planned;
    // Only the campaign is asked, on loopback.
    const campaigns = plan.workloads.campaigns.map((one) => ({ ...one, url: `http://127.0.0.1:${port}/` }));
    const access = {
        site,
        plan: { ...plan, workloads: { campaigns } },
        passwords: new Map([["campaign-validation-physics-token", TOKEN]]),
        pageAuthorities: (await bed.authority).certificate,
    };
    const tryRead = () => Promise.resolve(undefined);
    const work = await readOtherWork(
        { access, failures: new Map(), snapshot: {}, tryRead } as unknown as SiteServers,
        false,
    );
    expect(work).toMatchObject([{ name: "physics", state: "busy" }]);
    expect(seen).toEqual([[true, true]]);
});
