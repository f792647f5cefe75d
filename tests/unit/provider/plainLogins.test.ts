/** The preview of an app whose password the load balancers would ask for by HTTP. */
import type { MarathonClient } from "../../../clients/marathon/client";
import { checkRoutes, parseBalancers } from "../../../provider/resources/marathonRoutes";

const appWith = (labels: object) => ({
    id: "/wiki",
    instances: 1,
    portDefinitions: [{ port: 10_000 }],
    labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "wiki.test", ...labels },
});
const AUTH = { HAPROXY_0_AUTH: `staff:ada:$6$salt$${"a".repeat(86)}` };

test.each<[string, object, object | undefined, boolean, boolean]>([
    ["a new app", AUTH, undefined, true, true],
    ["a new label", AUTH, {}, true, true],
    ["an app that already runs that way", AUTH, AUTH, true, false],
    ["a redirect", { ...AUTH, HAPROXY_0_REDIRECT_TO_HTTPS: "true" }, undefined, true, false],
    ["a notebook that is reached by TLS", { HAPROXY_0_BACKEND_TLS: "true" }, undefined, true, false],
    ["load balancers with `tls: false`", AUTH, undefined, false, false],
])("%s", async (...[, labels, running, hasTls, isRefused]) => {
    const apps = running === undefined ? [] : [appWith(running)];
    const tryListDefinitions = (kind: string) => Promise.resolve(kind === "app" ? apps : []);
    const client = { getFacts: () => Promise.resolve({}), tryListDefinitions } as unknown as MarathonClient;
    const balancers = parseBalancers({ urls: [], group: "external", hasTls });
    const failures = balancers && (await checkRoutes(client, appWith(labels), balancers, jest.fn()));
    expect(failures?.map(({ reason }) => reason)).toEqual(
        isRefused ? [expect.stringMatching(/password in plain text\n +fix: add HAPROXY_0_REDIRECT_TO_HTTPS/)] : [],
    );
});
