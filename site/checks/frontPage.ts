/** `frontPage`: its audience and its names. */
import { parseCidr } from "../plan/addresses";
import type { CheckInput, Report } from "./report";

export function checkFrontPage({ site: { frontPage, loadBalancer } }: CheckInput, report: Report): void {
    const { from = [], names = [] } = frontPage ?? {};
    for (const [index, value] of from.entries())
        if (!/^[\d.]+\/\d{1,2}$/.test(value) || parseCidr(value) === undefined)
            report.addError("FRONT_PAGE_NETWORK", `frontPage.from[${index}]`, "is not a network", {
                value,
                allowed: "an IPv4 network without bits beyond its prefix",
                fix: "write a network like 10.1.2.0/24, one address like 10.1.2.3/32, and everybody as 0.0.0.0/0",
            });
    if (names.length > 0 && loadBalancer === undefined)
        report.addError("FRONT_PAGE_NAMES", "frontPage.names", "the site has no load balancer to serve these names", {
            value: names,
            fix: "declare `loadBalancer`, or remove `names` and point them at the page's host in DNS",
        });
}
