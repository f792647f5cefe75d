import { renderPageSections } from "../../../../programs/discovery/pageRules";
import type { BalancedPages } from "../../../../programs/discovery/settings";

test("a page is asked for the name in its certificate, because HAProxy 3.3 would send the request's host name", () => {
    const page = { name: "builds", host: "builds.site.test", port: 8731, hasLeader: false };
    const pages: BalancedPages = {
        domain: "site.test",
        certificate: "client.pem",
        authorities: "ca.pem",
        list: [{ ...page, servers: [{ host: "bm1", address: "10.0.0.1" }] }],
    };
    expect(renderPageSections(pages).find((line) => line.includes("server bm1"))).toContain(
        "verifyhost builds.page.invalid sni str(builds.page.invalid)",
    );
});
