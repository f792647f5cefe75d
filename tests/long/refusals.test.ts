/** What cannot work is refused with one clear error, before anything is touched. */
import { join } from "node:path";
import { addressOf, fingerprint, HOSTS, invocations, lab, on, QUORUM } from "../e2e/support/hosts";
import { copyDir } from "../e2e/support/places";
import { must } from "../e2e/support/processes";
import { healthy } from "../e2e/support/site";
import { declare, failingUp, refusedPreview, type Site } from "../e2e/support/stack";
import { resetLab } from "../e2e/support/startingPoints";

/** Puts a new host into a pool of its own or into another one. */
function withHost(site: Site, name: string, pool: string, more: Record<string, unknown> = {}): void {
    site.hosts[name] = { kind: "bareMetal", address: addressOf(name), ...more };
    site.pools[pool]?.hosts.push(name);
}

/** The rules of the running hosts follow the declaration first, before a new host or a quorum's change is refused. */
const fingerprintWithoutRules = async (host: string): Promise<string> =>
    (await fingerprint(host)).replace(/^.*firewall.*\n/gm, "");

/** `running`: the hosts whose services must all go on. */
async function untouched(
    hosts: readonly string[],
    work: () => Promise<void>,
    running: readonly string[] = HOSTS,
    read = fingerprint,
): Promise<void> {
    // A master may restart by itself when a ZooKeeper member dies.
    const isQuorumWhole = QUORUM.every((host) => running.includes(host));
    const readLives = async () =>
        Object.entries(await invocations(running))
            .filter(([unit]) => isQuorumWhole || !unit.endsWith("/mesos-master"))
            .sort();
    const [prints, lives] = [await Promise.all(hosts.map(read)), await readLives()];
    await work();
    expect(await Promise.all(hosts.map(read))).toEqual(prints);
    expect(await readLives()).toEqual(lives);
}

/** The lines in which the engine reports what went wrong. */
function errorsOf(text: string): string[] {
    return text.split("\n").filter((line) => /^\s*error: /.test(line) && !/update failed|preview failed/.test(line));
}

test("a key that a host does not accept, and a host that is out of reach: each is named, the others are untouched", async () => {
    const key = join(copyDir(), "wrong_key");
    await must("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
    await untouched(["bm4", "bm5"], async () => {
        declare((site) => {
            const net = addressOf("bm1").replace(/\d+$/, "");
            delete site.hosts["bm[4-6]"];
            Object.assign(site.hosts, {
                bm4: { kind: "bareMetal", address: `${net}14`, zone: "zone-a", ssh: { privateKeyFile: key } },
                "bm[5-6]": { kind: "bareMetal", address: `${net}[15-16]`, zone: ["zone-b", "zone-c"] },
            });
            // Something to do, so that both are asked.
            Object.assign(site.pools["build"] ?? {}, { gcDelayHours: 88, maxUnreachable: 0 });
        });
        await lab("partition", "bm5");
        const text = await failingUp().finally(() => lab("heal", "bm5"));
        expect(text).toContain(`bm4: preflight: root@${addressOf("bm4")}:22 does not accept ${key}`);
        expect(text).toMatch(/fix: add the public key to authorized_keys there/);
        expect(text).toMatch(new RegExp(`bm5: preflight: cannot reach root@${addressOf("bm5")}:22`));
        expect(text).toMatch(/fix: check power, network and sshd of the host/);
        expect(errorsOf(text)).toHaveLength(2);
        expect(text).not.toMatch(/^\s+at .*\.js:\d+/m);
    });
});

test("a full disk and a system that is not supported are found before anything is installed", async () => {
    await resetLab();
    // One by one: hosts are made under a lock.
    await lab("add", "bm8", "--disk", "300M");
    await lab("add", "bm9", "--os", "alma9");
    const read = (host: string) => (HOSTS.includes(host) ? fingerprintWithoutRules(host) : fingerprint(host));
    const addHosts = async () => {
        // After the first listing: on a full disk, overlayfs cannot open directories that it has not seen yet.
        await lab("fill-disk", "bm8");
        declare((site) => withHost(site, "bm8", "build"));
        const text = await failingUp();
        expect(text).toMatch(
            /bm8: preflight: .*\/var\/lib\/mesos\S* has \d+ MiB free, \d+ MiB are needed; free some space/,
        );
        expect(errorsOf(text)).toHaveLength(1);
        declare((site) => withHost(site, "bm9", "relval"));
        expect(await failingUp()).toMatch(
            /bm9: preflight: the host runs AlmaLinux 9\.4 .*: its distribution of Mesos is a Debian package/,
        );
    };
    await untouched(["bm8", "bm9", ...HOSTS], addHosts, HOSTS, read);
});

describe("a declaration that would cost the quorum", () => {
    beforeAll(resetLab);

    test("one master instead of three is refused by preview and by up, and the masters' ports stay filtered", async () => {
        declare((site) => (site.masters.members = ["bm1"]));
        const refusal = /MASTER_LOG_LOST.*only 1 of the present masters remain/s;
        await untouched(QUORUM, async () => expect(await refusedPreview()).toMatch(refusal));
        await untouched(QUORUM, async () => expect(await failingUp()).toMatch(refusal), HOSTS, fingerprintWithoutRules);
        expect(await on("bm2", "nft list chain inet pulumi_mesos_lab input")).toMatch(/\b5050\b.* goto refuse/);
    });

    test("a member that is taken out while another one is down is refused, and stays", async () => {
        await healthy();
        await lab("power-cut", "bm2");
        await untouched(
            ["bm1", "bm3"],
            async () => {
                declare((site) => {
                    delete site.zookeeper.members["bm3"];
                    site.zookeeper["allowEven"] = true;
                });
                const text = await failingUp();
                expect(text).toMatch(new RegExp(`bm2: preflight: cannot reach root@${addressOf("bm2")}:22`));
                expect(text).toContain("bm1: not changed: the rollout of zookeeper stopped at bm2 (preflight)");
                expect(text).not.toMatch(/bm3: .*(stopped and disabled|removed)/);
            },
            HOSTS.filter((host) => host !== "bm2"),
            fingerprintWithoutRules,
        );
    });
});
