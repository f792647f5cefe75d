/** Two resources of one run that declare the same thing on a server. */
import { UNKNOWN } from "../../../common/json";
import { withClaims } from "../../../provider/resources/claims";
import type { ResourceType } from "../../../provider/resources/resource";
import type { Properties } from "../../../provider/wire";

const accepting = { check: () => [] } as unknown as ResourceType;
const app = (definition: object, urls = ["http://a"]): Properties => ({
    server: { urls },
    definition: { ...definition },
});
const port = (id: string): Properties => app({ id, portDefinitions: [{ port: 10080 }, { port: 0 }] });

type Declared = readonly [type: string, name: string, inputs: Properties];

async function check(...declared: Declared[]): Promise<string> {
    const types = withClaims({ MarathonApp: accepting, MarathonPod: accepting, MesosQuota: accepting });
    const results = [];
    for (const [type, name, inputs] of declared)
        results.push(await types[type]?.check(inputs, undefined, { urn: `s::p::${type}::${name}`, name, log() {} }));
    return results.flatMap((result) => (Array.isArray(result) ? result.map(({ reason }) => reason) : [])).join();
}

const web: Declared = ["MarathonApp", "web", port("/web")];
const quota = (name: string): Declared => ["MesosQuota", name, { role: "shop" }];

test.each<[string, Declared, Declared]>([
    [
        'APP_DUPLICATE: the id /web is declared twice: in "web" and in "pod"',
        web,
        ["MarathonPod", "pod", app({ id: "/web" }, ["http://b", "http://a"])],
    ],
    ["APP_SERVICE_PORT: the service port 10080", web, ["MarathonApp", "other", port("/other")]],
    ["ROLE_DUPLICATE: the quota of shop", quota("a"), quota("b")],
])("%s", async (reason, first, second) => {
    expect(await check(first, second)).toContain(reason);
});

test("a second check of one resource, another server and an unknown one are no conflict", async () => {
    const elsewhere = (name: string, url: string): Declared => ["MarathonApp", name, app({ id: "/web" }, [url])];
    expect(await check(web, web, elsewhere("b", "http://b"), elsewhere("c", UNKNOWN), elsewhere("d", UNKNOWN))).toBe(
        "",
    );
});
