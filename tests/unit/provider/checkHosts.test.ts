import type { Ssh } from "../../../clients/ssh/ssh";
import { HostUnreachableError } from "../../../common/errors";
import { type CheckedHost, checkHosts, listOtherConnections } from "../../../provider/functions/checkHosts";

/** The addresses of each machine. */
const MACHINES = [["10.0.0.1", "10.0.5.1", "w1.lan"], ["10.0.0.2"], ["10.0.0.3", "nat.lan"]];

const hostOf = (
    role: CheckedHost["role"],
    host: string,
    address: string,
    more: Partial<CheckedHost> = {},
): CheckedHost => ({
    host,
    address,
    role,
    connection: { address },
    kinds: ["mesosAgent"],
    ...more,
});

async function check(...hosts: CheckedHost[]) {
    const asked: string[] = [];
    const runCommand: Ssh["runCommand"] = (host, { address, sshAddress = address }, _command, { step, stdin }) => {
        asked.push(host);
        const all = MACHINES.find((one) => one.includes(sshAddress))?.filter((one) => one.startsWith("10."));
        if (all === undefined) return Promise.reject(new HostUnreachableError(host, step, "down"));
        const lacksOwn = !stdin.includes('identify_machine(json.loads("null"))') && !all.includes(address);
        return Promise.resolve(JSON.stringify({ id: all[0], isSetUp: all.length > 1, addresses: { all, lacksOwn } }));
    };
    const result = await checkHosts({ runCommand } as Ssh)({ cluster: "lab", hosts: JSON.stringify(hosts) });
    return { ...result, asked };
}

const w2 = hostOf("staying", "w2", "10.0.0.2");
const twin = hostOf("new", "twin", "10.0.5.1");

test.each([
    ["staying", "10.0.0.1", "declare it as one host"],
    ["staying", "w1.lan", "declare it as one host"],
    ["new", "10.0.0.1", "declare it as one host"],
    ["leaving", "10.0.0.1", "remove w1 and run up"],
] as const)("a machine that is %s as %s cannot be added under another address", async (role, address, fix) => {
    const result = await check(hostOf(role, "w1", address), w2, twin);
    const fault = `w1 \\(${address}\\) and twin \\(10.0.5.1\\) are the same machine.*\\n  fix: ${fix}`;
    expect(result).toMatchObject({ faults: [expect.stringMatching(fault)] });
    expect(result.asked).not.toContain("w2");
});

test("a blank machine is added without asking the others, and one that is down is left to other checks", async () => {
    const added = [hostOf("new", "w3", "10.0.0.3"), hostOf("new", "w9", "10.0.0.9")];
    const result = await check(hostOf("staying", "w1", "w1.lan"), w2, ...added);
    expect(result).toEqual({ faults: [], warnings: [], asked: ["w3", "w9"] });
});

test("the second name of a machine may leave, and its deletion learns of the first", async () => {
    const result = await check(hostOf("staying", "w1", "10.0.0.1"), { ...twin, role: "leaving" });
    expect(result).toMatchObject({ faults: [] });
    expect(listOtherConnections({ cluster: "lab", host: "twin" })).toEqual([{ address: "10.0.0.1" }]);
});

test.each([
    [{}, 1, 0],
    [{ kinds: ["loadBalancer"] }, 0, 1],
    [{ hasSetup: true }, 0, 0],
])("a translated address with %j gives %i faults and %i warnings", async (more, faults, warnings) => {
    const connection = { address: "10.9.0.3", sshAddress: "nat.lan" };
    const text = expect.stringContaining(
        "w3: preflight: no interface of the host has its address 10.9.0.3 (it has 10.0.0.3)",
    ) as unknown;
    expect(await check(hostOf("new", "w3", "10.9.0.3", { connection, ...more }))).toMatchObject({
        faults: Array(faults).fill(text),
        warnings: Array(warnings).fill(text),
    });
});
