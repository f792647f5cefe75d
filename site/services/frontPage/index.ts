/** The site's front page. */
import { parseCidr } from "../../plan/addresses";
import type { CheckInput, Report } from "../../checks/report";
import { type Placement, placeOn, readOnly } from "../../ports";
import { keep } from "../../rehearsal/fieldClass";
import type { SiteConfig } from "../../schema";
import type { CoreService } from "../service";
import { planFrontPages } from "./plan";
import { FRONT_PAGE_USER } from "./schema";

function checkFrontPage({ site: { frontPage, loadBalancer } }: CheckInput, report: Report): void {
    const { from = [], names = [] } = frontPage ?? {};
    for (const [index, value] of from.entries())
        if (!/^[\d.]+\/\d{1,2}$/.test(value) || parseCidr(value) === undefined)
            report.addError("FRONT_PAGE_NETWORK", `frontPage.from[${index}]`, "is not a network", {
                value,
                allowed: "an IPv4 network in CIDR notation, with no host bits set",
                fix: "write a network like 10.1.2.0/24, one address like 10.1.2.3/32, and everybody as 0.0.0.0/0",
            });
    if (names.length > 0 && loadBalancer === undefined)
        report.addError("FRONT_PAGE_NAMES", "frontPage.names", "the site has no load balancer to serve these names", {
            value: names,
            fix: "declare `loadBalancer`, or remove `names` and point them at the page's host in DNS",
        });
}

const placeFrontPages = ({ frontPage }: SiteConfig): Placement[] =>
    placeOn(
        "frontPage",
        ["frontPage"],
        ["hosts", frontPage?.hosts],
        [
            {
                field: "port",
                value: frontPage?.port,
                audience: "frontPage",
                protection: `${readOnly}; others can read only its health`,
                page: { title: "front page", name: "front", user: FRONT_PAGE_USER, isFront: true },
            },
        ],
    );

export const frontPage: CoreService = {
    kind: "frontPage",
    place: placeFrontPages,
    check: checkFrontPage,
    rehearsal: { frontPage: keep("hosts from port names everySec healthTimeoutSec") },
    plan: planFrontPages,
    component: { type: "monitoring:FrontPages", name: "front-page" },
};
