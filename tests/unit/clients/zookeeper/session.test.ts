import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { ZooKeeperSession } from "../../../../clients/zookeeper/session";
import { FrameDecoder, JuteWriter } from "../../../../clients/zookeeper/wire";
import { realClock } from "../../../../common/clock";

const TIMEOUT_MS = 600;
const sockets: Socket[] = [];
let server: Server;

/** A server that gives a session to every client, and answers every request without data. */
beforeEach(async () => {
    server = createServer((socket) => {
        sockets.push(socket);
        socket.on("error", () => undefined);
        const decoder = new FrameDecoder();
        let isGreeted = false;
        socket.on("data", (data: Buffer) => {
            for (const request of decoder.decodeChunk(data)) {
                const answer = isGreeted
                    ? new JuteWriter().writeInt(request.readInt()).writeLong(0n).writeInt(0)
                    : new JuteWriter().writeInt(0).writeInt(TIMEOUT_MS).writeLong(1n).writeBuffer(Buffer.alloc(16));
                isGreeted = true;
                socket.write(answer.toFrame());
            }
        });
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
});

afterEach(() => {
    jest.restoreAllMocks();
    sockets.splice(0).forEach((socket) => socket.destroy());
    server.close();
});

test("a session with two credentials stays connected after it has moved to another server", async () => {
    const { port } = server.address() as AddressInfo;
    const session = await ZooKeeperSession.open({ servers: [`127.0.0.1:${port}`], timeoutMs: TIMEOUT_MS });
    await session.authenticate("mesos", "old");
    await session.authenticate("mesos", "new");
    sockets[0]?.destroy();
    while (session.attached.length < 2) await new Promise((resolve) => setTimeout(resolve, 10));
    await new Promise((resolve) => setTimeout(resolve, TIMEOUT_MS));
    expect(session.attached).toHaveLength(2);
    await session.close();
});

test("a read outlasts an election that takes longer than the session timeout", async () => {
    const { port } = server.address() as AddressInfo;
    const session = await ZooKeeperSession.open({ servers: [`127.0.0.1:${port}`], timeoutMs: TIMEOUT_MS });
    const now = jest.spyOn(realClock, "now").mockReturnValue(0);
    sockets[0]?.destroy();
    const read = session.nodeExists("/mesos");
    now.mockReturnValue(1.5 * TIMEOUT_MS);
    await expect(read.finally(() => session.close())).resolves.toBe(true);
});
