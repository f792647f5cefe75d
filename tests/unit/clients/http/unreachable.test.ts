/** Servers that are down: only the first requests wait for a new leader. */
import { type AddressInfo, createServer } from "node:net";
import { HttpGroup } from "../../../../clients/http/group";
import { HttpMesosClient } from "../../../../clients/mesos/client";
import { UnreachableError } from "../../../../common/errors";

/** A port of the loopback address without a server. */
async function closedPort(): Promise<number> {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const { port } = server.address() as AddressInfo;
    await new Promise((resolve) => server.close(resolve));
    return port;
}

const took = async (work: Promise<unknown>): Promise<number> => {
    const began = Date.now();
    await expect(work).rejects.toThrow(UnreachableError);
    return Date.now() - began;
};

test("only the first request to a group that is down waits for a new leader", async () => {
    const urls = [`http://127.0.0.1:${await closedPort()}`, `http://127.0.0.1:${await closedPort()}`];
    const group = new HttpGroup("Marathon", { urls }, { answerMs: 1000, failoverMs: 2000, retryMs: 100 });
    const first = await took(group.requestJson("GET", "/v2/apps//a"));
    expect(first).toBeGreaterThan(1000);
    expect(await took(group.requestJson("GET", "/v2/apps//b"))).toBeLessThan(first);
});

test("masters without a leader are unreachable, too", async () => {
    const master = { name: "bm1", address: "127.0.0.1", port: await closedPort() };
    await expect(new HttpMesosClient([master], undefined, { route: {} }).listAgents()).rejects.toThrow(
        UnreachableError,
    );
});
