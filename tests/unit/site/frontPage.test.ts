/** `frontPage` in the plan, and the links between pages. */
import { SITE_PAGES_FILE } from "../../../programs/pages/settings";
import { listServices } from "../../../site/plan/services";
import { releaseSite } from "../../support/releaseSite";
import { changed, faultsOf, cloudSections, planOf, textOf } from "./sites";

test("every service with a page gets the links, and none restarts for them", () => {
    const linked = listServices(planOf(releaseSite())).filter(({ files }) => SITE_PAGES_FILE in files);
    expect(linked.map(({ service, host }) => `${service.kind} ${host}`)).toEqual([
        "mesosAgent bm2",
        "workQueue bm1",
        "campaign bm1",
        "delivery bm1",
        "frontPage bm3",
    ]);
    expect(JSON.stringify(linked.map(({ units }) => units))).not.toContain(SITE_PAGES_FILE);
});

test("the page may only view roles and the tasks of jobs, passes Metronome's firewall, and keeps its passwords to itself", () => {
    const { cluster, masters, pools, services, firewalls = [] } = planOf(releaseSite());
    const acls = Object.entries(JSON.parse(textOf(masters.members, "/etc/mesos/acls.json")) as object);
    expect(acls.filter((acl) => JSON.stringify(acl).includes("front-page")).map(([action]) => action)).toEqual([
        "view_frameworks",
        "view_roles",
        "view_tasks",
    ]);
    expect(JSON.stringify(pools)).not.toContain("principal-front-page");
    expect(Object.values(services.frontPage[0]?.files ?? {}).filter(({ secrets }) => secrets.length > 0)).toMatchObject(
        [
            { mode: "0600", owner: "mesos-front-page", secrets: ["marathon-http", "principal-front-page"] },
            { mode: "0600", owner: "mesos-front-page", secrets: [expect.stringMatching(/^key-page-/)] },
        ],
    );
    expect(
        textOf(
            firewalls.filter(({ host }) => host === "bm3"),
            `/etc/pulumi-mesos/firewall-${cluster}.nft`,
        ),
    ).toContain("# look up mesos-front-page");
});

test("it asks the site's load balancers", () => {
    const { services } = planOf(releaseSite({ loadBalancer: { hosts: ["bm2"] } }));
    expect(JSON.parse(textOf(services.frontPage, "/etc/pulumi-mesos/front-page.json"))).toMatchObject({
        balancers: [expect.stringContaining(services.loadBalancer[0]?.connection.address ?? "none")],
        metronome: { frameworkName: "metronome" },
    });
});

test("security groups admit the audience to this port alone", () => {
    const site = changed({
        ...cloudSections(),
        "hosts vm1": { kind: "openstack", address: "10.0.1.1", zone: "a", flavor: "m", image: "i", keyPair: "k" },
        frontPage: { hosts: ["vm1"], from: ["10.7.0.0/16"] },
    });
    const rules = planOf(site).openstack?.securityGroups.flatMap((group) => group.rules);
    expect(rules?.filter(({ remote }) => "cidr" in remote && remote.cidr === "10.7.0.0/16")).toMatchObject([
        { ports: [4051, 4051] },
    ]);
});

test.each([
    [{ from: ["10.1.2.3"] }, "frontPage.from[0]"],
    [{ from: ["10.1.2.3/24"] }, "frontPage.from[0]"],
    [{ from: ["0.0.0.0/"] }, "frontPage.from[0]"],
    [{ from: [] }, "frontPage.from"],
    [{ hosts: ["bm9"] }, "frontPage.hosts[0]"],
    [{ port: 5050 }, "frontPage.port"],
    [{ names: ["site.test"] }, "frontPage.names"],
])("%j is one error", (fields, path) => {
    expect(faultsOf(changed({ frontPage: { hosts: ["bm1"], from: ["10.1.0.0/16"], ...fields } }))).toMatchObject([
        { path },
    ]);
});
