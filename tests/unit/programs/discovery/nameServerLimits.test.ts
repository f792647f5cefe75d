import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { streamEncode } from "dns-packet";
import { buildNames } from "../../../../programs/discovery/names";
import { type NameServer, startNameServer } from "../../../../programs/discovery/nameServer";
import { until } from "../../../support/until";

const settings = { domain: "mesos", framework: "marathon", ttlSec: 5 };
const app = "a".repeat(60);
const tasks = Array.from({ length: 500 }, (_, i) => ({
    id: `t.${i}`,
    address: `10.0.${i >> 8}.${i & 255}`,
    ports: [],
}));
const names = buildNames([{ app: `/${app}`, labels: {}, servicePorts: [], checks: [], tasks }], undefined, settings);
/** Its answer has 45 KB. */
const query = streamEncode({ type: "query", id: 1, questions: [{ type: "A", name: `${app}.marathon.mesos` }] });
const queries = (count: number): Buffer => Buffer.concat(Array<Buffer>(count).fill(query));

let server: NameServer;
let answered: number;
const sockets: Socket[] = [];

async function openSocket(): Promise<Socket> {
    const socket = connect(server.port, "127.0.0.1").on("error", () => undefined);
    sockets.push(socket);
    await once(socket, "connect");
    return socket;
}

beforeEach(async () => {
    answered = 0;
    server = await startNameServer({ address: "127.0.0.1", port: 0 }, settings, () => {
        answered++;
        return names;
    });
});

afterEach(async () => {
    sockets.splice(0).forEach((socket) => socket.destroy());
    await server.close();
});

test("stops answering a client that does not read", async () => {
    (await openSocket()).write(queries(2000));
    let previous = 0;
    await until(() => {
        const hasStopped = answered > 0 && answered === previous;
        previous = answered;
        return hasStopped;
    });
    expect(answered).toBeLessThan(1000);
});

test("answers all queries of a client that has closed its side", async () => {
    const chunks = (await (await openSocket()).end(queries(3)).toArray()) as Buffer[];
    const received = Buffer.concat(chunks);
    expect(received.length).toBe(3 * (2 + received.readUInt16BE(0)));
});

test("does not answer an oversized query", async () => {
    const padded = Buffer.concat([query, Buffer.alloc(5000)]);
    padded.writeUInt16BE(padded.length - 2);
    expect(await (await openSocket()).end(padded).toArray()).toEqual([]);
});

test("limits the connections of one client", async () => {
    for (let i = 0; i < 64; i++) await openSocket();
    const extra = (await openSocket()).end(query).resume();
    await until(() => extra.destroyed);
    expect(answered).toBe(0);
});
