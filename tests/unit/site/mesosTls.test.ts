/** `masters.tls`: files on hosts, errors, and the steps of a change. */
import { checkSecretsTogether } from "../../../site/change/secretChange";
import { checkTlsStep, mesosLadder } from "../../../site/change/tlsChange";
import { withAuthorities } from "../../../site/plan/certificates";
import { changed, faultsOf, planOf, type Tree } from "./sites";

const tree = (mode: string, changes: Readonly<Record<string, unknown>> = {}): Tree =>
    changed({ "masters tls": { mode }, ...changes });
const linesOf = (text = ""): string[] => text.split("\n").filter((line) => /SSL|EXECUTOR|SOCKET/.test(line));

test("masters and agents verify each other's addresses, and each host has its own key", () => {
    const plan = planOf(tree("required"));
    const [master] = plan.masters.members;
    const { files = {}, units = {}, service } = master ?? {};
    expect(service).toMatchObject({ tlsMode: "required" });
    expect(linesOf(files["/etc/mesos/master.env"]?.content)).toEqual([
        "LIBPROCESS_SSL_CA_FILE=/etc/mesos/master-tls-authorities.pem",
        "LIBPROCESS_SSL_CERT_FILE=/etc/mesos/master-tls-certificate.pem",
        "LIBPROCESS_SSL_CIPHERS=ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-RSA-AES128-GCM-SHA256:ECDHE-RSA-AES256-GCM-SHA384",
        "LIBPROCESS_SSL_ENABLED=true",
        "LIBPROCESS_SSL_ENABLE_TLS_V1_0=false",
        "LIBPROCESS_SSL_ENABLE_TLS_V1_1=false",
        "LIBPROCESS_SSL_ENABLE_TLS_V1_2=true",
        "LIBPROCESS_SSL_HOSTNAME_VALIDATION_SCHEME=openssl",
        "LIBPROCESS_SSL_KEY_FILE=/etc/mesos/master-tls-key.pem",
        "LIBPROCESS_SSL_SUPPORT_DOWNGRADE=false",
        "LIBPROCESS_SSL_VERIFY_IPADD=true",
        "LIBPROCESS_SSL_VERIFY_SERVER_CERT=true",
    ]);
    expect(files["/etc/mesos/master-tls-key.pem"]).toMatchObject({
        content: "@@secret:key-mesos-bm1@@",
        mode: "0600",
        owner: "root",
    });
    expect(units["mesos-master.service"]?.restartOn).toEqual(
        expect.arrayContaining(["/etc/mesos/master-tls-certificate.pem", "/etc/mesos/master-tls-authorities.pem"]),
    );
    const agent = plan.pools[0]?.agents[0];
    expect(linesOf(agent?.files["/etc/mesos/agent.env"]?.content)).toEqual(
        expect.arrayContaining([
            "LIBPROCESS_SSL_KEY_FILE=/etc/mesos/agent-tls-key.pem",
            "MESOS_DOMAIN_SOCKET_LOCATION=systemd:mesos-agent.socket",
            "MESOS_EXECUTOR_REREGISTRATION_TIMEOUT=10secs",
            "MESOS_HTTP_COMMAND_EXECUTOR=true",
            "MESOS_HTTP_EXECUTOR_DOMAIN_SOCKETS=true",
        ]),
    );
    expect(agent?.files["/etc/mesos/agent-tls-key.pem"]?.content).toBe("@@secret:key-mesos-bm4@@");
});

test("every host that runs Mesos has one certificate with its address; only the masters' have the additional names", () => {
    const plan = planOf(
        changed({
            "masters tls": { mode: "offered", names: ["mesos.example.org"] },
            "frameworks marathon": { roles: ["services"], users: ["www"] },
            marathon: { members: ["bm3", "bm4"] },
        }),
    );
    const servers = plan.certificates?.servers.filter(({ name }) => name.startsWith("mesos-")) ?? [];
    expect(servers.map(({ name }) => name)).toEqual([1, 2, 3, 4, 5, 6].map((number) => `mesos-bm${number}`));
    expect(servers[0]?.names).toEqual(["10.0.0.1", "bm1", "mesos.example.org"]);
    expect(servers[3]?.names).toEqual(["10.0.0.4", "bm4"]);
    const files = plan.schedulers[0]?.members[1]?.files ?? {};
    expect(files["/etc/marathon/mesos-tls-key.pem"]).toMatchObject({
        content: "@@secret:key-mesos-bm4@@",
        owner: "marathon",
        mode: "0600",
    });
    expect(linesOf(files["/etc/marathon/marathon.env"]?.content)).toContain(
        "LIBPROCESS_SSL_CERT_FILE=/etc/marathon/mesos-tls-certificate.pem",
    );
});

test("all clients of the masters get the authorities' certificates: frameworks, exporter, backups, Mesos-DNS", () => {
    const plan = planOf(
        changed({
            "masters tls": { mode: "required" },
            "frameworks workqueue": { roles: ["work"], users: ["www"] },
            "pools work users": [{ name: "www" }],
            monitoring: { hosts: ["bm6"] },
            backup: { recipients: [`age1${"q".repeat(58)}`], timer: { to: "/srv/backups" } },
            discovery: { hosts: ["bm5"], mesosDns: { package: { version: "0.9.3" } } },
            workloads: {
                workQueue: {
                    catalog: { hosts: ["bm3"] },
                    members: ["bm2"],
                    principal: "workqueue",
                    sizes: [{ name: "s", memMiB: 100, diskMiB: 100 }],
                },
            },
        }),
    );
    const authorities = (file: string) => ({ content: "@@value:authorities@@", mode: "0644", path: file });
    const find = (files: Readonly<Record<string, { content: string; mode: string }>> = {}, path = "") => ({
        content: files[path]?.content,
        mode: files[path]?.mode,
        path,
    });
    const json = (files: Readonly<Record<string, { content: string }>> = {}, path = ""): unknown =>
        JSON.parse(files[path]?.content ?? "{}");
    const workQueue = plan.workloads.workQueue?.members[0]?.files;
    const file = "/etc/mesos-workqueue/mesos-authorities.pem";
    expect(find(workQueue, file)).toEqual(authorities(file));
    expect(json(workQueue, "/etc/mesos-workqueue/config.json")).toMatchObject({
        tls: { mode: "required", authoritiesFile: file },
    });
    const exporter = plan.services.monitoring[0]?.files;
    const caFile = "/etc/pulumi-mesos/exporter-authorities-mesos.pem";
    expect(find(exporter, caFile)).toEqual(authorities(caFile));
    expect(json(exporter, "/etc/pulumi-mesos/exporter.json")).toMatchObject({
        jobs: {
            "mesos-master": [1, 2, 3].map(() => ({ tls: { mode: "required", caFile } })),
            "mesos-agent": [4, 5, 6].map(() => ({ tls: { mode: "required", caFile } })),
        },
    });
    const names = plan.services.nameServer[0]?.files;
    expect(json(names, "/etc/mesos-dns/config.json")).toMatchObject({
        mesosHTTPSOn: true,
        caCertFile: "/etc/mesos-dns/mesos-authorities.pem",
    });
    expect(names?.["/etc/mesos-dns/mesos-authorities.pem"]?.content).toBe("@@value:authorities@@");
    expect(json(plan.services.backup[0]?.files, "/etc/pulumi-mesos/backup/settings.json")).toMatchObject({
        parts: expect.arrayContaining([
            expect.objectContaining({
                part: "registry",
                tls: { mode: "required", authorities: "/etc/mesos/master-tls-authorities.pem" },
            }),
        ]) as unknown,
    });
});

test("with `tls: false`, there are no TLS settings; clients outside the engine trust the stack's authorities", () => {
    const plain = planOf(changed({ "masters tls": false, "zookeeper tls": false }));
    expect(plain.masters.tls).toBeUndefined();
    expect(plain.certificates).toBeUndefined();
    expect(JSON.stringify(plain)).not.toMatch(/SSL_|agent\.sock|tls-key/);
    expect(withAuthorities(planOf(tree("offered")), "PEM").masters.tls).toEqual({ mode: "offered", ca: "PEM" });
});

test.each<[string, Tree, string, string]>([
    [
        "masters of others",
        changed({
            "masters members": undefined,
            "masters existing": { addresses: { m1: "10.1.0.1" } },
            "masters tls": { mode: "offered" },
        }),
        "TLS_WHICH",
        "masters.tls",
    ],
    ["an old Mesos", tree("offered", { "distribution version": "1.9.0-2.0.1" }), "TLS_VERSION", "distribution.version"],
    [
        "a socket's path that is too long",
        tree("offered", { "pools work runtimeDir": `/${"x".repeat(100)}` }),
        "TLS_SOCKET",
        "pools.work.runtimeDir",
    ],
    [
        "the Docker containerizer where plain text is refused",
        tree("required", { "pools work containerizers": ["docker", "mesos"] }),
        "TLS_DOCKER",
        "pools.work.containerizers",
    ],
    [
        "a flag that belongs to it",
        tree("offered", { "pools work flags": { http_executor_domain_sockets: false } }),
        "FLAG_OWNED",
        "pools.work.flags.http_executor_domain_sockets",
    ],
])("refuses %s", (_what, site, code, path) => {
    expect(faultsOf(site)).toEqual(expect.arrayContaining([expect.objectContaining({ code, path })]));
});

test.each<[string, Tree]>([
    ["Mesos 1.10", tree("required", { "distribution version": "1.10.0" })],
    ["a version without numbers", tree("required", { "distribution version": "site-7" })],
    ["Docker while it is offered", tree("offered", { "pools work containerizers": ["docker", "mesos"] })],
    [
        "Docker whose executors are told",
        tree("required", {
            "pools work containerizers": ["docker", "mesos"],
            "pools work flags": { executor_environment_variables: "{}" },
        }),
    ],
    [
        "what is said to do in Docker's place",
        tree("required", { "pools work containerizers": ["mesos"], "pools work imageProviders": ["docker"] }),
    ],
    [
        "the flag where there is no TLS",
        changed({ "masters tls": false, "pools work flags": { http_executor_domain_sockets: false } }),
    ],
])("accepts %s", (_what, site) => {
    expect(faultsOf(site)).toEqual([]);
});

test("a running site changes one step at a time, and the error lists the steps", () => {
    const step = (before?: string, after?: string) => checkTlsStep(mesosLadder, before, after);
    const single = [[], ["offered"], ["required"]].map(([mode]) => mode);
    for (const [at, mode] of single.entries())
        for (const [to, other] of single.entries())
            expect(step(mode, other)).toHaveLength(Math.abs(at - to) > 1 ? 1 : 0);
    expect(step(undefined, "required")).toMatchObject([
        {
            code: "TLS_STEP",
            path: "masters.tls.mode",
            allowed: "none or offered",
            fix: "one `pulumi-mesos up` for each step: offered, then required",
        },
    ]);
    expect(step("required")).toMatchObject([
        { path: "masters.tls", fix: "one `pulumi-mesos up` for each step: offered, then none" },
    ]);
});

test("agents that are drained for TLS cannot get a new credential in the same run", () => {
    const files = (content: string) => ({ "/etc/mesos/agent-credential.json": { content } });
    expect(checkSecretsTogether(files("a"), files("b"), true)).toMatchObject([
        { code: "SECRETS_TOGETHER", path: "secrets.generations.principal-agent" },
    ]);
    expect(checkSecretsTogether(files("a"), files("a"), true)).toEqual([]);
});

test("a pool may choose how long its agents wait for their executors", () => {
    const plan = planOf(tree("required", { "pools work flags": { executor_reregistration_timeout: "15secs" } }));
    expect(linesOf(plan.pools[0]?.agents[0]?.files["/etc/mesos/agent.env"]?.content)).toContain(
        "MESOS_EXECUTOR_REREGISTRATION_TIMEOUT=15secs",
    );
});
