/** The address that a host with a DNS name reports for its certificates. This machine is the host, with a `getent` of the test's own. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { networkInterfaces, tmpdir } from "node:os";
import { join } from "node:path";
import type { Connection } from "../../../clients/ssh/connection";
import type { Ssh } from "../../../clients/ssh/ssh";
import { ownAddressFinder } from "../../../provider/host/ownAddress";

const dir = mkdtempSync(join(tmpdir(), "own-address-"));
afterAll(() => rmSync(dir, { recursive: true }));

const runCommand = jest.fn<ReturnType<Ssh["runCommand"]>, Parameters<Ssh["runCommand"]>>(
    (_host, _connection, command, { stdin }) => {
        const env = { ...process.env, PATH: `${dir}:${process.env["PATH"] ?? ""}` };
        return Promise.resolve(execFileSync("sh", ["-c", command], { input: stdin, env, encoding: "utf8" }));
    },
);
const find = ownAddressFinder({ runCommand, fetchHostKeys: () => Promise.resolve([]) });
const named = (address: string) => ({ host: "m1", connection: { address } as Connection });

function resolveTo(...addresses: string[]): void {
    writeFileSync(join(dir, "getent"), `#!/bin/sh\nprintf '%s STREAM m1\\n' ${addresses.join(" ")}\n`, { mode: 0o755 });
}

const own = Object.values(networkInterfaces())
    .flat()
    .find((one) => one?.family === "IPv4" && !one.internal)?.address;

(own === undefined ? test.skip : test)("it is the first one that is not a loopback address", async () => {
    resolveTo("127.0.1.1", own ?? "");
    expect(await find(named("m1.example.org"))).toBe(own);
});

test("a name without such an address is refused with the fix", async () => {
    resolveTo("127.0.1.1");
    await expect(find(named("m1.example.org"))).rejects.toThrow(/does not resolve m1\.example\.org[^]*\/etc\/hosts/);
});

test("the host is not asked while this machine finds the same address", async () => {
    runCommand.mockClear();
    expect(await find(named("localhost"), "127.0.0.1")).toBe("127.0.0.1");
    expect(runCommand).not.toHaveBeenCalled();
});
