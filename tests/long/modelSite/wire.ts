/** Searches the traffic of the lab's network for the model site's secrets. */
import { Capture } from "../../e2e/support/capture";
import { readHeldSecrets } from "../../e2e/support/model/heldSecrets";
import type { Model } from "../../e2e/support/model/model";
import { hostOf, mesos, readField, readProduction, runJob, tryMesos, until } from "../../e2e/support/model/modelStack";
import { onHost, scratch } from "../../e2e/support/model/surroundings";

export const ZOOKEEPER_PORT = 2181;

export function startCapture(model: Model): Promise<Capture> {
    // SSH and the packages are most of the traffic. The model's forge and S3 use HTTPS, and the lab's do not.
    const outside = [
        readField("workloads.builds.checks.o2.api"),
        readField("pages.login.tarball.source"),
        model.s3.endpoint,
    ];
    return Capture.start(scratch("bridge.pcap"), [22, ...outside.map((url) => new URL(String(url)).port)]);
}

/** Runs the verbs that send secrets, and ends the capture. */
export async function expectNoSecretsOnWire(model: Model, capture: Capture): Promise<void> {
    await until("a job has uploaded its result", async () =>
        expect((await readProduction()).tasks.done).toBeGreaterThan(0),
    );
    // A backup refuses an empty home folder.
    for (const user of ["heavy-flavour", "jets"])
        await onHost(hostOf(`analysis.users.${user}`), `echo note >/srv/analysis/${user}/note`);
    expect((await tryMesos("why minimum-bias")).text).toContain("tasks done");
    expect((await tryMesos("status")).text).toMatch(/^expiry: first of 8 page certificates/m);
    for (const line of ["backup", "tasks minimum-bias", "build tagged --promote v1"]) await mesos(line);
    await runJob("cvmfs.probe");
    const { [ZOOKEEPER_PORT]: atZooKeeper = [], ...elsewhere } = await capture.find(
        await readHeldSecrets(model.secrets),
    );
    expect(elsewhere).toEqual({});
    expect(atZooKeeper).toContain("zookeeper-digest");
    expect(atZooKeeper.filter((name) => !name.includes("zookeeper"))).toEqual([]);
    expect(await mesos("check")).toMatch(/^Secrets that cross the network in plain text:\n {2}ZooKeeper's passwords/m);
}
