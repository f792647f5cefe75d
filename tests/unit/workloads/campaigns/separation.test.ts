/** Each campaign's own password and user, and its TLS. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { parseExport } from "../../../../clients/pulumiState";
import { planRestarts } from "../../../../provider/host/config";
import type { HostSpec, SitePlan } from "../../../../site";
import { Choices } from "../../../../site/deployed/choices";
import { loadStack } from "../../../../site/load";
import { describePlainSecret } from "../../../../site/plainText";
import { listServices } from "../../../../site/plan/services";
import { parseSite } from "../../../../site/validate";
import { listPlainSecrets } from "../../../../workloads/campaigns/encryption";
import { chooseUsers } from "../../../../workloads/workQueue/ownWorkers";
import { decide } from "../../../support/keepingLines";
import { countRuns } from "../../../support/searches";
import { changed, faultsOf, type Tree } from "../../site/sites";
import { deploy, pilot, settingsOf, siteWith } from "./sites";

const FILE = "/etc/mesos-workers/production-pilot.password";
const firstAgent = (plan: SitePlan): HostSpec => plan.pools[0]?.agents[0] as HostSpec;
const asInputs = (spec: HostSpec) => ({ ...spec, cluster: "" });
const listSecrets = ({ files }: HostSpec): string[] => Object.values(files).flatMap(({ secrets }) => secrets);

test("two campaigns share neither a password nor a user, with each other or with the site", () => {
    const { plan } = deploy(siteWith());
    const files = Object.entries(firstAgent(plan).files).filter(([path]) =>
        /^\/etc\/mesos-workers\/.*\.password$/.test(path),
    );
    expect(files.map(([, { secrets, mode }]) => [...secrets, mode])).toEqual([
        ["campaign-validation-pass1-password", "0600"],
        ["campaign-production-pilot-password", "0600"],
    ]);
    const owners = files.map(([, { owner }]) => owner);
    expect(new Set([...owners, "wq"]).size).toBe(3);
    expect(firstAgent(plan).users.map(({ name }) => name)).toEqual(expect.arrayContaining(owners));
    const acls = Object.values(plan.masters.members[0]?.files ?? {}).find(({ content }) =>
        content.includes("run_tasks"),
    );
    for (const owner of owners) expect(acls?.content).toContain(`"${owner}"`);
    expect(plan.workloads.campaigns.flatMap(({ member }) => listSecrets(member))).not.toContain("workqueue-password");
});

test("the first campaign and further ones restart no master, agent or framework", () => {
    const none = deploy(siteWith({ "workloads productions": {}, "workloads validations": {} }));
    const { plan } = deploy(siteWith(), none.state);
    const isServer = ({ service }: HostSpec): boolean => service.kind !== "campaign" && service.kind !== "firewall";
    const after = listServices(plan).filter(isServer);
    const restarts = listServices(none.plan)
        .filter(isServer)
        .flatMap((spec, index) => planRestarts(asInputs(spec), asInputs(after[index] as HostSpec)));
    expect(restarts).toEqual([]);
});

test("whichever campaigns come and go, each keeps a user of its own, and a removed one's is taken last", () => {
    const names = Array.from({ length: 90 }, (_, index) => `production-${index}`);
    const property = fc.property(fc.array(fc.subarray(names), { maxLength: 6 }), (steps) => {
        const choices = new Choices();
        let before: Record<string, string> = {};
        const firstOwners = new Map<string, string>();
        for (const projects of steps) {
            const users = chooseUsers(projects, choices);
            expect(new Set(Object.values(users)).size).toBe(projects.length);
            for (const project of projects) expect(users[project]).toBe(before[project] ?? users[project]);
            for (const [project, user] of Object.entries(users))
                if (!firstOwners.has(user)) firstOwners.set(user, project);
            if (firstOwners.size < 64)
                for (const [project, user] of Object.entries(users)) expect(firstOwners.get(user)).toBe(project);
            before = users;
        }
    });
    fc.assert(property, { numRuns: countRuns(30) });
});

test("`secrets.generation` leaves the passwords alone, and each can be replaced by its name", () => {
    const name = "campaign-production-pilot-password";
    const { plan } = deploy(siteWith({ secrets: { generation: 2, generations: { [name]: 3 } } }));
    expect(plan.secrets.find((secret) => secret.name === name)).toEqual({ name, length: 32, ownGeneration: 3 });
});

describe("a campaign that version 1.3 has deployed", () => {
    const folder = join(__dirname, "../../../released/6d63fc8/lab");
    const read = (changes: Tree = {}): Tree =>
        changed(changes, loadStack(join(folder, "Pulumi.lab.yaml")).config as Tree);
    const released = parseExport(readFileSync(join(folder, "stack-export.json"), "utf8"));

    test("needs a choice, and then keeps the site's workers or gets its own", () => {
        expect(() => deploy(read(), released)).toThrow("DEFAULT_CHANGED at workloads.productions.pilot.ownWorkers");
        const { plan } = deploy(decide(read(), released), released);
        expect(FILE in firstAgent(plan).files).toBe(false);
        expect(listSecrets(plan.workloads.campaigns[0]?.member as HostSpec)).toContain("workqueue-password");
        const own = deploy(decide(read({ [`${pilot} ownWorkers`]: true }), released), released);
        expect(FILE in firstAgent(deploy(decide(read(), own.state), own.state).plan).files).toBe(true);
    });
});

const CCTOOLS = { "workloads workQueue cctools": "/opt/cctools" };
const PROXY = { [`${pilot} credentials`]: [{ file: "/etc/grid/proxy.pem" }] };
const SHARED = { [`${pilot} ownWorkers`]: false };

test.each<[Tree, string | undefined, RegExp]>([
    [{}, "wanted", /^the tasks of campaigns.*Debian 12/],
    [CCTOOLS, "wanted", /^$/],
    [{ ...CCTOOLS, ...SHARED }, undefined, /^the tasks of campaigns.*--ssl/],
    [{ "masters tls": false }, undefined, /^$/],
    [{ ...SHARED, "workloads workQueue tls": true }, "required", /^$/],
    [PROXY, "wanted", /^the tasks of campaigns[^,]*, with the links[^,]*Debian 12/],
])("with %j, TLS is %s", (changes, tls, plainText) => {
    const { plan, members } = deploy(siteWith(changes));
    expect(settingsOf(members.get("pilot") ?? asInputs(firstAgent(plan))).tls).toBe(tls);
    const site = parseSite(siteWith(changes));
    expect(site && listPlainSecrets(site).map(describePlainSecret).join()).toMatch(plainText);
});

test("credentials need a password", () => {
    const site = siteWith({ ...PROXY, "workloads workQueue authentication": false });
    expect(faultsOf(site)).toMatchObject([{ code: "CAMPAIGN_CREDENTIALS" }]);
});

test("a campaign with credentials has a certificate, and its agents the authority, even if pages have no TLS", () => {
    const { plan } = deploy(siteWith({ ...PROXY, "pages tls": false }));
    const signed = plan.certificates?.servers.map(({ name }) => name).filter((name) => name.startsWith("page-"));
    expect(signed).toEqual([expect.stringContaining("production-pilot")]);
    expect(plan.workloads.campaigns.flatMap(({ member }) => listSecrets(member))).toContain(`key-${signed?.[0]}`);
    expect(firstAgent(plan).files).toHaveProperty(["/etc/mesos-workers/authorities/site.pem"]);
});

test("workers cannot be a campaign's own without passwords", () => {
    const site = siteWith({ "workloads workQueue authentication": false, [`${pilot} ownWorkers`]: true });
    expect(faultsOf(site)).toMatchObject([
        { code: "CAMPAIGN_WORKERS", path: "workloads.productions.pilot.ownWorkers" },
    ]);
});

test("a pool that runs tasks as root is named", () => {
    const { plan } = deploy(siteWith({ "pools relval switchUser": false }));
    expect(plan.warnings.filter(({ code }) => code === "CAMPAIGN_WORKERS")).toMatchObject([
        { path: "pools.relval.switchUser" },
    ]);
});
