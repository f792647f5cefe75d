import type { Size } from "../../../../workloads/workQueue/program/sizes";
import { describeWorkerTask } from "../../../../workloads/workQueue/program/task";
import { describeWorkerEnvironment } from "../../../../workloads/workQueue/program/workerEnvironment";
import { createConfig, SAME, toManager } from "./samples";

const SETTINGS = {
    container: { image: "sim:1" },
    environment: { B: "2", A: "1" },
    volumes: [{ host: "/data" }, { host: "/cvmfs" }],
};
const digestOf = (changes: object): string =>
    describeWorkerEnvironment(createConfig({ ...SETTINGS, ...changes }), "p").digest;

test("workers get the digest, which runs have recorded and later releases must keep", () => {
    const config = createConfig(SETTINGS);
    const { command } = describeWorkerTask("small.1.p", "p", config.sizes[0] as Size, config, toManager(SAME));
    expect(command?.environment?.variables).toContainEqual({ name: "WORKER_ENVIRONMENT", value: "05c64cf57b67" });
});

test.each<[object, boolean]>([
    [{ container: { image: "sim:2" } }, true],
    [{ projectWorkers: [{ projects: "p", container: { image: "sim:2" } }] }, true],
    [{ environment: { A: "1", B: "3" } }, true],
    [{ volumes: [{ host: "/data", container: "/in" }, { host: "/cvmfs" }] }, true],
    [{ projectWorkers: [{ projects: "other", container: { image: "sim:2" } }] }, false],
    [{ environment: { A: "1", B: "2" }, volumes: [{ host: "/cvmfs", container: "/cvmfs" }, { host: "/data" }] }, false],
    [{ idleSec: 5, hostCache: "/cache", worker: "/opt/worker" }, false],
])("%j changes the digest: %p", (changes, isChanged) => {
    expect(digestOf(changes) !== digestOf({})).toBe(isChanged);
});
