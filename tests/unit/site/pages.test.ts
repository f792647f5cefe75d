/** `pages` in the plan, and the list of secrets in plain text. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readBalancerLabels } from "../../../definitions/balancer/labels";
import { readLabelledApp } from "../../../definitions/balancer/ports";
import { listPages } from "../../../operations/observe/status/pages";
import { planSite } from "../../../site";
import { loadStack } from "../../../site/load";
import { describePlainSecret, listPlainSecrets } from "../../../site/plainText";
import { listServices } from "../../../site/plan/services";
import { buildDefinitions } from "../../../workloads/builds/plan/definitions";
import { releaseSite } from "../../support/releaseSite";
import { changed, faultsOf, planOf, type Tree, warningsOf } from "./sites";

const { config } = loadStack(join(__dirname, "../../../Pulumi.prod.yaml"));
const model = (changes: Tree = {}): Tree => changed(changes, structuredClone(config) as Tree);
const DOMAIN = "mesos.alice.example.org";
const login = { issuer: "https://sso.test", clientId: "site", readers: ["all"], program: "/usr/bin/oauth2-proxy" };

function planModel(changes: Tree = {}) {
    const result = planSite(model(changes));
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    return result;
}

test("each page's key belongs to the user of its service, and to no other service", () => {
    const keys = listServices(planModel().plan).flatMap(({ service, files }) =>
        Object.entries(files)
            .filter(([path]) => /\/page-\d+\.pem$/.test(path))
            .map(([, { owner, mode, secrets }]) => {
                const unit = Object.entries(files).find(([path]) => path.endsWith(".service"))?.[1].content ?? "";
                const user = service.kind === "mesosAgent" ? "mesos-store" : /^User=(.*)/m.exec(unit)?.[1];
                expect([owner, mode]).toEqual([user, "0600"]);
                return secrets.join();
            }),
    );
    expect([keys.length, new Set(keys).size]).toEqual([12, 12]);
});

test("neither TLS nor other groups restart a page's service", () => {
    const listRestarts = (changes: Tree): unknown[] =>
        listServices(planOf(releaseSite(changes)))
            .filter(({ service }) => service.kind !== "monitoring")
            .map(({ units, files }) =>
                Object.values(units).flatMap(({ restartOn }) => restartOn.map((path) => files[path]?.content)),
            );
    expect(listRestarts({ pages: { tls: { mode: "required" } } })).toEqual(listRestarts({}));
    const withLogins = { loadBalancer: { hosts: ["bm1"] }, pages: { domain: "site.test", login } };
    const withOwners = { ...withLogins, "workloads validations physics owners": ["a"], "pages login readers": ["b"] };
    expect(listRestarts(withOwners)).toEqual(listRestarts(withLogins));
});

test("no link for people names a host", () => {
    const { plan, site } = planModel();
    const own = listPages(plan, site).filter(
        ({ title }) => !/^(master|Marathon|Metronome|Prometheus|JupyterLab) /.test(title),
    );
    expect(own.filter(({ url }) => !url.endsWith(`${DOMAIN}/`))).toEqual([]);
    const texts = listServices(plan).flatMap(({ files }) => Object.entries(files));
    const rules = texts.find(([path]) => path.endsWith(".rules.yml"))?.[1].content;
    expect(rules?.match(/page: .*/g)?.filter((line) => !line.includes(DOMAIN))).toEqual([]);
});

test("no definition has the mark of a certificate, which is filled in only in the files of hosts", () => {
    const { site, plan } = planModel();
    expect(JSON.stringify(buildDefinitions(site, plan))).not.toContain("@@value");
});

test("no app gets a name in the domain", () => {
    const isServed = (host: string): boolean => {
        const labels = { HAPROXY_GROUP: "a", HAPROXY_0_VHOST: `www.test,${host}` };
        const app = readLabelledApp({ id: "/web", labels, portDefinitions: [{ port: 10_000 }] });
        return readBalancerLabels(app, { group: "a", certificates: [], pagesDomain: "site.test" }).ports.length > 0;
    };
    expect(["site.test", "a.b.site.test", "mysite.test"].map(isServed)).toEqual([false, false, true]);
});

test.each<[Tree, string]>([
    [{ "pages domain": "alice.example.org" }, "PAGES_DOMAIN workloads.analysis.domain"],
    [{ "pages domain": undefined }, "PAGES_LOGIN pages.login"],
    [{ "pages login tarball": undefined }, "PAGES_LOGIN pages.login"],
    [
        { "pages login tarball source": "https://downloads.test/oauth2-proxy-v7.15.4.linux-amd64.tar.gz" },
        "PAGES_LOGIN pages.login.tarball.source",
    ],
    [{ "pages login port": 4051 }, "PORT_CLASH pages.login.port"],
    [{ "loadBalancer hosts": ["nowhere"] }, "HOST_UNKNOWN loadBalancer.hosts[0]"],
])("%j is one error", (changes, expected) => {
    expect(faultsOf(model(changes)).map(({ code, path }) => `${code} ${path}`)).toEqual([expected]);
});

test("groups without logins are not ignored silently", () => {
    const warnings = warningsOf(model({ "pages login": undefined })).filter(({ code }) => code === "PAGES_LOGIN");
    expect(warnings).toHaveLength(3);
});

test("a domain without any page is not ignored silently", () => {
    const balanced = { marathon: { existing: { urls: ["http://10.0.0.9:8080"] } }, loadBalancer: { hosts: ["bm1"] } };
    const listWarnings = (changes: Tree): string[] =>
        warningsOf(changed({ ...balanced, pages: { domain: "site.test" }, ...changes }))
            .filter(({ code }) => code === "PAGES_DOMAIN")
            .map(({ message }) => message);
    expect(listWarnings({})).toEqual(["the site has no page to serve there"]);
    expect(listWarnings({ frontPage: { hosts: ["bm2"], from: ["10.0.0.0/8"] } })).toEqual([]);
});

describe("secrets in plain text", () => {
    const readPage = (path: string): string => readFileSync(join(__dirname, "../../..", path), "utf8");

    test("the model has only those that no setting protects, and the README and the manual repeat them", () => {
        const secrets = listPlainSecrets(planModel().site);
        expect(secrets.filter(({ setting }) => setting !== undefined)).toEqual([]);
        expect(readPage("README.md").replace(/\s+/g, " ")).toContain(secrets.map(({ what }) => what).join("; "));
        expect(readPage("docs/security.md")).toContain(secrets.map(describePlainSecret).join("\n  "));
    });

    test.each(["masters", "marathon", "metronome", "zookeeper", "pages"])("`tls: false` of %s is named", (section) => {
        const changes = section === "pages" ? { pages: { tls: false } } : { [`${section} tls`]: false };
        expect(listPlainSecrets(planModel(changes).site)[0]?.setting).toBe(`${section}.tls`);
    });
});
