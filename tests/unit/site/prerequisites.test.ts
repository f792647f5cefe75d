/** Whatever is taken from the model site's hosts, a warning names it. */
import { join } from "node:path";
import { describeLostWork } from "../../../provider/host/lostWork";
import { buildSystemRequest } from "../../../provider/host/system";
import { findSystemWarnings } from "../../../provider/host/systemChecks";
import { formatIssues, type HostSpec, planSite, planSiteWork } from "../../../site";
import { DeployedPackages } from "../../../site/deployed/packages";
import { loadStack } from "../../../site/load";
import { checkMixedPythons } from "../../../workloads/analysis/mixedPythons";
import { hostConfig, observation } from "../../fakes/host";
import { changed, type Tree } from "./sites";

const root = join(__dirname, "../../..");
const { config, values } = loadStack(join(root, "Pulumi.prod.yaml"));
const PRODUCTION = "workloads productions minimum-bias";

function planModel(changes: Tree = {}) {
    const planned = planSite(changed(changes, structuredClone(config) as Tree));
    if ("issues" in planned) throw new Error(formatIssues(planned.issues));
    return planned;
}

function listWarnings(changes: Tree): string[] {
    const { site, plan } = planModel(changes);
    const result = planSiteWork(site, plan, root, values);
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    return [...plan.warnings, ...result.work.warnings]
        .map(({ code, message }) => /^needs (\S+ on \w+)/.exec(message)?.[1] ?? code)
        .sort();
}

const withCommand = (path: string): Tree => ({
    [`${PRODUCTION} release`]: undefined,
    [`${PRODUCTION} command`]: `/cvmfs/sw.example.org/${path} {seed} {events} {output}`,
});

test.each<[Tree, string[]]>([
    [
        { "pools metal setup": [] },
        ["/cvmfs/sw.example.org", "/opt/cctools/bin/work_queue_worker", "xrdcp"].map(
            (target) => `${target} on alimetal01`,
        ),
    ],
    [
        {
            "pools metal setup": [{ name: "cvmfs", script: "test -e /opt/cctools" }],
            "pools metal packages": ["xrootd-client"],
        },
        [],
    ],
    [{ "masters setup": [] }, ["/opt/dds/DDS_env.sh on alimesos02"]],
    [{ [`${PRODUCTION} host`]: "alimetal03" }, ["/etc/grid-security/proxy.pem on alimetal03"]],
    [{ "workloads analysis software": { python: "/opt/stack/bin/python" } }, ["/opt/stack/bin/python on alimetal01"]],
    [withCommand("O2/v1/sim"), ["CVMFS_PATH"]],
    [withCommand("el9-x86_64/Packages/O2/v1-1/bin/sim"), []],
    [withCommand("el9-$ARCH/Packages/O2/v1-1/bin/sim"), []],
])("%j", (changes, expected) => {
    expect(listWarnings(changes)).toEqual(expected);
});

test("workers in an image need /cvmfs as a volume", () => {
    const image = {
        "workloads workQueue container": { image: `worker@sha256:${"1".repeat(64)}`, containerizer: "mesos" },
    };
    const listCodes = (changes: Tree) => planModel(changes).plan.warnings.map(({ code }) => code);
    expect(listCodes(image)).toContain("CVMFS_VOLUME");
    expect(listCodes({ ...image, "workloads workQueue volumes": [{ host: "/cvmfs" }] })).not.toContain("CVMFS_VOLUME");
});

function toConfig(spec: HostSpec | undefined) {
    if (spec === undefined) throw new Error("the model has no such service");
    return hostConfig(spec.host, spec.service, spec);
}

test("an agent is asked for what its setup should have provided, such as a worker in CVMFS", () => {
    const agent = toConfig(
        planModel({ "workloads workQueue cctools": "/cvmfs/sw.example.org/cctools" }).plan.pools[0]?.agents[0],
    );
    expect(buildSystemRequest(agent).prerequisites).toContain("/cvmfs/sw.example.org/cctools/bin/work_queue_worker");
    const system = {
        absent: ["xrdcp"],
        cgroups: null,
        unmounted: [],
        lacksCurl: false,
        ownName: null,
        haproxyPolicy: null,
        openPorts: null,
    };
    expect(findSystemWarnings(agent, observation(agent, { system })).join()).toContain(
        "the host has no xrdcp, which workloads.validations.physics needs",
    );
});

test("another credential costs no running job", async () => {
    const planWith = (file: string) =>
        toConfig(planModel({ [`${PRODUCTION} credentials`]: [{ file }] }).plan.workloads.campaigns.at(-1)?.member);
    expect(await describeLostWork(planWith("/a"), planWith("/b"), undefined)).toEqual([]);
});

test("notebooks and workers with different Pythons get a warning", () => {
    const { site, plan } = planModel();
    const check = (host: string) =>
        checkMixedPythons(
            site,
            plan,
            new DeployedPackages([], {
                alimetal01: "AlmaLinux 9.4 (Seafoam Ocelot)",
                [host]: "Debian GNU/Linux 12 (bookworm)",
            }),
        );
    expect(check("alimetal02")[0]?.message).toContain("3.12 on alimetal01; 3.11 on alimetal02");
    expect(check("alibuild01")).toEqual([]);
});
