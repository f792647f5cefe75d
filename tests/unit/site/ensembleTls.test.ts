/** `zookeeper.tls`: files on hosts, errors, and the steps of a change. */
import { checkTlsStep, zookeeperLadder } from "../../../site/change/tlsChange";
import { changed, faultsOf, planOf, type Tree } from "./sites";

const tree = (mode: string | undefined, changes: Readonly<Record<string, unknown>> = {}): Tree =>
    changed({ "zookeeper tls": mode !== undefined && { mode }, ...changes });
const member = (site: Tree) => planOf(site).zookeeper.members[0];
const cfg = (site: Tree): string[] =>
    (member(site)?.files["/etc/zookeeper/conf/zoo.cfg"]?.content ?? "")
        .split("\n")
        .filter((line) => /ssl|port[UA]/i.test(line) && !line.startsWith("#"));

test("a member has its own key and certificate in a private file, which it reloads automatically", () => {
    const { files = {}, units = {}, service } = member(tree("required")) ?? {};
    expect(cfg(tree("required"))).toEqual([
        "sslQuorum=true",
        "portUnification=false",
        "sslQuorumReloadCertFiles=true",
        "ssl.quorum.keyStore.location=/etc/zookeeper/tls-server.pem",
        "ssl.quorum.keyStore.type=PEM",
        "ssl.quorum.trustStore.location=/etc/zookeeper/tls-authorities.pem",
        "ssl.quorum.trustStore.type=PEM",
        "ssl.quorum.clientAuth=need",
        "ssl.quorum.hostnameVerification=true",
        "ssl.quorum.protocol=TLS",
        "ssl.quorum.enabledProtocols=TLSv1.3,TLSv1.2",
        "ssl.quorum.ciphersuites=TLS_AES_256_GCM_SHA384,TLS_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
    ]);
    expect(files["/etc/zookeeper/tls-server.pem"]).toEqual({
        content: "@@secret:key-zookeeper-bm1@@@@value:certificate-zookeeper-bm1@@",
        mode: "0600",
        owner: "zookeeper",
        group: "zookeeper",
        secrets: ["key-zookeeper-bm1"],
        values: ["certificate-zookeeper-bm1"],
    });
    expect(files["/etc/zookeeper/tls-authorities.pem"]).toMatchObject({
        content: "@@value:authorities@@",
        mode: "0644",
    });
    const restartOn = units["zookeeper.service"]?.restartOn ?? [];
    expect(restartOn).toContain("/etc/zookeeper/conf/zoo.cfg");
    expect(restartOn.filter((path) => path.includes("tls-"))).toEqual([]);
    expect(service).toMatchObject({ tlsMode: "required" });
});

test.each([
    ["accepted", "sslQuorum=false", "portUnification=true"],
    ["offered", "sslQuorum=true", "portUnification=true"],
    ["required", "sslQuorum=true", "portUnification=false"],
])("%s", (mode, ...lines) => {
    expect(cfg(tree(mode)).slice(0, 2)).toEqual(lines);
});

test("with `tls: false`, there are no TLS settings and no certificates", () => {
    const plain = tree(undefined, { "masters tls": false });
    expect(cfg(plain)).toEqual([]);
    expect(Object.keys(member(plain)?.files ?? {}).filter((path) => path.includes("tls-"))).toEqual([]);
    expect(member(plain)?.service).toMatchObject({ tlsMode: undefined });
    expect(planOf(plain).certificates).toBeUndefined();
});

test("each member, old or new, has a certificate with its address, in addition to those for other services", () => {
    const site = tree("offered", {
        "zookeeper members": { bm1: 1, bm2: 2, bm3: 3, bm4: 4, bm5: 5 },
        "masters tls": { mode: "offered" },
    });
    const servers = planOf(site).certificates?.servers ?? [];
    const own = servers.filter(({ name }) => name.startsWith("zookeeper-"));
    expect(own.map(({ name }) => name)).toEqual([1, 2, 3, 4, 5].map((number) => `zookeeper-bm${number}`));
    expect(own[4]).toEqual({ name: "zookeeper-bm5", names: ["10.0.0.5", "bm5"], days: 3650 });
    expect(servers.length).toBeGreaterThan(own.length);
});

test("adds the jar that TLS needs to the default class path, but not to others", () => {
    const exec = (site: Tree): string | undefined =>
        / -cp (\S+)/.exec(member(site)?.files["/etc/systemd/system/zookeeper.service"]?.content ?? "")?.[1];
    const plain = exec(tree(undefined)) ?? "";
    expect(exec(tree("accepted"))).toBe(`${plain}:/usr/share/java/netty-codec.jar`);
    const own = { "zookeeper packages": ["zookeeper-ours"], "zookeeper classPath": "/opt/zookeeper/lib/*" };
    expect(exec(tree("accepted", own))).toBe("/etc/zookeeper/conf:/opt/zookeeper/lib/*");
});

test("a single member has a certificate too, for when another one joins", () => {
    const single = tree("required", { "zookeeper members": { bm1: 1 } });
    expect(cfg(single)).toEqual([]);
    expect(member(single)?.files).toHaveProperty(["/etc/zookeeper/tls-server.pem"]);
});

test.each<[string, Readonly<Record<string, unknown>>, string[]]>([
    [
        "an ensemble of others",
        { "zookeeper members": undefined, "zookeeper existing": { servers: ["zk1:2181"] } },
        ["TLS_WHICH zookeeper.tls"],
    ],
    ["a version that knows no TLS", { "zookeeper version": "3.4.13-6" }, ["TLS_VERSION zookeeper.version"]],
    ["a mode that there is not", { "zookeeper tls": { mode: "on" } }, ["NOT_ALLOWED zookeeper.tls.mode"]],
    ["Debian's version", { "zookeeper version": "3.8.0-11+deb12u2" }, []],
])("%s", (_what, changes, expected) => {
    const faults = faultsOf(tree("required", changes));
    expect(faults.map(({ code, path }) => `${code} ${path}`)).toEqual(expected);
});

const modes = [undefined, "accepted", "offered", "required"] as const;
test.each(modes.flatMap((from, at) => modes.map((to, after) => [from, to, Math.abs(at - after) < 2] as const)))(
    "%s → %s is one step or less: %s",
    (from, to, isStep) => {
        expect(checkTlsStep(zookeeperLadder, from, to)).toHaveLength(isStep ? 0 : 1);
    },
);

test("refuses to skip steps, and lists them", () => {
    expect(checkTlsStep(zookeeperLadder, undefined, "required")).toEqual([
        {
            code: "TLS_STEP",
            path: "zookeeper.tls.mode",
            message: "cannot change from none to required at once: during the change, some servers would refuse others",
            value: '"required"',
            allowed: "none or accepted",
            fix: "one `pulumi-mesos up` for each step: accepted, then offered, then required",
        },
    ]);
    expect(checkTlsStep(zookeeperLadder, "required", undefined)[0]).toMatchObject({
        path: "zookeeper.tls",
        fix: "one `pulumi-mesos up` for each step: offered, then accepted, then none",
    });
});
