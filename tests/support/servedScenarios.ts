/** Two stacks deploy good and bad apps behind the real HAProxy. Whatever `up` and `status` claim, a client must find. */
import fc from "fast-check";
import { asObject, asString, type JsonObject, objectsIn } from "../../common/json";
import { reservePort } from "./ports";
import { countRuns } from "./searches";
import { AppStack, LOOPBACK, type Scheduler, ServedSite } from "./servedSite";

const FAULTS = {
    none: {},
    loopback: { [LOOPBACK]: "1" },
    redirect: { HAPROXY_0_REDIRECT_TO_HTTPS: "true" },
    sick: { TEST_NEVER_HEALTHY: "1" },
} as const;

/** @param address a port of the load balancers, or a host name */
export function define(
    id: string,
    version: string,
    address: number | string,
    fault: keyof typeof FAULTS = "none",
    instances = 2,
): JsonObject {
    const route: JsonObject =
        typeof address === "number"
            ? { HAPROXY_0_PORT: `${address}` }
            : { HAPROXY_0_PORT: "none", HAPROXY_0_VHOST: address };
    return {
        id,
        instances,
        cmd: "serve",
        portDefinitions: [{ port: 0 }],
        labels: { version, HAPROXY_GROUP: "external", ...route, ...FAULTS[fault] },
        healthChecks: [{ protocol: "MESOS_HTTP", path: "/", portIndex: 0, delaySeconds: 0, intervalSeconds: 1 }],
    };
}

function addressOf({ labels }: JsonObject): number | string {
    const { HAPROXY_0_VHOST: host, HAPROXY_0_PORT: port } = asObject(labels);
    return typeof host === "string" ? host : Number(port);
}

const answerOf = ({ id, labels }: JsonObject): string => `${asString(id)} ${asString(asObject(labels)["version"])}`;

export function testServedApps(createScheduler: () => Scheduler): void {
    async function withSite(work: (site: ServedSite, stacks: [AppStack, AppStack], port: number) => Promise<void>) {
        const site = new ServedSite(createScheduler());
        try {
            await site.start();
            await work(site, [new AppStack(site), new AppStack(site)], await reservePort());
        } finally {
            await site.stop();
        }
    }

    test(
        "an update that is not served is refused or rolled back, and a silent balancer confirms nothing",
        () =>
            withSite(async (site, [stack], port) => {
                expect(await stack.up([define("/web", "v1", port)])).toBe("");
                expect(stack.warnings.join()).toContain(
                    "served, but not by the load balancer 127.0.0.1 (ECONNREFUSED)",
                );
                expect(await stack.up([define("/web", "v2", port, "redirect")])).toMatch(
                    /^refused: .*a redirect needs a host name/,
                );
                expect(await stack.up([define("/web", "v2", port, "loopback")])).toMatch(
                    /do not serve it: .*2 of 2 ready tasks: no connection\n {2}rolled back .*\n {2}fix: .*all addresses/,
                );
                expect(await site.request(port)).toBe("/web v1");
                expect(
                    await stack.up([define("/web", "v1", port), define("/new", "v1", "new.test", "loopback")]),
                ).toMatch(/^\/new: .*deleted again/s);
                await site.stopFollower();
                expect(await stack.up([define("/web", "v3", port)])).toMatch(
                    /no load balancer confirms .*does not run/,
                );
                await site.startFollower();
                expect(await stack.up([define("/web", "v3", port)])).toBe("");
                expect(await site.request(port)).toBe("/web v3");
            }),
        120_000,
    );

    test(
        "an address stays with its app, through updates and restarts, until that app gives it up",
        () =>
            withSite(async (site, [ours, theirs], port) => {
                await ours.up([define("/web", "v1", port)]);
                expect(await theirs.up([define("/blog", "v1", port)])).toContain(
                    `serve /web at port ${port}, and that app keeps the address`,
                );
                expect(await ours.up([define("/web", "v1", port), define("/a", "v1", port)])).toBe("");
                expect(ours.warnings.join()).toContain(`/a: on standby: port ${port} is already used by /web`);
                expect(await ours.up([define("/web", "v2", port), define("/a", "v1", port)])).toBe("");
                await site.stopFollower();
                await site.startFollower();
                expect(await site.request(port)).toBe("/web v2");
                expect(await ours.status()).toMatchObject({ "/a": { state: "failing" }, "/web": { state: "ok" } });
                expect(await ours.up([define("/shop/web", "v1", port)])).toBe("");
                expect(await site.request(port)).toBe("/shop/web v1");
            }),
        120_000,
    );

    const steps = fc.record({
        stack: fc.constantFrom(0, 1),
        name: fc.constantFrom("a", "b"),
        action: fc.constantFrom("deploy", "deploy", "deploy", "deploy", "rename", "remove", "byHand", "restart"),
        address: fc.constantFrom("port", "one.test", "two.test"),
        fault: fc.constantFrom("none", "none", "none", "none", "loopback", "loopback", "redirect", "sick"),
        instances: fc.constantFrom(1, 2, 3),
    });

    test(
        "whenever up succeeds or status says ok, the client agrees",
        () =>
            fc.assert(
                fc.asyncProperty(fc.array(steps, { minLength: 10, maxLength: 10 }), (sequence) =>
                    withSite(async (site, stacks, port) => {
                        const declared: [JsonObject[], JsonObject[]] = [[], []];
                        const listLive = async (): Promise<JsonObject[]> =>
                            objectsIn(asObject(await (await fetch(`${site.marathonUrl}/v2/apps`)).json())["apps"]);
                        /** Checks what status calls ok. @returns the answers at these apps' addresses */
                        const checkStatus = async (stack: AppStack): Promise<[number | string, string][]> => {
                            const status = await stack.status();
                            const well = (await listLive()).filter(({ id }) => status[asString(id)]?.state === "ok");
                            for (const app of well) expect(await site.request(addressOf(app))).toBe(answerOf(app));
                            return well.map((app) => [addressOf(app), answerOf(app)]);
                        };
                        for (const [index, { stack, name, action, fault, instances, ...step }] of sequence.entries()) {
                            const [own, other] = stack === 0 ? stacks : [stacks[1], stacks[0]];
                            const address = step.address === "port" ? port : step.address;
                            const app = define(`/${name}${stack}`, `v${index}`, address, fault, instances);
                            const served = await checkStatus(other);
                            if (action === "restart") await site.stopFollower().then(() => site.startFollower());
                            else if (action === "byHand") {
                                // Its id comes first, and it stays to the end.
                                const body = JSON.stringify(define(`/0hand${index}`, "v0", address));
                                const headers = { "Content-Type": "application/json" };
                                if (served.some(([taken]) => taken === address))
                                    await fetch(`${site.marathonUrl}/v2/apps`, { method: "POST", headers, body });
                            } else {
                                const kept =
                                    action === "rename" ? [] : declared[stack].filter(({ id }) => id !== app["id"]);
                                const apps = action === "remove" ? kept : [...kept, app];
                                if ((await own.up(apps, fault === "sick" ? 5 : 30)) === "") {
                                    declared[stack] = apps;
                                    const changed = action === "remove" ? [] : [app];
                                    // An app may stand by for another one of its stack.
                                    for (const wanted of changed.map(addressOf))
                                        expect(apps.filter((one) => addressOf(one) === wanted).map(answerOf)).toContain(
                                            await site.request(wanted),
                                        );
                                    expect(changed.length > 0 && fault !== "none").toBe(false);
                                }
                            }
                            for (const [taken, answer] of served) expect(await site.request(taken)).toBe(answer);
                            await checkStatus(own);
                        }
                    }),
                ),
                { seed: Number(process.env["PULUMI_MESOS_SEED"] ?? 1), numRuns: countRuns(1, 40), endOnFailure: true },
            ),
        3_600_000,
    );
}
