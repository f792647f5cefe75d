/** Tells a service that is down from one that this machine cannot reach. */
import { once } from "node:events";
import { connect } from "node:net";
import pLimit from "p-limit";
import type { Bastion } from "./arguments";
import { BastionError, chooseGateway, shareLogin, testForward } from "./bastion";
import { type Connection, sshAddressOf } from "./connection";
import { SILENT_HOST } from "./failure";
import { listWays, prepareWays, type Way } from "./route";

export type Reach =
    /** The host has accepted or refused the connection. */
    | { readonly kind: "reached" }
    /** The host is down, or something on the way drops the packets. */
    | { readonly kind: "silent" }
    /** The fault is on the way to the host. */
    | { readonly kind: "blocked"; readonly reason: string };

/** A little longer than Linux searches for a host on its own network. */
const WAIT_MS = 3500;
const limitTests = pLimit(32);

/** Told from an accepted connection by its identity. */
const REFUSED: Reach = { kind: "reached" };

const LOCAL_FAULTS: Readonly<Record<string, string>> = {
    ENETUNREACH: "this machine has no route there",
    ENETDOWN: "this machine has no route there",
    ENOTFOUND: "this machine cannot resolve the name",
    EAI_AGAIN: "this machine cannot resolve the name",
    EPERM: "this machine's firewall forbids the connection",
    EACCES: "this machine's firewall forbids the connection",
};

async function testDirectly(address: string, port: number): Promise<Reach> {
    const socket = connect({ host: address, port });
    try {
        await once(socket, "connect", { signal: AbortSignal.timeout(WAIT_MS) });
        return { kind: "reached" };
    } catch (error) {
        const { code = "" } = error as NodeJS.ErrnoException;
        const fault = LOCAL_FAULTS[code];
        if (fault !== undefined) return { kind: "blocked", reason: fault };
        return code === "ECONNREFUSED" ? REFUSED : { kind: "silent" };
    } finally {
        socket.destroy();
    }
}

async function testWay(way: Way, address: string, port: number): Promise<Reach> {
    if (way.kind === "direct") return testDirectly(address, port);
    // Such a program does not say why it fails.
    if (way.kind === "command") return { kind: "silent" };
    const host = way.kind === "gateway" ? address : way.host;
    let bastion: Bastion;
    try {
        bastion = way.kind === "gateway" ? await chooseGateway(way.gateways) : way.bastion;
        await shareLogin(bastion);
    } catch (error) {
        if (!(error instanceof BastionError)) throw error;
        return { kind: "blocked", reason: error.message };
    }
    const result = await testForward(bastion, host, port, WAIT_MS);
    if (result.kind !== "failed") return { kind: result.kind === "open" ? "reached" : "silent" };
    if (/refused/i.test(result.reason)) return REFUSED;
    if (SILENT_HOST.test(result.reason)) return { kind: "silent" };
    return { kind: "blocked", reason: `the bastion ${bastion.name} does not forward port ${port} (${result.reason})` };
}

async function testPort(connection: Connection, address: string, port: number): Promise<Reach> {
    const ways = listWays(address, port, connection);
    const gateway = ways.find(({ kind }) => kind === "gateway");
    const results = await Promise.all(ways.filter((way) => way !== gateway).map((way) => testWay(way, address, port)));
    const reached = results.filter(({ kind }) => kind === "reached");
    // The site's firewall refuses like a closed port, so only a host that it admits can tell them apart.
    if (gateway !== undefined && reached.length > 0 && reached.every((one) => one === REFUSED))
        return testWay(gateway, address, port);
    // Where the SSH configuration has a bastion, it is the way that should work.
    return reached[0] ?? results[0] ?? { kind: "silent" };
}

/** Finds out how far a connection to a service's port gets. */
export async function testReach(connection: Connection, port: number): Promise<Reach> {
    const { address } = connection;
    const sshAddress = sshAddressOf(connection);
    await Promise.all([prepareWays(address, connection), prepareWays(sshAddress, connection)]);
    const [service, sshd] = await limitTests(() =>
        Promise.all([testPort(connection, address, port), testPort(connection, sshAddress, connection.port ?? 22)]),
    );
    if (service.kind !== "silent" || sshd.kind !== "reached") return service;
    if (sshAddress !== address)
        return { kind: "blocked", reason: `the host answers at ${sshAddress}, but not at ${address}:${port}` };
    // A host that is up refuses connections to a closed port.
    return { kind: "blocked", reason: `the host answers, but a firewall on the way drops connections to port ${port}` };
}
