/** What `check` says about the labels of apps and about `loadBalancer.tls`, and the files that hosts get for it. */
import { SUPPORTED_LABELS } from "../../../definitions/balancer/labels";
import { UNSUPPORTED_LABELS } from "../../../definitions/balancer/unsupported";
import { type KeyPair, makeAuthority, makeCertificate } from "../../../clients/x509/issue";
import { extractSecrets } from "../../../operations/rescue/hostSecrets";
import { renderHaproxy } from "../../../programs/discovery/haproxy";
import { parseServices } from "../../../programs/discovery/services";
import type { LoadBalancerFile } from "../../../programs/discovery/settings";
import { fillSecrets, type Issue, planSite, type SitePlan } from "../../../site";
import { planWork } from "../../../site/plan/work";
import { changed, faultsOf, planOf, textOf, type Tree } from "./sites";

const HASH = `$6$salt$${"a".repeat(86)}`;
const withTls = { tls: { names: ["*.example.org"] } };

const siteWith = (loadBalancer: object): Tree =>
    changed({
        frameworks: { marathon: { roles: ["services"] } },
        marathon: { members: ["bm2"] },
        loadBalancer: { hosts: ["bm1"], ...loadBalancer },
    });

const appWith = (labels: object) => ({
    id: "/web",
    cmd: "serve",
    portDefinitions: [{ port: 10000 }],
    labels: { HAPROXY_GROUP: "external", ...labels },
});

function judgeApp(app: object, loadBalancer: object = {}): Record<"errors" | "warnings", readonly Issue[]> {
    const planned = planSite(siteWith(loadBalancer));
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    const apps = [{ path: "apps/web.json", text: JSON.stringify(app, undefined, 1) }];
    const sources = { apps, jobs: [], config: () => undefined, hasSecret: () => true };
    const result = planWork(planned.site, planned.plan, sources, (names) => names);
    if ("issues" in result) return { errors: result.issues, warnings: [] };
    return { errors: [], warnings: result.work.warnings.filter(({ path }) => path.includes("/labels/")) };
}

/** @returns the warnings about an app that is accepted */
function checkApp(app: object, loadBalancer?: object): readonly Issue[] {
    const { errors, warnings } = judgeApp(app, loadBalancer);
    expect(errors).toEqual([]);
    return warnings;
}

function render(app: object, loadBalancer: object = {}, takenPorts: number[] = []) {
    const text = textOf(planOf(siteWith(loadBalancer)).services.loadBalancer, "/etc/pulumi-mesos/balance.json");
    const { balancer } = JSON.parse(text) as LoadBalancerFile;
    return renderHaproxy(parseServices({ apps: [app] }), balancer, new Set(takenPorts));
}

const named = { HAPROXY_0_VHOST: "web.example.org" };
const codesOf = (issues: readonly Issue[]) => issues.map(({ code, path }) => [code, path.split("/").at(-1)]);

describe("check and the load balancer agree", () => {
    test.each<[string, string, object?]>([
        ["AUTH", "staff:ops:HASH", named],
        ["AUTH", `staff:ops:$apr1$${"a".repeat(30)}`, named],
        ["AUTH", `a'\nbackend x:ops:${HASH}`, named],
        ["AUTH", `staff:ops:$2a$99$${"a".repeat(53)}`, named],
        ["AUTH", `staff:ops:$y$${"a".repeat(60)}`, named],
        ["AUTH", "", named],
        ["AUTH", `staff:ops:${HASH}`],
        ["BACKEND_NETWORK_ALLOWED_ACL", "10.0.0.0/8,10.1.0.0/16"],
        ["BACKEND_NETWORK_ALLOWED_ACL", "10.0.0.0/33"],
        ["BACKEND_NETWORK_ALLOWED_ACL", " "],
        ["SSL_CERT", "/etc/ssl/cert.pem"],
        ["REDIRECT_TO_HTTPS", "true", named],
        ["REDIRECT_TO_HTTPS", "true"],
        ["BIND_ADDR", "10.0.0.1"],
        ["BIND_OPTIONS", "verify required"],
        ["BACKEND_HEAD", "backend {backend}\n  acl inside src 10.0.0.0/8\n  http-request deny unless inside\n"],
        ["FRONTEND_HEAD", "frontend {backend}\n  bind 127.0.0.1:{servicePort}\n"],
        ["FRONTEND_BACKEND_GLUE", "  use_backend {backend} if { src 10.0.0.1 }"],
        ["HTTP_FRONTEND_ACL", "", named],
        ["ENABLED", "1"],
        ["PORT", "none"],
        ["PATH", "-m reg ^/a", named],
        ["BALANCE", "uri"],
    ])("%s = %j: the port is not served", (...[name, value, more]) => {
        const app = appWith({ ...more, [`HAPROXY_0_${name}`]: value });
        const { errors } = judgeApp(app, { tls: false });
        expect(codesOf(errors)).toEqual([["PORT_NOT_SERVED", `HAPROXY_0_${name}`]]);
        expect(errors[0]).toMatchObject({ file: "apps/web.json", line: expect.any(Number) as number });
        expect(errors[0]?.fix ?? errors[0]?.allowed).toBeDefined();
        const { text, faults } = render(app, { tls: false });
        expect(text).not.toContain("web_0");
        expect(faults).toEqual([expect.stringContaining(errors[0]?.message ?? "")]);
    });

    test.each<[string, string, string]>([
        ["HAPROXY_0_BACKEND_WEIGHT", "2", "longest matching path"],
        ["HAPROXY_0_HTTP_BACKEND_PROXYPASS_PATH", "", "it is empty"],
        ["HAPROXY_0_BACKEND_HEAD", "backend {backend}\r\n  mode {mode}\r\n  timeout  server 5m\r\n", "templates"],
        ["HAPROXY_DEPLOYMENT_GROUP", "web", "blue-green"],
        ["HAPROXY_0_STICKY", "true", "needs HTTP"],
        ["HAPROXY_0_STICKY", "on", "as false"],
        ["HAPROXY_0_PATH", "/a", "host names only"],
        ["HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL", "", "empty"],
        ["HAPROXY_1_VHOST", "a.org", "no port with the index 1"],
        ["HAPROXY_0_VHOSTS", "a.org", 'did you mean "HAPROXY_0_VHOST"'],
        ["HAPROXY_VHOST", "a.org", 'did you mean "HAPROXY_0_VHOST"'],
        ["haproxy_0_vhost", "a.org", 'did you mean "HAPROXY_0_VHOST"'],
        ["HAPROXY_GROUPS", "a", 'did you mean "HAPROXY_GROUP"'],
    ])("%s = %j has no effect", (label, value, reason) => {
        const app = appWith({ [label]: value });
        const warnings = checkApp(app);
        expect(codesOf(warnings)).toEqual([["LABEL_IGNORED", label]]);
        expect(`${warnings[0]?.message} ${warnings[0]?.fix}`).toContain(reason);
        expect(render(app).text).toBe(render(appWith({})).text);
    });

    test.each(["false", "False", "no", "0"])("ENABLED = %s closes the port, as in marathon-lb", (value) => {
        const app = appWith({ HAPROXY_0_ENABLED: value });
        expect([checkApp(app), render(app).text.includes("web_0")]).toEqual([[], false]);
    });
});

test("every label that is not implemented is named", () => {
    const labels = UNSUPPORTED_LABELS.map((name) => `HAPROXY_0_${name}`);
    const issues = labels.flatMap((label) => Object.values(judgeApp(appWith({ [label]: "x" }))).flat());
    expect(issues.map(({ path }) => path.split("/").at(-1))).toEqual(labels);
    // marathon-lb has 59 labels for a port, and two more templates that its manual lists as labels.
    expect(new Set([...SUPPORTED_LABELS, ...UNSUPPORTED_LABELS]).size).toBe(61);
});

test("labels without a group are named; those for other load balancers are not judged", () => {
    expect(checkApp({ ...appWith({}), labels: named })[0]?.fix).toBe("set HAPROXY_GROUP");
    expect(checkApp(appWith({ HAPROXY_GROUP: "internal", HAPROXY_0_BIND_ADDR: "10.0.0.1" }))).toEqual([]);
});

test("no message shows a password, and a secret may stand for the hash", () => {
    const app = appWith({ ...named, HAPROXY_0_AUTH: "staff:ops:hunter2", HAPROXY_AUTH: "staff:ops:hunter2" });
    expect(JSON.stringify([judgeApp(app), render(app)])).not.toContain("hunter2");
    const HAPROXY_0_AUTH = "staff:ops:${secret:web-hash}";
    expect(checkApp(appWith({ ...named, HAPROXY_0_AUTH, HAPROXY_0_REDIRECT_TO_HTTPS: "true" }), withTls)).toEqual([]);
    expect(judgeApp(appWith({ HAPROXY_0_AUTH })).errors[0]?.message).toContain("passwords need HTTP");
});

test.each<[object, string | undefined]>([
    [named, 'add HAPROXY_0_REDIRECT_TO_HTTPS: "true"'],
    [{ ...named, HAPROXY_0_SSL_CERT: "site" }, 'add HAPROXY_0_REDIRECT_TO_HTTPS: "true"'],
    [{ HAPROXY_0_MODE: "http" }, "add HAPROXY_0_SSL_CERT: /etc/ssl/cert.pem"],
    [{ HAPROXY_0_MODE: "http", HAPROXY_0_SSL_CERT: "/etc/ssl/cert.pem" }, undefined],
    [{ ...named, HAPROXY_0_REDIRECT_TO_HTTPS: "false" }, undefined],
])("a password by HTTP has to be written out: %j", (labels, fix) => {
    const warnings = checkApp(appWith({ ...labels, HAPROXY_0_AUTH: `staff:ops:${HASH}` }), withTls);
    expect(warnings.map((one) => `${one.code} ${one.fix?.split(",")[0]}`)).toEqual(
        fix ? [`LOGIN_PLAIN_TEXT ${fix}`] : [],
    );
});

test("with TLS, a host name needs a certificate, and a file of the host is not read", () => {
    const secure = { ...named, HAPROXY_0_REDIRECT_TO_HTTPS: "true", HAPROXY_0_SSL_CERT: "/etc/ssl/cert.pem" };
    expect(checkApp(appWith(secure), withTls)).toEqual([]);
    const other = appWith({ ...secure, HAPROXY_0_VHOST: "a.b.example.org", HAPROXY_0_SSL_CERT: "/etc/ssl/web.pem" });
    expect(codesOf(checkApp(other, withTls))).toEqual([
        ["LABEL_IGNORED", "HAPROXY_0_SSL_CERT"],
        ["TLS_NAMES", "HAPROXY_0_VHOST"],
    ]);
    expect(render(other, withTls).text).not.toContain("web.pem");
});

test("another program on the port of HTTPS does not stop the load balancer", () => {
    const { text, faults } = render(appWith(named), withTls, [443]);
    expect(faults).toEqual([expect.stringContaining("port 443 is already used by another program")]);
    expect([text.includes(":443"), text.includes("use_backend web_0")]).toEqual([false, true]);
});

describe("loadBalancer.tls", () => {
    const listSigned = ({ certificates }: SitePlan) =>
        certificates?.servers.filter(({ name }) => name.startsWith("balancer-"));
    let shop: KeyPair;
    let authority: KeyPair;
    const given = (certificate: string, name = "shop"): Tree =>
        siteWith({ tls: { certificates: { [name]: { certificate, keySecret: "shop-key" } } } });

    beforeAll(async () => {
        authority = await makeAuthority({ organisation: "test", name: "authority", days: 365 }, Date.now());
        const request = { organisation: "test", name: "shop", names: ["shop.test"], days: 90 };
        shop = await makeCertificate(request, authority, Date.now());
    });

    test("the site's authority signs a certificate for each load balancer", () => {
        expect(listSigned(planOf(siteWith(withTls)))).toEqual([
            { name: "balancer-bm1", names: ["10.0.0.1", "bm1", "*.example.org"], days: 825 },
        ]);
    });

    test("a given certificate needs no authority; its key is private, and adopt can read it back", () => {
        const plan = planOf(given(shop.certificate));
        expect(listSigned(plan)).toEqual([]);
        expect(plan.secrets).toContainEqual({ name: "shop-key", length: 0, given: true });
        const file = plan.services.loadBalancer[0]?.files["/etc/pulumi-mesos/balance-certificate-shop.pem"];
        expect(file).toMatchObject({ mode: "0600", owner: "haproxy" });
        const planned = file?.content ?? "";
        const found = extractSecrets(planned, fillSecrets(planned, { "shop-key": shop.key }));
        expect([...found]).toEqual([["shop-key", shop.key.trim()]]);
    });

    test("what HAProxy or clients would refuse is an error", () => {
        const at = "loadBalancer.tls.certificates";
        const faults = [
            given("text"),
            given(shop.key + shop.certificate),
            given(authority.certificate + shop.certificate),
            given(shop.certificate, "site"),
            siteWith({ tls: { port: 80 } }),
        ].map((site) => faultsOf(site).map(({ code, path }) => `${code} ${path}`));
        expect(faults).toEqual([
            [`TLS_CERTIFICATE ${at}.shop.certificate`],
            [`TLS_CERTIFICATE ${at}.shop.certificate`],
            [`TLS_NAMES ${at}.shop.certificate`],
            [`TLS_CERTIFICATE ${at}.site`],
            ["PORT_CLASH loadBalancer.tls.port"],
        ]);
    });

    test("Prometheus alerts before the certificate expires", () => {
        const rulesOf = (site: Tree): string =>
            textOf(
                planOf(changed({ monitoring: { hosts: ["bm3"] } }, site)).services.monitoring,
                "/etc/prometheus/pulumi-mesos.rules.yml",
            );
        const plain = { "zookeeper tls": false, "masters tls": false, "marathon tls": false };
        expect(rulesOf(changed(plain, given(shop.certificate)))).toContain("CertificateExpiring");
        expect(rulesOf(changed(plain, siteWith({ tls: false })))).not.toContain("CertificateExpiring");
    });
});
