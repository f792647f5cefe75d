/** Runs test_durability.py. */
import { join } from "node:path";
import { runProcess } from "../../../../common/process";
import { PROJECT_DIR } from "../../../../common/project";
import { hostTest } from "../../../support/hostTest";

hostTest("python3")("the manager records nothing that a power cut could lose", async () => {
    const { code, stderr } = await runProcess("python3", ["-B", "-m", "unittest", "test_durability"], {
        cwd: __dirname,
        env: { ...process.env, PYTHONPATH: join(PROJECT_DIR, "workloads", "campaigns", "program") },
        timeoutSec: 60,
    });
    expect(stderr).toMatch(/^Ran [1-9]\d* tests .*\n\nOK$/m);
    expect(code).toBe(0);
});
