/** `workloads.builds.deliveries`: what hosts get, and errors. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseStack } from "../../../../site/load";
import { resourcePrefix } from "../../../../site/serviceKinds";
import { deliverySchema } from "../../../../workloads/builds/program/delivery/settings";
import { changed, faultsOf, planOf, type Tree, warningsOf } from "../../site/sites";

const PATH = "workloads.builds.deliveries";
const example = readFileSync(join(__dirname, "../../../../tests/sites/Pulumi.builds.yaml"), "utf8");
const common = { host: "store1", releases: ["daily"] };
const grid = { ...common, user: "librarian", cvmfs: { repository: "sw.example.org" } };
const packages = { formats: ["rpm"], name: "sw" };

const siteWith = (changes: object = {}): Tree =>
    changed(
        {
            "workloads builds deliveries": { grid, web: { ...common, statusPort: 8733, packages, ...changes } },
            monitoring: { hosts: ["mesos1"] },
        },
        structuredClone(parseStack(example, "/home/admin").config) as Tree,
    );

test("two deliveries share a host, each with its own settings, tools and privileges", () => {
    const { members = [], urls } = planOf(siteWith()).workloads.deliveries ?? {};
    expect(urls).toEqual({ grid: "http://10.0.0.21:8732/", web: "http://10.0.0.21:8733/" });
    expect(members.map(resourcePrefix)).toEqual(["delivery-grid", "delivery-web"]);
    const textOf = (path: string): string => members.map(({ files }) => files[path]?.content ?? "").join("");
    expect(deliverySchema.parse(JSON.parse(textOf("/etc/mesos-delivery/grid.json")))).toMatchObject({
        store: "http://10.0.0.21:8731",
        builds: ["daily.el9", "daily.el9-arm"],
        cvmfs: { repository: "sw.example.org", prune: false },
    });
    expect(textOf("/etc/systemd/system/mesos-delivery-grid.service")).toMatch(
        /User=librarian\n.*NoNewPrivileges=false/s,
    );
    expect(textOf("/etc/systemd/system/mesos-delivery-web.service")).toMatch(
        /User=mesos-delivery\n.*NoNewPrivileges=true/s,
    );
    expect(members.map((member) => member.packages.map(({ name }) => name).join(" "))).toEqual([
        "nodejs git rsync tar",
        "nodejs git rsync tar rpm-build createrepo-c rpm-sign gnupg",
    ]);
});

test("a delivery without a key of its own gets the site's secret for one, which a rotation of all secrets leaves", () => {
    const findSecret = (site: Tree) => planOf(site).secrets.find(({ name }) => name === "builds-signing-key");
    const site = { ...siteWith(), secrets: { generation: 2 } };
    const files = planOf(site).workloads.deliveries?.members.map(
        (one) => one.files["/etc/mesos-delivery/web.signing-secret"],
    );
    expect(files).toMatchObject([
        undefined,
        { mode: "0600", owner: "mesos-delivery", secrets: ["builds-signing-key"] },
    ]);
    expect(findSecret(site)).toEqual({ name: "builds-signing-key", length: 32 });
    expect(findSecret(siteWith({ packages: { ...packages, signingKeyFile: "/etc/sw.key" } }))).toBeUndefined();
});

test("Prometheus scrapes deliveries and alerts on their problems", () => {
    const files = JSON.stringify(planOf(siteWith()).services.monitoring[0]?.files);
    expect(files).toContain("10.0.0.21:8733");
    expect(files).toContain("delivery_troubles > 0");
});

test.each([
    [{ packages: undefined }, "", "delivers nothing"],
    [{ host: "store2" }, ".host", "host"],
    [{ releases: ["dayly"] }, ".releases[0]", "no release"],
    [{ statusPort: 8732 }, ".statusPort", "already uses this port"],
    [{ dir: "/srv/builds/out" }, ".dir", "overlaps with /srv/builds"],
    [{ dir: "/var/lib/mesos-delivery" }, ".dir", "overlaps with /var/lib/mesos-delivery/grid"],
    [{ dir: "/srv/100%" }, ".dir", "absolute path"],
    [{ cvmfs: { repository: "b.example.org" } }, ".cvmfs", "owner"],
    [{ cvmfs: { repository: "/cvmfs/b.example.org" } }, ".cvmfs.repository", "full name"],
    [grid, ".releases[0]", "grid already delivers this release"],
    [{ packages: { ...packages, name: "My_SW" } }, ".packages.name", "lower-case"],
    [
        { dir: "/srv/d", packages: { ...packages, signingKeyFile: "/srv/d/files/k" } },
        ".packages.signingKeyFile",
        "served",
    ],
])("%j is refused", (changes, field, message) => {
    expect(faultsOf(siteWith(changes))).toMatchObject([
        { path: `${PATH}.web${field}`, message: expect.stringContaining(message) as unknown },
    ]);
});

test("a user that also runs tasks gets a warning", () => {
    expect(warningsOf(siteWith({ user: "mesos-build" })).map(({ code }) => code)).toContain("DELIVERY_TASK_USER");
});
