import { listBoundPorts, renderHaproxy } from "../../../../programs/discovery/haproxy";
import { adaptToVersion } from "../../../../programs/discovery/balancer";
import { parseServices, type Service } from "../../../../programs/discovery/services";
import type { BalancerSettings } from "../../../../programs/discovery/settings";

const settings: BalancerSettings = {
    group: "external",
    httpPort: 80,
    healthPort: 8405,
    connectTimeoutSec: 5,
    idleTimeoutSec: 60,
    drainSec: 600,
    maxConnections: 8000,
};

const task = (id: string, more: object = {}): object => ({
    id,
    state: "TASK_RUNNING",
    host: "agent1",
    ipAddresses: [{ ipAddress: "10.0.0.4", protocol: "IPv4" }],
    ports: [31000],
    healthCheckResults: [{ alive: true }],
    ...more,
});

const app = (more: object = {}): object => ({
    id: "/shop/web",
    labels: { HAPROXY_GROUP: "external" },
    portDefinitions: [{ port: 10000 }],
    healthChecks: [{ protocol: "HTTP", path: "/health", portIndex: 0 }],
    tasks: [task("web.1")],
    ...more,
});

const services = (...apps: object[]): Service[] => parseServices({ apps });
const render = (...apps: object[]): string => renderHaproxy(services(...apps), settings).text;
const labelled = (labels: object): object => app({ labels: { HAPROXY_GROUP: "external", ...labels } });

test("an app of the group is served on its service port, with the same health checks as in Marathon", () => {
    const text = render(app());
    expect(text).toMatch(/frontend shop_web_0-port\n {4}bind :10000\n {4}mode http/);
    expect(text).toMatch(
        /backend shop_web_0\n {4}mode http\n {4}balance roundrobin\n {4}option httpchk GET \/health\n/,
    );
    expect(text).toContain("    server web.1 10.0.0.4:31000 check\n");
});

test("the order of apps and tasks does not change the configuration", () => {
    const [a, b] = [app(), app({ id: "/b", portDefinitions: [{ port: 10001 }], tasks: [task("b.2"), task("b.1")] })];
    const reordered = { ...b, tasks: [task("b.1"), task("b.2")] };
    expect(render(a, b)).toBe(render(reordered, a));
});

test.each([
    ["an app of another group", { labels: { HAPROXY_GROUP: "internal" } }],
    ["an app without labels", { labels: {} }],
    ["a port that is switched off", { labels: { HAPROXY_GROUP: "external", HAPROXY_0_ENABLED: "false" } }],
])("%s is not served", (_what, more) => {
    expect(render(app(more))).not.toContain("shop_web");
});

test.each([
    ["is not healthy", { healthCheckResults: [{ alive: false }] }],
    ["is being killed", { state: "TASK_KILLING" }],
    ["is unreachable", { state: "TASK_UNREACHABLE" }],
    ["has an invalid address", { ipAddresses: [], host: "a b\nserver evil" }],
])("a task that %s gets no requests", (_what, more) => {
    expect(render(app({ tasks: [task("web.1"), task("web.2", more)] }))).toContain("server web.1");
    expect(render(app({ tasks: [task("web.1"), task("web.2", more)] }))).not.toContain("web.2");
});

test.each(["TASK_STAGING", "TASK_STARTING"])("a task in %s is a spare one, and its start needs no reload", (state) => {
    const renderWith = (more: object) =>
        render(app({ tasks: [task("web.1"), task("web.2", { healthCheckResults: [], ...more })] }));
    expect(renderWith({ state })).toMatch(/^ {4}server web\.2 \S+ check backup /m);
    expect(renderWith({ state })).toBe(renderWith({ state: "TASK_RUNNING" }));
});

test("a task without a result of its health check yet is a spare one", () => {
    const text = render(app({ tasks: [task("web.1"), task("web.2", { healthCheckResults: [] })] }));
    expect(text).toMatch(/^ {4}server web\.1 \S+ check$/m);
    expect(text).toMatch(/^ {4}option allbackups\n {4}server web\.2 \S+ check backup downinter 100ms$/m);
});

test("a ready task stays ready while a new leader has no results yet, until a check fails", () => {
    const at = (healthCheckResults: object[]) => ({ apps: [app({ tasks: [task("web.1", { healthCheckResults })] })] });
    const before = parseServices(at([{ alive: true }]));
    const ids = (results: object[], known: Service[]) =>
        parseServices(at(results), known).flatMap(({ tasks }) => tasks.map(({ id }) => id));
    expect(ids([], before)).toEqual(["web.1"]);
    expect(ids([], [])).toEqual([]);
    expect(ids([{ alive: false }], before)).toEqual([]);
});

test("requests are routed by host name and path, longer paths first", () => {
    const text = render(
        labelled({ HAPROXY_0_VHOST: "shop.example.org,www.example.org" }),
        app({
            id: "/shop/cart",
            labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "shop.example.org", HAPROXY_0_PATH: "/cart" },
            portDefinitions: [{ port: 10001 }],
        }),
    );
    const rules = text.split("\n").filter((line) => line.includes("use_backend"));
    expect(rules).toEqual([
        "    use_backend shop_cart_0 if { req.hdr(host),field(1,:),lower -m str shop.example.org } { path /cart }",
        "    use_backend shop_cart_0 if { req.hdr(host),field(1,:),lower -m str shop.example.org } { path_beg /cart/ }",
        "    use_backend shop_web_0 if { req.hdr(host),field(1,:),lower -m str shop.example.org }",
        "    use_backend shop_web_0 if { req.hdr(host),field(1,:),lower -m str www.example.org }",
    ]);
});

test("an app without an HTTP check and a host name is served by TCP, on the service port of its port mapping", () => {
    const text = render(
        app({
            healthChecks: [],
            portDefinitions: [],
            container: { portMappings: [{ containerPort: 80, servicePort: 10007 }] },
            tasks: [task("db.1", { healthCheckResults: [] })],
        }),
    );
    expect(text).toMatch(/frontend shop_web_0-port\n {4}bind :10007\n {4}mode tcp\n/);
    expect(text).toMatch(/backend shop_web_0\n {4}mode tcp\n {4}balance roundrobin\n {4}server db.1/);
    expect(text.slice(text.indexOf("backend shop_web_0"))).not.toContain("retry-on");
});

test.each([
    [{ HAPROXY_0_VHOST: 'a" }\nbackend evil' }, "HAPROXY_0_VHOST"],
    [{ HAPROXY_0_VHOST: "a.b", HAPROXY_0_PATH: "no/slash" }, "HAPROXY_0_PATH"],
    [{ HAPROXY_0_PORT: "70000" }, "HAPROXY_0_PORT"],
    [{ HAPROXY_0_PORT: "80a" }, "HAPROXY_0_PORT"],
    [{ HAPROXY_0_MODE: "udp" }, "HAPROXY_0_MODE"],
    [{ HAPROXY_0_MODE: "tcp", HAPROXY_0_VHOST: "a.b" }, "HAPROXY_0_VHOST"],
    [{ HAPROXY_0_BALANCE: "magic" }, "HAPROXY_0_BALANCE"],
])("invalid labels %j are reported, and other apps are served", (labels, name) => {
    const other = app({ id: "/other", portDefinitions: [{ port: 10009 }] });
    const { text, faults } = renderHaproxy(services(labelled(labels), other), settings);
    expect(faults).toEqual([expect.stringContaining(`/shop/web: ${name} is `)]);
    expect(text).toContain("frontend other_0-port");
    expect(text).not.toMatch(/shop_web|evil/);
});

test.each([
    [80, "host names"],
    [8405, "the load balancer's health check"],
    [10000, "/shop/web"],
])("port %i, used by %s, is not assigned twice; the app is still served by its host name", (port, owner) => {
    const second = app({
        id: "/third",
        labels: { HAPROXY_GROUP: "external", HAPROXY_0_PORT: `${port}`, HAPROXY_0_VHOST: "third.org" },
    });
    const { text, faults } = renderHaproxy(services(app(), second), settings);
    expect(faults).toEqual([`/third: port ${port} is already used by ${owner}; the app is not served there`]);
    expect(text).toContain("use_backend third_0");
    expect(text).not.toContain("frontend third_0-port");
});

test("a path of a host name belongs to the first app that wants it; the second is reported", () => {
    const labels = { HAPROXY_GROUP: "internal, external", HAPROXY_0_VHOST: "Shop.example.org", HAPROXY_0_PATH: "/a/" };
    const [first, second] = [app({ id: "/1", labels }), app({ id: "/2", labels, portDefinitions: [{ port: 10001 }] })];
    const { text, faults } = renderHaproxy(services(first, second), settings);
    expect(faults).toEqual(["/2: shop.example.org/a is already served by /1; the app is not served there"]);
    expect(text).toContain("use_backend 1_0");
    expect(text).not.toContain("use_backend 2_0");
    expect(text).toContain("frontend 2_0-port");
});

test("a port of another program is left out; the app is still served by its host name", () => {
    const other = app({ id: "/other", portDefinitions: [{ port: 10009 }] });
    const given = services(labelled({ HAPROXY_0_VHOST: "shop.example.org" }), other);
    const { text, faults } = renderHaproxy(given, settings, new Set([10000]));
    expect(faults).toEqual([
        "/shop/web: port 10000 is already used by another program on this host; the app is not served there",
    ]);
    expect([...listBoundPorts(text)]).toEqual([8405, 80, 10009]);
    expect(text).toContain("use_backend shop_web_0");
});

test("an answer without apps is an error", () => {
    expect(() => parseServices({ message: "no leader" })).toThrow("cannot read Marathon's apps");
    expect(() => parseServices("<html>")).toThrow("cannot read Marathon's apps");
});

test.each([
    ["2.0.33", "GET /health HTTP/1.1\\r\\nHost:\\ 127.0.0.1"],
    ["2.4.24", "GET /health\n    http-check send ver HTTP/1.1 hdr Host 127.0.0.1"],
])("HAProxy %s gets the check in its own syntax", (version, check) => {
    expect(adaptToVersion(render(app()), `HAProxy version ${version}`)).toContain(`${check}\n    timeout check 20s\n`);
});
