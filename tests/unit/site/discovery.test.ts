/** `loadBalancer` and `discovery`: files on hosts, and errors. */
import { programMark } from "../../../common/programMark";
import { changed, faultsOf, planOf, textOf, warningsOf } from "./sites";

const both = {
    frameworks: { marathon: { roles: ["services"], users: ["root"] } },
    marathon: { members: ["bm[1-2]"] },
    loadBalancer: { hosts: ["bm[1-2]"] },
    discovery: { hosts: ["bm3"] },
};

test("a load balancer follows the site's Marathon with a password that only it can read", () => {
    const { services, secrets } = planOf(changed(both));
    expect(services.loadBalancer.map(({ host }) => host)).toEqual(["bm1", "bm2"]);
    expect(JSON.parse(textOf(services.loadBalancer, "/etc/pulumi-mesos/balance.json"))).toMatchObject({
        marathon: {
            urls: ["https://10.0.0.1:8080", "https://10.0.0.2:8080"],
            user: "marathon",
            passwordFile: "/etc/pulumi-mesos/balance-password",
        },
        balancer: { group: "external", httpPort: 80 },
    });
    const password = services.loadBalancer[0]?.files["/etc/pulumi-mesos/balance-password"];
    expect(password).toMatchObject({ mode: "0600", owner: "haproxy", secrets: ["marathon-http"] });
    expect(secrets.map(({ name }) => name)).toContain("marathon-http");
    expect(JSON.parse(textOf(services.nameServer, "/etc/pulumi-mesos/names.json"))).toMatchObject({
        listen: { address: "10.0.0.3", port: 53 },
        masters: "zk://10.0.0.1:2181,10.0.0.2:2181,10.0.0.3:2181/mesos",
    });
    expect(textOf(services.nameServer, "/etc/systemd/system/pulumi-mesos-names.service")).toContain(
        "CAP_NET_BIND_SERVICE",
    );
});

test("one of several name servers delays its stop, and does not restart for that", () => {
    const path = "/etc/systemd/system/pulumi-mesos-names.service.d/stop.conf";
    const { services } = planOf(changed({ ...both, discovery: { hosts: ["bm[2-3]"] } }));
    expect(textOf(services.nameServer, path)).toMatch(/^ExecStop=.*sleep 6/m);
    expect(services.nameServer[0]?.units["pulumi-mesos-names.service"]?.restartOn).not.toContain(path);
    expect(planOf(changed(both)).services.nameServer[0]?.files[path]).toBeUndefined();
});

test("only a change of its unit restarts HAProxy; all other changes reload it", () => {
    const [first] = planOf(changed(both)).services.loadBalancer;
    expect(first?.units["haproxy.service"]?.restartOn).toEqual(["/etc/systemd/system/haproxy.service"]);
    expect(first?.units["pulumi-mesos-balance.service"]?.restartOn).toContain("/etc/pulumi-mesos/balance.json");
});

test("the password of an existing Marathon is a secret of the stack", () => {
    const existing = { urls: ["http://m:8080"], user: "ops", passwordSecret: "marathon-password" };
    const plan = planOf(changed({ marathon: { existing }, loadBalancer: { hosts: ["bm1"] } }));
    expect(plan.secrets).toContainEqual({ name: "marathon-password", length: 32, given: true });
    expect(textOf(plan.services.loadBalancer, "/etc/pulumi-mesos/balance-password")).toBe(
        "@@secret:marathon-password@@",
    );
});

test("the plan contains a mark in place of a program's text", () => {
    const [first] = planOf(changed(both)).services.loadBalancer;
    if (first === undefined) throw new Error("no load balancer");
    const path = "/usr/local/lib/pulumi-mesos/balance.js";
    expect(first.files[path]?.content).toBe(programMark("bin/host/discovery.js"));
});

describe("with Mesos-DNS", () => {
    const mesosDns = { package: { version: "0.9.3" }, settings: { timeout: 3 } };
    const tree = (more: object = {}) =>
        changed({ ...structuredClone(both), loadBalancer: undefined, "discovery mesosDns": mesosDns, ...more });

    test("its time limit for ZooKeeper can be set, in any letter case", () => {
        const { services } = planOf(tree({ "discovery mesosDns": { settings: { ZkDetectionTimeout: 9 } } }));
        const limits = textOf(services.nameServer, "/etc/mesos-dns/config.json").match(/zkDetectionTimeout": \d+/gi);
        expect(limits).toEqual(['ZkDetectionTimeout": 9']);
    });

    test("names as addresses of its hosts and of the masters get a warning", () => {
        const warned = (more: object) => warningsOf(tree(more)).filter(({ code }) => code === "DNS_NEEDS_ADDRESS");
        expect(warned({ "hosts bm[1-3] address": "bm[1-3].example.org" })).toHaveLength(2);
        expect(warned({ "hosts bm[4-6] address": "bm[4-6].example.org" })).toEqual([]);
    });

    test("its configuration has the masters and a credential, in a file that only it can read", () => {
        const { services, secrets } = planOf(tree());
        const [first] = services.nameServer;
        expect(JSON.parse(textOf(services.nameServer, "/etc/mesos-dns/config.json"))).toEqual({
            IPSources: ["netinfo", "mesos", "host"],
            SOAMname: "ns1.mesos",
            SOARname: "root.ns1.mesos",
            caCertFile: "/etc/mesos-dns/mesos-authorities.pem",
            mesosHTTPSOn: true,
            dnson: true,
            domain: "mesos",
            externalon: false,
            httpon: false,
            listener: "10.0.0.3",
            masters: ["10.0.0.1:5050", "10.0.0.2:5050", "10.0.0.3:5050"],
            mesosAuthentication: "basic",
            mesosCredentials: { principal: "mesos-dns", secret: "@@secret:principal-mesos-dns:json@@" },
            port: 53,
            refreshSeconds: 10,
            timeout: 3,
            ttl: 5,
            zkDetectionTimeout: 0,
            zk: "zk://10.0.0.1:2181,10.0.0.2:2181,10.0.0.3:2181/mesos",
        });
        expect(first?.files["/etc/mesos-dns/config.json"]).toMatchObject({ mode: "0600", owner: "mesos-dns" });
        expect(textOf(services.nameServer, "/etc/systemd/system/mesos-dns.service")).toContain(
            "AmbientCapabilities=CAP_NET_BIND_SERVICE\nNoNewPrivileges=true\nExecStart=/usr/local/lib/pulumi-mesos/mesos-dns-launch /usr/bin/mesos-dns -config=/etc/mesos-dns/config.json\n",
        );
        expect(first?.packages).toEqual([{ name: "mesos-dns", version: "0.9.3" }]);
        expect(first?.service).toMatchObject({ kind: "nameServer", port: 53, domain: "mesos" });
        expect(secrets.map(({ name }) => name)).toContain("principal-mesos-dns");
        expect(first?.files).not.toHaveProperty(["/usr/local/lib/pulumi-mesos/names.js"]);
    });

    test("its principal can only read; without HTTP authentication it has no credential", () => {
        const { members } = planOf(tree()).masters;
        expect(textOf(members, "/etc/mesos/credentials.json")).toContain("@@secret:principal-mesos-dns:json@@");
        const acls = JSON.parse(textOf(members, "/etc/mesos/acls.json")) as Record<string, unknown>;
        const mayDo = Object.keys(acls).filter((name) => JSON.stringify(acls[name]).includes("mesos-dns"));
        expect(mayDo).toEqual(["view_executors", "view_frameworks", "view_roles", "view_tasks"]);
        const open = planOf(tree({ "authentication http": false }));
        expect(textOf(open.services.nameServer, "/etc/mesos-dns/config.json")).not.toContain("mesosCredentials");
        expect(JSON.stringify(open.masters)).not.toContain("principal-mesos-dns");
        expect(JSON.stringify(planOf(changed(structuredClone(both))).masters)).not.toContain("principal-mesos-dns");
    });

    test("it needs no Marathon; its principal and planned settings are reserved", () => {
        expect(faultsOf(tree({ marathon: undefined }))).toEqual([]);
        const settings = { "discovery mesosDns": { settings: { TTL: 1, httpon: true, SOARefresh: 30 } } };
        const named = { "frameworks mesos-dns": { roles: ["services"], users: ["root"] } };
        expect(
            faultsOf(tree({ ...settings, ...named }))
                .map(({ code, path }) => `${code} ${path}`)
                .sort(),
        ).toEqual(["FLAG_OWNED discovery.mesosDns.settings.TTL", "PRINCIPAL_RESERVED frameworks.mesos-dns"]);
    });
});

test.each([
    ["no Marathon", { marathon: undefined }, "MARATHON_MISSING loadBalancer"],
    ["no hosts", { "discovery hosts": [] }, "EMPTY discovery.hosts"],
    ["a host twice", { "loadBalancer hosts": ["bm1", "bm[1-2]"] }, "HOST_REUSED loadBalancer.hosts[1]"],
    ["an unknown host", { "discovery hosts": ["bm9"] }, "HOST_UNKNOWN discovery.hosts[0]"],
    ["a bad range", { "discovery hosts": ["bm[3-1]"] }, "RANGE_SYNTAX discovery.hosts[0]"],
    ["one port for two", { "loadBalancer healthPort": 80 }, "PORT_CLASH loadBalancer.healthPort"],
    ["Marathon's port", { "loadBalancer httpPort": 8080 }, "PORT_CLASH loadBalancer.httpPort"],
    ["no domain", { "discovery domain": "Mesos." }, "FORMAT discovery.domain"],
])("refuses %s", (_what, changes, expected) => {
    const found = faultsOf(changed({ ...structuredClone(both), ...changes })).map(
        ({ code, path }) => `${code} ${path}`,
    );
    expect(found).toContain(expected);
});
