/** Services behind a bastion. A script replaces OpenSSH's client: it connects to this machine, and records its arguments. */
import type * as childProcess from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer, type RequestListener } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { type AddressInfo, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readServerExpiry } from "../../../../operations/observe/status/expiries";
import type { HostSpec, SitePlan } from "../../../../site";
import { Authority } from "../../../fakes/authority";
import { servicesWith } from "../../../fakes/plannedServices";
import { readHostStatus } from "./samples";

const mockFolder = mkdtempSync(join(tmpdir(), "bastion-"));
const authority = new Authority("Site CA");
const log = join(mockFolder, "ssh.log");
const servers: Server[] = [];

// The real client must never start here, whatever PATH says.
jest.mock("node:child_process", () => {
    const actual = jest.requireActual<typeof childProcess>("node:child_process");
    return {
        ...actual,
        spawn: (command: string, args: readonly string[], options: childProcess.SpawnOptions) => {
            if (command !== "ssh") throw new Error(`${command} is not expected`);
            return actual.spawn(process.execPath, [`${mockFolder}/ssh.js`, ...args], options);
        },
    };
});

beforeAll(() =>
    writeFileSync(
        join(mockFolder, "ssh.js"),
        `const args = process.argv.slice(2);
// Calls without -W open the shared login.
if (!args.includes("-W")) process.exit(0);
const target = args[args.indexOf("-W") + 1].replace(/[[\\]]/g, "");
require("node:fs").appendFileSync(${JSON.stringify(log)}, args.at(-1) + " " + target + "\\n");
const socket = require("node:net").connect(Number(target.split(":")[1]), "127.0.0.1");
process.stdin.pipe(socket).pipe(process.stdout);
`,
    ),
);

afterAll(() => {
    servers.forEach((server) => server.close());
    authority.remove();
    rmSync(mockFolder, { recursive: true });
});

async function listen(server: Server): Promise<number> {
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    servers.push(server);
    return (server.address() as AddressInfo).port;
}

test("services behind a bastion of the site are reached through it, and so are their certificates", async () => {
    const leader: RequestListener = (_, response) => response.end('{"leader": "127.0.0.2:1"}');
    const { certificate: cert, key } = authority.sign(["IP:127.0.0.2"]);
    const zookeeper = await listen(createServer((socket) => socket.on("data", () => socket.end("Mode: follower\n"))));
    const marathon = await listen(createHttpsServer({ cert, key }, leader));
    const metronome = await listen(createHttpServer(leader));
    const connection = { address: "127.0.0.2", jump: { host: "gate", address: "127.0.0.3" } };
    const spec = (service: object): HostSpec => ({ host: "m1", connection, service }) as unknown as HostSpec;
    const scheduler = { frameworkName: "x" };
    const plan = {
        ...{ cluster: "lab", masters: { members: [] }, workloads: { campaigns: [] } },
        ...{ services: servicesWith(), pools: [], instances: [], endpoints: { masters: [] } },
        zookeeper: { members: [spec({ kind: "zookeeper", clientPort: zookeeper })] },
        schedulers: [
            { members: [spec({ ...scheduler, kind: "marathon", port: marathon, tls: { ca: authority.ca } })] },
            { members: [spec({ ...scheduler, kind: "metronome", port: metronome })] },
        ],
    } as unknown as SitePlan;
    const status = await readHostStatus(plan);
    const routes = new Map([[connection.address, connection]]);
    const expiry = await readServerExpiry(`https://127.0.0.2:${marathon}`, Date.now(), routes);
    expect(status.zones[0]?.hosts[0]?.services).toEqual([
        { what: "ZooKeeper", state: "follower" },
        { what: "Marathon", state: "follower" },
        { what: "Metronome", state: "follower" },
    ]);
    expect([expiry].flat()).toMatchObject([{ what: `certificate of 127.0.0.2:${marathon}`, daysLeft: 29 }]);
    const calls = readFileSync(log, "utf8").trim().split("\n");
    const expected = [zookeeper, marathon, metronome, marathon].map((port) => `127.0.0.3 127.0.0.2:${port}`);
    expect(calls.sort()).toEqual(expected.sort());
});
