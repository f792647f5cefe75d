import { ROOT } from "../e2e/support/places";
import { must } from "../e2e/support/processes";
import { MESOS_DIR } from "./cluster";

/** Compiles the tests' scheduler, fetches the libraries of Marathon, Metronome and Spark, and unpacks the lab's Mesos. */
export default async function globalSetup(): Promise<void> {
    const goals = ["clean", "test-compile", "dependency:copy-dependencies", "dependency:copy@older"];
    const [built] = await Promise.all([
        must(process.execPath, ["lab/mesos.mjs"], { cwd: ROOT }),
        must("mvn", ["-q", "-B", "-f", "programs/driver", ...goals], { cwd: ROOT }),
    ]);
    await must("dpkg-deb", ["--extract", built.trim().split("\n").at(-1) ?? "", MESOS_DIR]);
}
