/** Compares the ports that the site declares with the sockets on its hosts. */
import { includesNumber, parseRange } from "../../../common/ranges";
import { planSite } from "../../../site";
import { hostUses } from "../../../site/checks/hostUses";
import { valueOf } from "../../../site/ports";
import { HOSTS, on } from "./hosts";
import { readDeclared } from "./stack";

const SSH_PORT = 22;
/** Linux gives ports from here on to programs that ask for any, such as executors and the JVM's management agent. */
const FIRST_EPHEMERAL_PORT = 32_768;
/** In /proc/net/tcp and tcp6: 127.0.0.0/8, also mapped to IPv6, and ::1. */
const LOOPBACK = /^(0{16}FFFF0000)?\w{6}7F$|^0{24}01000000$/;

/** The TCP ports on which a host listens to other hosts. @param limit by default, only fixed ports count */
export async function listeningPorts(host: string, limit = FIRST_EPHEMERAL_PORT): Promise<number[]> {
    const table = await on(host, "cat /proc/net/tcp /proc/net/tcp6 2>/dev/null; true");
    const ports = [...table.matchAll(/^ *\d+: (\w+):(\w+) \S+ 0A /gm)]
        .filter(([, address = ""]) => !LOOPBACK.test(address))
        .map(([, , port = ""]) => Number.parseInt(port, 16));
    return [...new Set(ports)].filter((port) => port !== SSH_PORT && port < limit);
}

/** Nothing listens on a port that the site does not declare for its host. */
export async function expectOnlyDeclaredPorts(): Promise<void> {
    const result = planSite(readDeclared());
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    const uses = hostUses(result.site);
    for (const host of HOSTS) {
        const declared = uses
            .filter((use) => use.host === host)
            .flatMap(({ ports }) => ports.flatMap((port) => valueOf(port) ?? []))
            .map((value) => (typeof value === "number" ? ([value, value] as const) : parseRange(value)));
        const listening = await listeningPorts(host);
        expect(listening).not.toEqual([]);
        expect({ host, undeclared: listening.filter((port) => !includesNumber(declared, port)) }).toEqual({
            host,
            undeclared: [],
        });
    }
}
