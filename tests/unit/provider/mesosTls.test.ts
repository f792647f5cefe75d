/** The operator API over TLS, against real servers: which certificates it trusts, and when it uses plain text. */
import { createServer as createPlain, type RequestListener, type Server } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { HttpMesosClient } from "../../../clients/mesos/client";
import type { MesosTls } from "../../../clients/tls";
import { UNKNOWN } from "../../../common/json";
import { resolveMastersTls, withPreviousAccess } from "../../../provider/host/config";
import { Authority } from "../../fakes/authority";
import { hostConfig, masterService } from "../../fakes/host";

const [site, other] = [new Authority("Site CA"), new Authority("Other CA")];
const own = site.sign(["IP:127.0.0.1"]);
const elsewhere = site.sign(["IP:10.0.0.1"]);
const servers: Server[] = [];

afterEach(() => servers.splice(0).forEach((server) => server.close()));
afterAll(() => [site, other].forEach((one) => one.remove()));

const answer: RequestListener = (request, response) =>
    request.resume().on("end", () => {
        const metrics = { "master/elected": 1, "registrar/log/recovered": 1 };
        response.end(JSON.stringify(request.url === "/metrics/snapshot" ? metrics : { get_agents: {} }));
    });

async function serve(signed?: { certificate: string; key: string }) {
    const seen: string[] = [];
    const listener: RequestListener = (request, response) => {
        seen.push(request.headers.authorization ?? "");
        answer(request, response);
    };
    const server =
        signed === undefined
            ? createPlain(listener)
            : createServer({ cert: signed.certificate, key: signed.key }, listener);
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const { port } = server.address() as AddressInfo;
    const masters = [{ name: "m1", address: "127.0.0.1", port }];
    const operator = { principal: "operator", secret: "s" };
    return {
        seen,
        client: (tls?: Partial<MesosTls>) =>
            new HttpMesosClient(masters, operator, {
                route: {},
                tls: tls && { mode: "required", ca: site.ca, ...tls },
            }),
    };
}

test("a master with a certificate of the site's authority for its address is trusted in both modes", async () => {
    const { client, seen } = await serve(own);
    expect(await client({}).listAgents()).toEqual([]);
    expect(await client({ mode: "offered" }).listAgents()).toEqual([]);
    expect(seen).toHaveLength(4);
});

test.each([
    ["a certificate of another authority", own, { ca: other.ca }, /unable to verify|self-signed|issuer/],
    ["a certificate for another address", elsewhere, {}, /does not match|IP: 127.0.0.1 is not in/],
])("%s is refused in both modes: nothing is sent, and the error says why", async (_what, signed, tls, why) => {
    const { client, seen } = await serve(signed);
    for (const mode of ["required", "offered"] as const) {
        const asked = client({ ...tls, mode }).listAgents();
        await expect(asked).rejects.toThrow("no Mesos master leads");
        await expect(client({ ...tls, mode }).listAgents()).rejects.toThrow(why);
    }
    expect(seen).toEqual([]);
});

test("a master without TLS is accepted where TLS is offered, and gets no password where it is required", async () => {
    const { client, seen } = await serve();
    expect(await client({ mode: "offered" }).listAgents()).toEqual([]);
    expect(seen).toHaveLength(2);
    await expect(client({}).listAgents()).rejects.toThrow("no Mesos master leads");
    expect(seen).toHaveLength(2);
});

test("a master that requires TLS closes a plain connection, and the error says so", async () => {
    const { client } = await serve(own);
    await expect(client().listAgents()).rejects.toThrow(/socket hang up|ECONNRESET|HTTP 400|Parse Error/);
});

test("the previous authority is trusted during a change, and an authority that a preview does not know is left out", () => {
    const config = (ca: string) => hostConfig("m1", masterService, { mastersTls: { mode: "required", ca } });
    expect(resolveMastersTls(withPreviousAccess(config("new\n"), config("old\n")))).toEqual({
        mode: "required",
        ca: "new\nold\n",
    });
    expect(resolveMastersTls(withPreviousAccess(config("same\n"), config("same\n")))?.ca).toBe("same\n");
    expect(resolveMastersTls(withPreviousAccess(config(UNKNOWN), config("old\n")))?.ca).toBe("old\n");
    expect(resolveMastersTls(config(UNKNOWN))).toBeUndefined();
    const plain = hostConfig("m1", masterService);
    expect(resolveMastersTls(withPreviousAccess(plain, config("old\n")))).toBeUndefined();
});
