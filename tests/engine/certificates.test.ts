/** The site's own authority on the real engine: certificates are renewed by time, and their keys are nowhere in plain text. */
import { LAB, Stack } from "./stack";

const stack = Stack.deployedLab();
/** Six hosts with Mesos, three with ZooKeeper and two with Marathon. */
const SERVERS = 11;
let keys: string[];

/** The middle of each private key in the state: its first letters are the same in all. */
const readKeys = (): string[] =>
    Object.values(stack.readSecrets()).flatMap((text) =>
        text.includes("PRIVATE KEY") ? (text.split("\n")[2] ?? "") : [],
    );
const findKeys = (text: string): string[] => keys.filter((key) => text.includes(key));

beforeAll(() => {
    stack.declare({
        ...LAB,
        marathon: { members: ["bm[1-2]"], package: { name: "marathon" } },
        discovery: { hosts: ["bm3"] },
        certificates: { days: 90 },
    });
    stack.deploy();
    stack.done();
    keys = readKeys();
});
afterAll(() => stack.remove());

test("private keys are secrets in the state, and the authority's certificate is an output", () => {
    expect(keys.map((key) => key.length > 20)).toEqual(Array(1 + SERVERS).fill(true));
    expect(findKeys(stack.readState())).toEqual([]);
    expect(stack.readState()).toMatch(/"authorities": ?"-----BEGIN CERTIFICATE-----/);
});

test("after two thirds of a certificate's life, the preview says why the servers restart, and up restarts the leader last", () => {
    stack.setDays(61);
    const { text } = stack.preview();
    expect(text).toContain("a new key and certificate: 28 days are left of a lifetime of 90 days");
    for (const host of ["bm1", "bm2"])
        expect(text).toContain(`${host}: restarts marathon.service, tasks keep running (/etc/marathon/`);
    // Each certificate, and as many services.
    expect(text).toContain(`${2 * SERVERS} to update`);
    expect(findKeys(text)).toEqual([]);
    expect(stack.done()).toEqual([]);

    stack.deploy("--refresh");
    expect(stack.done().filter((step) => step.includes("marathon"))).toEqual([
        "converge marathon bm1",
        "converge marathon bm2",
    ]);
    expect(findKeys(stack.readState())).toEqual([]);
    expect(findKeys(readKeys().join())).toEqual([keys[0]]);
});
