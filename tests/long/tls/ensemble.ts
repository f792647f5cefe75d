/** What ZooKeeper's members show on the ports between them. */
import { zookeeperMode } from "../../e2e/support/endpoints";
import { addressOf, invocation, on, QUORUM, tryOn } from "../../e2e/support/hosts";
import { healthy } from "../../e2e/support/site";
import { eventually } from "../../e2e/support/steps";

export const [PEERS, ELECTION] = [2888, 3888];

export const members = (): Promise<string[]> => Promise.all(QUORUM.map((host) => invocation(host, "zookeeper")));

export async function leader(): Promise<string> {
    return eventually("a member leads", async () => {
        const modes = await Promise.all(QUORUM.map(zookeeperMode));
        return QUORUM.find((_, index) => modes[index] === "leader");
    });
}

/** Whether a port takes the first eight bytes of a member's greeting in plain text, and waits for the rest. */
export async function takesPlain(host: string, port: number): Promise<boolean> {
    const from = QUORUM.find((one) => one !== host) ?? "";
    const program = [
        "import socket",
        `s = socket.create_connection(("${addressOf(host)}", ${port}), 5)`,
        's.sendall(b"\\xff\\xff\\xff\\xff\\xff\\xff\\x00\\x00")',
        "s.settimeout(2)",
        "try: print('closed' if s.recv(1) == b'' else 'answered')",
        "except socket.timeout: print('waits')",
        "except ConnectionError: print('closed')",
    ].join("\n");
    return (await on(from, "python3 -", program)).trim() === "waits";
}

/** On the election port of each member, and on the leader's for its followers. */
export async function plainTaken(): Promise<boolean[]> {
    const all: boolean[] = [];
    for (const host of QUORUM) all.push(await takesPlain(host, ELECTION));
    return [...all, await takesPlain(await leader(), PEERS)];
}

/** What `openssl s_client` prints for a port. */
export function shown(host: string, port: number, ...options: string[]): Promise<string> {
    const from = QUORUM.find((one) => one !== host) ?? "";
    const args = ["-connect", `${addressOf(host)}:${port}`, ...options].join(" ");
    return tryOn(from, `openssl s_client ${args} </dev/null 2>&1`).then(({ text }) => text);
}

/** The serial number and the issuer of the certificate that a port shows. */
export const readSerial = (host: string, port: number): Promise<string> =>
    on(
        host,
        `openssl s_client -connect ${addressOf(host)}:${port} </dev/null 2>/dev/null | openssl x509 -noout -serial -issuer`,
    );

export const serials = (): Promise<string[]> => Promise.all(QUORUM.map((host) => readSerial(host, ELECTION)));

export const issuers = async (): Promise<string[]> => [
    ...new Set((await serials()).map((text) => /Site CA \d/.exec(text)?.[0] ?? text)),
];

/** The authorities that members say they trust. */
export async function trusted(): Promise<string[]> {
    const said = await Promise.all(QUORUM.map((host) => shown(host, ELECTION)));
    return [
        ...new Set(
            said.map((text) => {
                const names = /Acceptable client certificate CA names\n((?:.*CN ?=.*\n)+)/.exec(text)?.[1] ?? "";
                return (names.match(/Site CA \d/g) ?? []).sort().join("+");
            }),
        ),
    ];
}

/** Connections that members have made by TLS since they were started. */
export async function handshakes(): Promise<number[]> {
    const counts = await Promise.all(
        QUORUM.map(async (host) => {
            const id = await invocation(host, "zookeeper");
            return on(host, `journalctl _SYSTEMD_INVOCATION_ID=${id} -o cat | grep -c 'SSL handshake complete'; true`);
        }),
    );
    return counts.map(Number);
}

/** Restarts a follower and then the leader. The others must accept their current certificates. */
export async function restartsWell(): Promise<void> {
    const first = await leader();
    const follower = QUORUM.find((host) => host !== first) ?? "";
    for (const host of [follower, first]) {
        await on(host, "systemctl restart zookeeper.service");
        await eventually(`ZooKeeper on ${host} serves`, () => zookeeperMode(host), { timeoutSec: 60 });
        await healthy();
    }
}
