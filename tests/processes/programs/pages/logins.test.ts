/** Who reaches a page, and under which name. The real HAProxy, oauth2-proxy and oidc-provider stand before it. */
import { spawnSync } from "node:child_process";
import { randomBytes, X509Certificate } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { type HttpContext, say } from "../../../../programs/service/routes";
import { describeSender, isOwner } from "../../../../programs/service/token";
import { bundlePath } from "../../../support/bundles";
import { Issuer } from "../../../support/issuer";
import { isListening, reservePort } from "../../../support/ports";
import { releaseSite } from "../../../support/releaseSite";
import { countRuns } from "../../../support/searches";
import { until } from "../../../support/until";
import type { Tree } from "../../../unit/site/sites";
import { describeWithHaproxy } from "../discovery/realHaproxy";
import { CLIENT_SECRET, DOMAIN, PageBed, type Reply, send, TOKEN, Visitor } from "./pageBed";

const OAUTH2_PROXY = process.env["PULUMI_MESOS_OAUTH2_PROXY"];
const LDAP_GROUP = "CN=physics,OU=groups";
const FORWARDED_GROUP = `Basic ${Buffer.from(`${LDAP_GROUP}:none`).toString("base64")}`;

(OAUTH2_PROXY === undefined ? describe.skip : describeWithHaproxy)("pages with logins", () => {
    const bed = new PageBed();
    const ports = { http: 0, https: 0, health: 0, login: 0, campaign: 0, store: 0, delivery: 0, issuer: 0 };
    let issuer: Issuer;
    let ca: string;

    const urlOf = (page: string, path = "/"): string => `https://${page}.${DOMAIN}:${ports.https}${path}`;
    const campaignUrl = (path?: string): string => urlOf("validation-physics", path);
    const directUrl = (scheme: string, path = "/"): string => `${scheme}://127.0.0.1:${ports.campaign}${path}`;
    const readLoginHealth = (): Promise<Reply | undefined> =>
        send(`http://127.0.0.1:${ports.login}/health`).catch(() => undefined);

    const declare = (changes: Tree = {}): Tree =>
        releaseSite({
            loadBalancer: {
                hosts: ["bm1"],
                httpPort: ports.http,
                healthPort: ports.health,
                servicePorts: [],
                maxConnections: 100,
                tls: { port: ports.https },
            },
            pages: {
                domain: DOMAIN,
                login: {
                    issuer: issuer.url,
                    ca: issuer.ca,
                    clientId: "site$HOME",
                    readers: ["members"],
                    program: OAUTH2_PROXY,
                    port: ports.login,
                },
            },
            "workloads validations physics statusPort": ports.campaign,
            "workloads validations physics owners": [LDAP_GROUP],
            "workloads builds store statusPort": ports.store,
            "workloads builds releaseManagers": ["managers"],
            "workloads builds deliveries public statusPort": ports.delivery,
            ...changes,
        });

    /** Like the site's pages: everybody reads folders, and only owners the rest. */
    const answer = (c: HttpContext): Response => {
        if (c.req.path.endsWith("/")) return say(200, `cookie: ${c.req.header("cookie") ?? "none"}`);
        return isOwner(c, join(bed.dir, "token")) ? say(200, describeSender(c)) : say(401, "no token");
    };

    async function logIn(name: string): Promise<Visitor> {
        const visitor = new Visitor(name, ca);
        await visitor.open(campaignUrl());
        return visitor;
    }

    beforeAll(async () => {
        for (const name of Object.keys(ports)) Object.assign(ports, { [name]: await reservePort() });
        const client = {
            id: "site$HOME",
            secret: CLIENT_SECRET,
            callback: `https://${DOMAIN}:${ports.https}/oauth2/callback`,
        };
        issuer = await Issuer.create(join(bed.dir, "issuer.json"), `https://127.0.0.1:${ports.issuer}`, client);
        issuer.setGroups({
            ada: ["x", LDAP_GROUP],
            zoë: ["managers"],
            rita: ["members"],
            otto: ["physics"],
            fred: ["members", "former,managers", "managers:none", `${LDAP_GROUP},DC=other`],
            hal: LDAP_GROUP.split(","),
        });
        await bed.install(declare());
        ca = `${(await bed.authority).certificate}${issuer.ca}`;
        for (const port of [ports.campaign, ports.store, ports.delivery]) await bed.servePage(port, answer);
        bed.startBalancer();
        bed.startLoginProxy();
        await until(() => isListening(ports.https));
    }, 60_000);

    afterAll(async () => {
        await issuer.stop();
        await bed.remove();
    });

    test("while the issuer is down, the proxy counts as healthy and says why nobody can log in, and tokens work", async () => {
        await until(async () => (await readLoginHealth()) !== undefined);
        expect(await readLoginHealth()).toMatchObject({
            status: 200,
            text: expect.stringMatching(/does not answer/) as string,
        });
        await until(async () => (await send(campaignUrl(), { ca })).text.startsWith("Nobody can log in"));
        const reply = await send(campaignUrl("/retry"), { ca, auth: `ada@example.org:${TOKEN}` });
        expect(reply.text).toBe('the token (from 127.0.0.1, as "ada@example.org")\n');

        await issuer.start();
        await until(async () => (await readLoginHealth())?.text === "ok\n");
        await until(async () => (await send(campaignUrl(), { ca })).status === 302);
    }, 90_000);

    test("each group gets what the stack file gives it, and one login holds for all pages", async () => {
        const outcomes: Record<string, (number | string)[]> = {};
        for (const name of ["ada", "zoë", "rita", "otto", "fred", "hal"]) {
            const visitor = await logIn(name);
            const urls = [campaignUrl(), campaignUrl("/retry"), urlOf("builds"), urlOf("builds", "/withdraw")];
            const replies = await Promise.all(urls.map((url) => visitor.send(url)));
            outcomes[name] = replies.map(({ status, text }) => (status === 200 ? text.trim() : status));
        }
        expect(outcomes).toEqual({
            ada: ["cookie: none", "ada@example.org", 403, 403],
            zoë: [403, 403, "cookie: none", "zoë@example.org"],
            rita: ["cookie: none", 403, "cookie: none", 403],
            otto: [403, 403, 403, 403],
            fred: ["cookie: none", 403, "cookie: none", 403],
            hal: [403, 403, 403, 403],
        });
        expect((await new Visitor("rita", ca).open(urlOf("builds", "/withdraw?a=b"))).text).toBe(
            "You are logged in as rita@example.org. Only members of these groups may do this: managers.\n" +
                "The issuer has sent these groups for you: members.\n",
        );
    }, 60_000);

    test("500 groups fit into a login, and an unverified address gets a sentence", async () => {
        const many = Array.from({ length: 499 }, () => randomBytes(12).toString("hex"));
        issuer.setGroups({ busy: [...many, "members"], unverified: ["members"] });
        const open = (name: string) => new Visitor(name, ca).open(campaignUrl());
        expect((await open("busy")).status).toBe(200);
        expect(await open("unverified")).toMatchObject({
            status: 403,
            text: expect.stringContaining("has not verified your email address") as string,
        });
    }, 60_000);

    test("an old oauth2-proxy is not started", () => {
        const program = join(bed.dir, "old-proxy");
        writeFileSync(program, "#!/bin/sh\necho 'oauth2-proxy v7.15.1 (built with go1.25.8)'\n", { mode: 0o755 });
        writeFileSync(join(bed.dir, "old.json"), JSON.stringify({ command: [program] }));
        const args = [bundlePath("host/login"), join(bed.dir, "old.json")];
        expect(spawnSync(process.execPath, args, { encoding: "utf8", timeout: 30_000 })).toMatchObject({
            status: 1,
            stderr: expect.stringContaining("oauth2-proxy 7.15.1 is not safe") as string,
        });
    });

    test("no way around the proxy gives a name or a right", async () => {
        const reader = await logIn("rita");
        const campaignKey = bed.read(`page-${ports.store}.pem`);
        const ways = [
            (headers: object) => send(campaignUrl("/retry"), { ca, headers: { ...headers } }),
            (headers: object) => reader.send(campaignUrl("/retry"), { headers: { ...headers } }),
            (headers: object) => send(directUrl("http", "/retry"), { headers: { ...headers } }),
            (headers: object) => send(directUrl("https", "/retry"), { ca, headers: { ...headers } }),
            // Another page's certificate is from the same authority.
            (headers: object) =>
                send(directUrl("https", "/retry"), {
                    ca,
                    key: campaignKey,
                    cert: campaignKey,
                    headers: { ...headers },
                }),
        ];
        const claim = { "X-Forwarded-Email": "ada@example.org", "X-Forwarded-Groups": FORWARDED_GROUP };
        const further = fc.subarray(
            Object.entries({
                Authorization: "Bearer wrong",
                Connection: "X-Forwarded-Email, X-Forwarded-Groups",
                X_Forwarded_Groups: FORWARDED_GROUP,
                "X-Forwarded-Host": `delivery-public.${DOMAIN}`,
                "X-Forwarded-Uri": "/oauth2/callback",
                "X-Client-Address": "10.0.0.1",
            }),
        );
        for (const headers of [
            [],
            [["Authorization", "Bearer wrong"]],
            ...fc.sample(further, { numRuns: countRuns(6), seed: 1 }),
        ])
            for (const way of ways)
                expect(
                    (await way({ ...claim, ...Object.fromEntries<string>(headers as [string, string][]) })).status,
                ).not.toBe(200);
        expect((await send(campaignUrl(), { ca, headers: { Authorization: "Bearer wrong" } })).status).toBe(401);
    }, 120_000);

    test("another page's form cannot act with a person's login, and an action without one is not lost silently", async () => {
        const owner = await logIn("ada");
        const post = (page: string) => ({ method: "POST", headers: { origin: urlOf(page, "") } });
        expect((await owner.send(campaignUrl("/retry"), post("validation-physics"))).status).toBe(200);
        expect((await owner.send(campaignUrl("/retry"), post("builds"))).status).toBe(403);
        expect((await send(campaignUrl("/retry"), { ca, ...post("validation-physics") })).text).toMatch(
            /nothing was done/,
        );
    });

    test("packages need no login, plain HTTP is redirected, and other names are not found", async () => {
        expect((await send(urlOf("delivery-public"), { ca })).status).toBe(200);
        expect((await send(urlOf("builds", "/store/"), { ca })).status).toBe(200);
        expect((await send(`http://builds.${DOMAIN}:${ports.http}/a?b`)).headers.location).toBe(
            urlOf("builds", "/a?b"),
        );
        expect((await (await logIn("rita")).send(urlOf("other"))).status).toBe(404);
    });

    test("at a page's own port, only its public part is left to plain HTTP", async () => {
        const auth = `:${TOKEN}`;
        const replies = await Promise.all([
            send(directUrl("http")),
            send(directUrl("http", "/retry")),
            send(directUrl("http", "/retry"), { auth }),
            send(directUrl("https", "/retry"), { auth, ca }),
        ]);
        expect(replies.map(({ status }) => status)).toEqual([200, 403, 403, 200]);
        expect(replies[1].text).toContain(directUrl("https", "/retry"));
    });

    test("an issuer whose certificate is not trusted is not reported as silent", async () => {
        const port = await reservePort();
        const settings = { port, issuer: issuer.url, command: ["true"], socket: join(bed.dir, "unused.sock") };
        writeFileSync(join(bed.dir, "distrust.json"), JSON.stringify(settings));
        bed.startLoginProxy("distrust.json");
        const readHealth = () => send(`http://127.0.0.1:${port}/health`).catch(() => undefined);
        await until(async () => (await readHealth()) !== undefined);
        expect((await readHealth())?.text).toMatch(/^the certificate of the issuer .* is refused .*pages\.login\.ca/);
    }, 60_000);

    test("only Keycloak's groups may begin with a slash that the stack file leaves out", async () => {
        issuer.setGroups({ kay: ["/members"], sub: ["/other/members"] });
        const visitors = [await logIn("kay"), await logIn("sub")];
        const read = () => Promise.all(visitors.map(async (visitor) => (await visitor.send(campaignUrl())).status));
        expect(await read()).toEqual([403, 403]);
        await bed.install(declare({ "pages login issuer": `${issuer.url}/realms/main` }));
        expect(await read()).toEqual([200, 403]);
    }, 60_000);

    test("new groups and certificates hold without a restart", async () => {
        const owner = await logIn("ada");
        await bed.install(declare({ "workloads validations physics owners": ["others"] }));
        expect((await owner.send(campaignUrl("/retry"))).status).toBe(403);
        let presented = "";
        const checkServerIdentity = (_host: string, { serialNumber }: { serialNumber: string }): undefined =>
            void (presented = serialNumber);
        await send(directUrl("https"), { ca, checkServerIdentity });
        expect(presented).toBe(new X509Certificate(bed.read(`page-${ports.campaign}.pem`)).serialNumber);
    }, 60_000);

    test("the login proxy keeps no connection to HAProxy, which would lead to the old pages after a reload", async () => {
        const reader = await logIn("rita");
        expect((await reader.send(campaignUrl())).status).toBe(200);
        const file = JSON.parse(bed.read("balance.json")) as { balancer: { pages: { list: unknown[] } } };
        file.balancer.pages.list = [];
        writeFileSync(join(bed.dir, "balance.json"), JSON.stringify(file));
        expect(await bed.reloadBalancer()).toBe(true);
        await until(() => bed.countBalancerWorkers() === 1);
        expect((await reader.send(campaignUrl())).status).toBe(404);
    }, 60_000);
});
