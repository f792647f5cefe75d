/** One installation of CCTools for a site, and warnings about several. */
import { DeployedPackages } from "../../../../site/deployed/packages";
import { listServices } from "../../../../site/plan/services";
import { checkMixedVersions } from "../../../../workloads/campaigns/mixedVersions";
import { readConfig } from "../../../../workloads/workQueue/program/settings";
import { chooseWorkerProgram } from "../../../../workloads/workQueue/program/workerProgram";
import { serviceInputs } from "../../../support/serviceInputs";
import { planOf, textOf, type Tree } from "../../site/sites";
import { campaignWith, pass1, planWith, settingsOf, siteWith } from "./sites";

const queue = "workloads workQueue";
const named = { [`${queue} cctools`]: "/opt/cctools/", "pools relval packages": [] };
const container = { image: "i@sha256:0", containerizer: "mesos" };

test("catalogs and campaigns use the named installation in place of packages", () => {
    const plan = planOf(siteWith(named));
    expect(JSON.stringify([listServices(plan), plan.warnings])).not.toMatch(/coop-computing|python3-workqueue/);
    expect(textOf(plan.workloads.workQueue?.catalogs ?? [], "/etc/systemd/system/workqueue-catalog.service")).toContain(
        "ExecStart=/opt/cctools/bin/catalog_server ",
    );
    expect(settingsOf(campaignWith("pilot", named)).python).toBe("/opt/cctools/bin/python3");
});

test.each<[Tree, string, string]>([
    [{}, "/opt/cctools/bin/work_queue_worker", "/opt/cctools/bin/vine_worker"],
    [{ [`${queue} worker`]: "work_queue_worker" }, "work_queue_worker", "/opt/cctools/bin/vine_worker"],
    [{ [`${queue} container`]: container }, "work_queue_worker", "vine_worker"],
    [{ [`${queue} projectWorkers`]: [{ projects: "p", container }] }, "work_queue_worker", "vine_worker"],
])("with %j, the workers are %s and %s", (changes, worker, vineWorker) => {
    const { workQueue } = planOf(siteWith({ ...named, ...changes })).workloads;
    const config = readConfig(textOf(workQueue?.members ?? [], "/etc/mesos-workqueue/config.json"));
    expect(chooseWorkerProgram(config, "p").command).toBe(worker);
    expect(chooseWorkerProgram(config, "p", "TaskVine").command).toBe(vineWorker);
});

describe("a preview", () => {
    const versions = { store1: "1:7.14.5-1", worker01: "9.9-2+b4", worker02: "7.16.4-1.el9" };
    const recorded = Object.entries(versions).map(([host, version]) => ({
        urn: host,
        type: "mesos:index:HostConfig",
        inputs: serviceInputs({ host }),
        outputs: { packages: { "coop-computing-tools": version } },
    }));
    const software = new DeployedPackages(recorded, { worker03: "Debian GNU/Linux 12 (bookworm)" });

    function listWarnings(changes: Tree): string[] {
        const result = planWith({ [pass1]: undefined, ...changes });
        if ("issues" in result) throw new Error(JSON.stringify(result.issues));
        return checkMixedVersions(result.site, result.plan, software).map(({ message }) => message);
    }

    test("names the agents that have, or would get, a package that does not fit", () => {
        expect(listWarnings({})).toEqual([
            "its CCTools on store1 (7.14) cannot use the workers on worker01, worker03 (Debian's 9.9)",
        ]);
    });

    test("names a worker from another installation", () => {
        expect(listWarnings({ [`${queue} worker`]: "/sw/worker" })).toEqual([expect.stringContaining("/sw/worker")]);
    });

    test("ignores packages that are not used", () => {
        expect(listWarnings({ [`${queue} cctools`]: "/opt/cctools" })).toEqual([]);
        expect(listWarnings({ [`${queue} container`]: container })).toEqual([]);
    });
});
