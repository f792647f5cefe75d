import { readFileSync } from "node:fs";
import { replaceHostKeys, sshArguments } from "../../../clients/ssh/arguments";
import type { Connection } from "../../../clients/ssh/connection";
import { explainFailure } from "../../../clients/ssh/failure";

const connection = {
    address: "10.0.0.1",
    port: 2222,
    user: "ops",
    privateKeyFile: "/k",
    knownHostsFile: "/h",
    proxyJump: "bastion",
};

describe("the arguments of ssh", () => {
    test("check host keys, ask no questions, and give up on a dead host", () => {
        const text = sshArguments(connection).join(" ");
        expect(text).toContain("-o BatchMode=yes -o StrictHostKeyChecking=yes -o ConnectTimeout=10");
        expect(text).toContain("-o UserKnownHostsFile=/h -i /k -o IdentitiesOnly=yes -o ProxyCommand=");
        expect(text).toMatch(/ -p 2222 -l ops 10\.0\.0\.1$/);
    });

    const proxyOf = (target: Connection): string =>
        sshArguments(target)
            .find((argument) => argument.startsWith("ProxyCommand="))
            ?.replace(/^.*ServerAliveCountMax=3 /, "") ?? "";

    test("add the host's files to the user's own for a bastion, whose key is checked too", () => {
        expect(proxyOf(connection)).toBe(
            `-o 'UserKnownHostsFile=/h ~/.ssh/known_hosts ~/.ssh/known_hosts2' -i /k bastion -W '[%h]:%p'`,
        );
        expect(
            sshArguments(connection)
                .join(" ")
                .match(/StrictHostKeyChecking=yes/g),
        ).toHaveLength(2);
        expect(proxyOf({ address: "h", proxyJump: "a@far,ops@gate:2200" })).toBe(
            "-J a@far -p 2200 -l ops gate -W '[%h]:%p'",
        );
    });

    test("use the connection of a host that serves as the bastion, and quote its paths", () => {
        const jump = {
            host: "gate1",
            address: "10.9.0.1",
            user: "ops",
            privateKeyFile: "/my key's/100%",
            hostKeys: [],
        };
        expect(proxyOf({ address: "10.0.0.1", jump })).toBe(
            `-o 'IdentityFile="/my key'\\''s/100%%%%"' -o IdentitiesOnly=yes -p 22 -l ops 10.9.0.1 -W '[%h]:%p'`,
        );
    });

    test("contain no keys and files by default", () => {
        expect(sshArguments({ address: "h" }).join(" ")).not.toMatch(/-i|UserKnownHostsFile|Proxy/);
    });

    test("contain the new keys of a recreated bastion", () => {
        const jump = { host: "gate2", address: "10.9.0.2", hostKeys: ["ssh-ed25519 OLD"] };
        const before = proxyOf({ address: "10.0.0.1", jump });
        replaceHostKeys("gate2", ["ssh-ed25519 NEW"]);
        const after = proxyOf({ address: "10.0.0.1", jump });
        const readKeys = (text: string): string =>
            readFileSync(/UserKnownHostsFile=(\S+)/.exec(text)?.[1] ?? "", "utf8");
        expect([readKeys(before), readKeys(after)]).toEqual(["* ssh-ed25519 OLD\n", "* ssh-ed25519 NEW\n"]);
    });
});

describe("a failure of ssh", () => {
    test("with the bastion's key is not a failure with the host's key", () => {
        const jump = { host: "gate1", address: "10.9.0.1" };
        const stderr = "Host key verification failed.\r\nConnection closed by UNKNOWN port 65535\r\n";
        const target = { address: "10.0.0.1", hostKeys: ["k"], jump };
        const { reason, hasOtherHostKey } = explainFailure(target, stderr);
        expect(reason).toMatch(/through the bastion gate1 \(Host key verification failed/);
        expect(hasOtherHostKey).toBeUndefined();
        expect(explainFailure(target, "Host key verification failed.").hasOtherHostKey).toBe(true);
    });

    test.each([
        ["ops@10.0.0.1: Permission denied (publickey).", /does not accept \/k/, /authorized_keys/],
        ["Host key verification failed.", /host key of 10.0.0.1 is not the one in \/h/, /reinstalled/],
        [
            "No ED25519 host key is known for [10.0.0.1]:2222 and you have requested strict checking.\r\nHost key verification failed.\r\n",
            /^\/h has no key of 10.0.0.1$/,
            /record it: ssh-keyscan -t ed25519 -p 2222 10.0.0.1 >> \/h$/,
        ],
        [
            "no such identity: /k: No such file or directory\r\nops@10.0.0.1: Permission denied (publickey).\r\n",
            /there is no key file \/k/,
            /privateKeyFile/,
        ],
        [
            "ssh: connect to host 10.0.0.1 port 2222: Connection timed out",
            /cannot reach ops@10.0.0.1:2222/,
            /power, network/,
        ],
        ["ssh: connect to host 10.0.0.1 port 2222: No route to host", /cannot reach/, /power, network/],
        ["Timeout, server 10.0.0.1 not responding.", /cannot reach/, /power, network/],
        ["an unknown error", /^an unknown error$/, /^$/],
    ])("has a reason and a fix: %j", (stderr, reason, fix) => {
        const failure = explainFailure(connection, stderr);
        expect(failure.reason).toMatch(reason);
        expect(failure.fix ?? "").toMatch(fix);
    });

    test("a host on a network that this machine cannot reach does not count as down", () => {
        const explain = (reason: string) =>
            explainFailure(connection, `ssh: connect to host 10.0.0.1 port 2222: ${reason}`);
        expect(explain("No route to host").isSilent).toBe(true);
        expect(explain("Network is unreachable")).toEqual({
            reason: expect.stringContaining("cannot reach ops@10.0.0.1:2222") as string,
            fix: "connect to the site's network, or name a bastion",
        });
    });
});
