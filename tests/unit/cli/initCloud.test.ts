import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { planSite } from "../../../site";
import { parseStack } from "../../../site/load";
import { HttpFake } from "../../fakes/httpFake";
import { pulumiMesos } from "./runCommandLine";

const idOf = (number: number): string => `5b2e7c1a-9d34-4c60-8f2b-7a1e3d5c9b0${number}`;
const subnetOf = (number: number) => ({
    id: `subnet-${number}`,
    network_id: idOf(number),
    cidr: `10.${number}.0.0/24`,
});

const lists: Readonly<Record<string, object>> = {
    "/os-availability-zone": {
        availabilityZoneInfo: ["c", "b", "a", "Down"].map((zoneName) => ({
            zoneName,
            zoneState: { available: zoneName !== "Down" },
        })),
    },
    "/flavors/detail": {
        flavors: [
            { id: "1", name: "diskless", vcpus: 8, ram: 16384, disk: 0 },
            { id: "2", name: "medium", vcpus: 2, ram: 4096, disk: 40 },
            { id: "3", name: "tiny", vcpus: 1, ram: 512, disk: 3 },
        ],
    },
    "/v2/images": {
        images: [
            { name: "Debian 12" },
            { name: "Debian 12" },
            { name: "Debian 12 arm64" },
            { name: null },
            { name: "my-debian12", visibility: "private" },
            { name: "web-debian12", image_type: "snapshot" },
            { name: "nightly-noble", image_type: "backup" },
            { name: "db-noble", block_device_mapping: "[{}]" },
        ].map((image, index) => ({
            id: idOf(index),
            visibility: "public",
            ...image,
            created_at: `202${index}-01-01T00:00:00Z`,
        })),
    },
    "/v2.0/networks": {
        networks: [
            { id: idOf(1), name: "public", shared: false, "router:external": true },
            { id: idOf(2), name: "campus", shared: true },
            { id: idOf(3), name: "own", shared: false },
        ],
    },
    "/v2.0/subnets": { subnets: [1, 2, 3].map(subnetOf) },
};

class Cloud extends HttpFake {
    protected serve({ url = "", headers }: IncomingMessage, response: ServerResponse): Promise<void> {
        const endpoints = [{ interface: "public", region: "north", url: `http://${headers.host ?? ""}` }];
        const token = {
            project: { id: "p" },
            catalog: ["compute", "image", "network"].map((type) => ({ type, endpoints })),
        };
        if (url === "/v3/auth/tokens")
            response.writeHead(201, { "x-subject-token": "t" }).end(JSON.stringify({ token }));
        else response.end(JSON.stringify(lists[url.replace(/\?.*/, "")]));
        return Promise.resolve();
    }
}

let cloud: Cloud;
let folder: string;
let authUrl: string;

beforeEach(async () => {
    cloud = new Cloud();
    folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-init-"));
    delete process.env["OS_CLIENT_CONFIG_FILE"];
    authUrl = await cloud.start();
    const auth = { auth_url: authUrl, username: "u", password: "hunter2", project_name: "p" };
    writeFileSync(join(folder, "clouds.yaml"), JSON.stringify({ clouds: { mine: { auth } } }));
});
afterEach(async () => {
    await cloud.stop();
    rmSync(folder, { recursive: true });
});

// With --host-keys, no host is contacted.
const init = (options: string) =>
    pulumiMesos(
        "init",
        "new",
        "-C",
        folder,
        ...`--cloud mine --host-keys keys --admins 10.9.0.0/16 --system debian12 --user root --key key --backups none ${options}`
            .trim()
            .split(" "),
    );

async function planNew(options: string, warnings: readonly string[] = []) {
    expect(await init(options)).toMatchObject({ status: 0, stderr: "" });
    const text = readFileSync(join(folder, "Pulumi.new.yaml"), "utf8");
    expect(text).not.toContain("hunter2");
    const { config, issues } = parseStack(text);
    const result = planSite(config);
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    expect([...issues, ...result.plan.warnings].map(({ code }) => code)).toEqual(warnings);
    return result.site;
}

test("a site without registered hosts gets a private network and a bastion", async () => {
    expect(await planNew("")).toMatchObject({
        ssh: { bastion: "gate1" },
        openstack: { networks: { lan: { router: { external: "public" } } }, images: { base: { id: idOf(1) } } },
        hosts: {
            mesos1: { zone: "a", flavor: "medium", ssh: { user: "debian" } },
            mesos3: { zone: "c" },
            gate1: { floatingIp: { pool: "public" } },
        },
        pools: { virtual: { resources: { cpus: 2, memMiB: 3072, diskMiB: 20480 } } },
    });
});

test("a hybrid site leaves its addresses to the cloud, and names its region and the networks of its hosts", async () => {
    const site = await planNew("--network campus --agents 10.2.0.97 --flavor diskless");
    expect(Object.values(site.hosts).flatMap(({ address }) => address ?? [])).toEqual(["10.2.0.97"]);
    expect(site).toMatchObject({
        openstack: {
            projects: { main: { cloud: "mine", region: "north" } },
            networks: { lan: { id: idOf(2) } },
        },
        firewall: { hostNetworks: ["10.2.0.0/24"] },
        hosts: {
            vm1: { bootVolume: { sizeGiB: 40 } },
            worker1: { kind: "bareMetal" },
        },
        pools: { virtual: { hosts: ["vm[1-2]"] }, work: { hosts: ["worker1"] } },
    });
});

test("the masters may be registered hosts, whose zones the user has to add", async () => {
    const { hosts } = await planNew("--network campus --masters 10.7.0.1,10.7.0.2,10.7.0.3", [
        "ZONE_MAJORITY",
        "ZONE_MAJORITY",
    ]);
    expect(hosts).toMatchObject({ mesos3: { kind: "bareMetal" }, vm1: { kind: "openstack" } });
});

test("the chosen image is printed, and no key has to be copied to machines that do not exist", async () => {
    const { stdout } = await init("");
    expect(stdout).toMatch(/image "Debian 12".*ssh-keygen/s);
    expect(stdout).not.toContain("ssh-copy-id");
});

test("the variables of an openrc file are enough", async () => {
    const variables = { OS_AUTH_URL: authUrl, OS_USERNAME: "u", OS_PASSWORD: "hunter2", OS_PROJECT_NAME: "p" };
    const env = jest.replaceProperty(process, "env", { ...process.env, ...variables });
    const { openstack } = await planNew("--cloud envvars").finally(() => env.restore());
    expect(openstack?.projects).toEqual({ main: { authUrl, region: "north" } });
});

test.each([
    ["--cloud other", 3, 'has no cloud "other"; it has mine'],
    ["--agents 10.7.0.1", 2, "give --network one of: campus, own"],
    ["--cloud envvars", 2, "to use an openrc file, run `source FILE`"],
    ["--flavor huge", 2, "give --flavor one of: diskless, medium, tiny"],
    ["--system ubuntu24", 2, 'no image is named like the system "ubuntu24"'],
    ["--admins 10.1.2.3", 2, "10.1.2.3/32"],
    ["--from-hosts", 2, "cannot be used with"],
])("%s is refused before a file is written", async (options, status, message) => {
    expect(await init(options)).toMatchObject({ status, stderr: expect.stringContaining(message) as string });
    expect(readdirSync(folder)).toEqual(["clouds.yaml"]);
});
