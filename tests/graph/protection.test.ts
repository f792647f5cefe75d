/** `protect` on the parent of a site, with Pulumi's mocks. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { MesosSite } from "../../components/mesosSite";
import { changed, cloudSections } from "../unit/site/sites";
import { register, type Registered } from "./register";
import "../../workloads/components";

const apps = mkdtempSync(join(tmpdir(), "protection-"));
afterAll(() => rmSync(apps, { recursive: true }));

/** A site with every resource that has a `protect` option of its own, and none of them turned on. */
async function registerBelowParent(): Promise<Registered[]> {
    const container = { type: "MESOS", volumes: [{ containerPath: "data", mode: "RW", persistent: { size: 10 } }] };
    writeFileSync(join(apps, "db.json"), JSON.stringify({ id: "/db", cmd: "serve", cpus: 0.1, mem: 32, container }));
    const site = changed({
        cluster: "kept",
        confirm: "kept:volumes:/db",
        ...cloudSections(),
        "openstack failureDomains a network": "n",
        "hosts vm1": {
            kind: "openstack",
            flavor: "f",
            address: "10.0.0.21",
            zone: "a",
            dataVolume: { sizeGiB: 10, mount: "/data" },
        },
        "pools virtual": {
            hosts: ["vm1"],
            resources: { cpus: 2, memMiB: 512, diskMiB: 1024 },
            users: [{ name: "www" }],
        },
        "frameworks marathon": { roles: ["services"], users: ["www"] },
        marathon: { members: ["vm1"], tls: { issuer: "site" } },
        certificates: { authority: { protect: false } },
        reservations: { db: { pool: "virtual", role: "services", resources: { cpus: 1 } } },
        apps: [apps],
    });
    const all = await register(site, {}, undefined, () => {
        const parent = new pulumi.ComponentResource("test:index:Parent", "parent", {}, { protect: true });
        return new MesosSite({}, { parent });
    });
    return all.filter(({ type }) => type !== "pulumi:pulumi:Stack");
}

test("every resource inherits the protection of the site's parent", async () => {
    const all = await registerBelowParent();
    expect(all.map(({ type }) => type.split(":").at(-1))).toEqual(
        expect.arrayContaining([
            "HostConfig",
            "Instance",
            "Volume",
            "CertificateAuthority",
            "MarathonApp",
            "MesosReservation",
        ]),
    );
    const others = all.filter(({ options }) => !options.protect);
    expect(others.map(({ type, name }) => `${type} ${name}`)).toEqual([]);
}, 60_000);
