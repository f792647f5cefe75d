/** The links to the pages of a site's services. */
import { join } from "node:path";
import { listPages } from "../../../../operations/observe/status/pages";
import { planSite } from "../../../../site";
import { loadStack } from "../../../../site/load";
import { changed } from "../../site/sites";

function pagesOf(site: unknown): string[] {
    const result = planSite(site);
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    return listPages(result.plan, result.site).map(({ title, url }) => `${title}: ${url}`);
}

const example = (name: string): unknown =>
    loadStack(join(__dirname, "..", "..", "..", "..", "tests", "sites", `Pulumi.${name}.yaml`)).config;

test("masters, Marathon, Metronome and Prometheus", () => {
    const frameworks = { marathon: { roles: ["services"], users: ["www"] }, metronome: { roles: ["jobs"] } };
    const site = changed({
        frameworks,
        marathon: { members: ["bm1", "bm2"], tls: false },
        metronome: { members: ["bm3"] },
        monitoring: { hosts: ["bm3"] },
    });
    expect(pagesOf(site)).toEqual([
        "master on bm1: https://10.0.0.1:5050/",
        "master on bm2: https://10.0.0.2:5050/",
        "master on bm3: https://10.0.0.3:5050/",
        "Marathon on bm1: http://10.0.0.1:8080/",
        "Marathon on bm2: http://10.0.0.2:8080/",
        "Metronome on bm3: https://10.0.0.3:9000/v1/jobs",
        "Prometheus on bm3: http://10.0.0.3:9090/",
    ]);
});

test("servers that the stack does not run", () => {
    const site = changed({
        marathon: { existing: { urls: ["https://marathon.example.org"] } },
        metronome: { existing: { urls: ["http://10.0.0.9:9000/"] } },
    });
    expect(pagesOf(site).slice(3)).toEqual([
        "Marathon at marathon.example.org: https://marathon.example.org/",
        "Metronome at 10.0.0.9:9000: http://10.0.0.9:9000/v1/jobs",
    ]);
});

test("frameworks, campaigns and builds", () => {
    expect(pagesOf(example("workloads")).slice(3)).toEqual([
        "Work Queue on mesos1: https://10.0.0.1:9099/",
        "Work Queue on mesos2: https://10.0.0.2:9099/",
        "campaign pass1: https://10.0.0.21:9180/",
        "campaign pilot: https://10.0.0.21:9181/",
    ]);
    expect(pagesOf(example("builds"))).toContainEqual(
        expect.stringMatching(/^release builds: https:\/\/[\d.]+:8731\/$/),
    );
});
