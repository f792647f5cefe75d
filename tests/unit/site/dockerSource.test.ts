/** The warning about pools that use Docker without installing it. */
import { changed, warningsOf } from "./sites";

const pool = (host: string, packages: string[] = []) => ({
    hosts: [host],
    resources: { cpus: 4, memMiB: 4096, diskMiB: 10000 },
    containerizers: ["docker", "mesos"],
    packages,
});

test("pools that need the same fix share one warning", () => {
    const site = changed({ pools: { a: pool("bm4"), b: pool("bm5", ["docker.io"]), c: pool("bm6") } });
    const warnings = warningsOf(site).filter(({ code }) => code === "DOCKER_SOURCE");
    expect(warnings.map(({ path }) => path)).toEqual(["pools.a.containerizers"]);
    expect(warnings[0]?.message).toMatch(/; the same goes for c$/);
});
