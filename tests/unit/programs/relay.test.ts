/** tests/driver has the relay with real sockets and masters. These are the rows that it cannot produce at will. */
import { findOwner } from "../../../programs/relay/localUser";

const [CLIENT, RELAY] = ["0100007F:9C40", "0100007F:01F9"];
const MAPPED = "0000000000000000FFFF0000";

const row = (local: string, remote: string, { state = "01", uid = 1000, inode = 4711 } = {}): string =>
    `   3: ${local} ${remote} ${state} 00000000:00000000 00:00000000 00000000  ${uid}        0 ${inode} 1`;

test.each([
    ["an IPv4 client", row(CLIENT, RELAY), 1000],
    ["a client with a mapped address", row(MAPPED + CLIENT, MAPPED + RELAY), 1000],
    ["the relay's own end", row(RELAY, CLIENT), undefined],
    ["a client that has closed its socket", row(CLIENT, RELAY, { state: "05", uid: 0, inode: 0 }), undefined],
    ["a socket without a process", row(CLIENT, RELAY, { uid: 0, inode: 0 }), undefined],
    ["the same port at another address", row("0200007F:9C40", RELAY), undefined],
    ["the same port towards another server", row(CLIENT, "0100007F:01FA"), undefined],
])("the owner of %s", (_title, table, uid) => {
    expect(findOwner(table, 40_000, 505)).toBe(uid);
});
