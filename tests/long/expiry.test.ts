/** Nobody has run `up` for too long, on a site that asks for short-lived certificates. */
import { agentIds, zookeeperMode } from "../e2e/support/endpoints";
import { AGENTS, on, QUORUM } from "../e2e/support/hosts";
import { DAY_SEC, setPluginClockBack } from "../e2e/support/pastClock";
import { keyFile, setUpBackups } from "../e2e/support/rebuild";
import { healthy } from "../e2e/support/site";
import { declare, up, upWith } from "../e2e/support/stack";
import { asProgram, resetLab, startFrom } from "../e2e/support/startingPoints";
import { eventually } from "../e2e/support/steps";
import { mustVerb, tryVerb } from "../e2e/support/verbs";

startFrom(asProgram());

/** Long enough for the rollout that installs the certificates, and for a backup. */
const LIFE_SEC = 300;

/** The plugin issues certificates for a day, and believes that it is yesterday. @returns the agents' ids */
async function deployExpiring(): Promise<Record<string, string>> {
    const backup = await setUpBackups();
    declare((site) => Object.assign(site, { certificates: { days: 1 }, backup }));
    await upWith({ env: setPluginClockBack(DAY_SEC - LIFE_SEC) });
    await healthy();
    return agentIds();
}

async function awaitExpiry(): Promise<void> {
    const check =
        "for file in /etc/*/*tls-certificate.pem /etc/*/tls-server.pem; do openssl x509 -checkend 0 -in $file; done; true";
    const haveExpired = async () => {
        const answers = await Promise.all([...QUORUM, ...AGENTS].map((host) => on(host, check)));
        return answers.every((text) => text.includes("will expire") && !text.includes("will not")) || undefined;
    };
    await eventually("all certificates have expired", haveExpired, { timeoutSec: LIFE_SEC, everyMs: 10_000 });
}

async function expectRecovered(ids: Record<string, string>): Promise<void> {
    await healthy();
    expect(await agentIds()).toEqual(ids);
    await up("--refresh", "--expect-no-changes");
}

test("one restore rebuilds the masters from a backup whose certificates have expired, and keeps the agents", async () => {
    const ids = await deployExpiring();
    await mustVerb("backup");
    await awaitExpiry();
    const loseData =
        "systemctl stop zookeeper mesos-master && rm -r /var/lib/zookeeper/version-2 /var/lib/mesos/master/replicated_log";
    await Promise.all(QUORUM.map((host) => on(host, loseData)));
    expect((await tryVerb("restore", "-i", keyFile(), "--check")).text).toContain("renew 9 certificates");
    await mustVerb("restore", "-i", keyFile());
    await expectRecovered(ids);
});

test("one up brings three masters and their ensemble back after all certificates have expired", async () => {
    await resetLab();
    const ids = await deployExpiring();
    await awaitExpiry();
    // Open connections outlive their certificates.
    await Promise.all(QUORUM.map((host) => on(host, "systemctl restart zookeeper mesos-master && sleep 30")));
    expect(await Promise.all(QUORUM.map(zookeeperMode))).not.toContain("leader");
    await up();
    await expectRecovered(ids);
});
