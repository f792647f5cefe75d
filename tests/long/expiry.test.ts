/** Nobody has run `up` for too long, on a site that asks for short-lived certificates. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { agentIds, zookeeperMode } from "../e2e/support/endpoints";
import { AGENTS, on, QUORUM } from "../e2e/support/hosts";
import { copyDir } from "../e2e/support/places";
import { healthy } from "../e2e/support/site";
import { declare, up, upWith } from "../e2e/support/stack";
import { eventually } from "../e2e/support/steps";

/** Long enough for the rollout that installs the certificates. */
const LIFE_SEC = 300;
jest.setTimeout(1_800_000);

test("one up brings three masters and their ensemble back after all certificates have expired", async () => {
    // The plugin issues certificates for a day, and believes that it is yesterday.
    const clock = join(copyDir(), "yesterday.cjs");
    const shiftMs = (86_400 - LIFE_SEC) * 1000;
    writeFileSync(
        clock,
        `const { now } = Date; if (/plugin\\.js$/.test(process.argv[1])) Date.now = () => now() - ${shiftMs};`,
    );
    declare((site) => (site["certificates"] = { days: 1 }));
    await upWith({ env: { NODE_OPTIONS: `--require=${clock}` } });
    await healthy();
    const ids = await agentIds();

    const check =
        "for file in /etc/*/*tls-certificate.pem /etc/*/tls-server.pem; do openssl x509 -checkend 0 -in $file; done; true";
    const haveExpired = async () => {
        const answers = await Promise.all([...QUORUM, ...AGENTS].map((host) => on(host, check)));
        return answers.every((text) => text.includes("will expire") && !text.includes("will not")) || undefined;
    };
    await eventually("all certificates have expired", haveExpired, { timeoutSec: LIFE_SEC, everyMs: 10_000 });
    // Open connections outlive their certificates.
    await Promise.all(QUORUM.map((host) => on(host, "systemctl restart zookeeper mesos-master && sleep 30")));
    expect(await Promise.all(QUORUM.map(zookeeperMode))).not.toContain("leader");

    await up();
    await healthy();
    expect(await agentIds()).toEqual(ids);
    await up("--refresh", "--expect-no-changes");
});
