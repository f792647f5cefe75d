/** Settings that no example and no other test uses: each must reach a file on a host. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { changed, planOf, smallSite, type Tree } from "./sites";

const readExample = (file: string): Tree =>
    (parse(readFileSync(join(__dirname, "../../../tests/sites", file), "utf8")) as { config: Record<string, Tree> })
        .config["pulumi-mesos:site"] ?? {};

const textOf = (site: Tree): string => JSON.stringify(planOf(site)).replaceAll("\\n", "\n").replaceAll('\\"', '"');

test.each<[string, unknown, string]>([
    ["distribution binDir", "/opt/mesos/bin", "/opt/mesos/bin/mesos-master"],
    ["distribution launcherDir", "/opt/mesos/libexec", "MESOS_LAUNCHER_DIR=/opt/mesos/libexec"],
    ["zookeeper listenOnAllAddresses", true, "quorumListenOnAllIPs=true"],
    ["masters filterGpuResources", false, "MESOS_FILTER_GPU_RESOURCES=false"],
    ["masters logAutoInitialize", true, "\nMESOS_LOG_AUTO_INITIALIZE=true"],
    ["masters maxCompletedTasksPerFramework", 77, "MESOS_MAX_COMPLETED_TASKS_PER_FRAMEWORK=77"],
    ["masters registryStoreTimeoutSec", 47, "MESOS_REGISTRY_STORE_TIMEOUT=47secs"],
    ["pools work cgroupsEnableCfs", false, "MESOS_CGROUPS_ENABLE_CFS=false"],
    ["pools work enforceDiskQuota", false, "MESOS_ENFORCE_CONTAINER_DISK_QUOTA=false"],
    ["pools work executorRegistrationTimeoutSec", 77, "MESOS_EXECUTOR_REGISTRATION_TIMEOUT=77secs"],
    ["pools work recoveryTimeoutSec", 777, "MESOS_RECOVERY_TIMEOUT=777secs"],
    ["pools work switchUser", false, "MESOS_SWITCH_USER=false"],
    ["monitoring", { hosts: ["bm1"], exporterPort: 9777 }, "127.0.0.1:9777"],
    ["monitoring", { hosts: ["bm1"], keepDays: 77 }, "77d"],
])("%s = %j", (path, value, expected) => {
    expect(textOf(smallSite())).not.toContain(expected);
    expect(textOf(changed({ [path]: value }))).toContain(expected);
});

test.each<[string, string, unknown, string]>([
    ["Pulumi.builds.yaml", "workloads builds store gitPort", 9777, ":9777"],
    ["Pulumi.workloads.yaml", "workloads workQueue catalog lifetimeSec", 777, "--lifetime=777"],
])("%s: %s = %j", (file, path, value, expected) => {
    expect(textOf(readExample(file))).not.toContain(expected);
    expect(textOf(changed({ [path]: value }, readExample(file)))).toContain(expected);
});
