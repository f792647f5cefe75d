import { locateMesosImage } from "../../../common/imageName";
import { planSite } from "../../../site";
import { planWork } from "../../../site/plan/work";
import { app, image, job } from "./previews";
import { changed } from "./sites";

test.each([
    ["nginx", undefined, "https://registry-1.docker.io/v2/library/nginx/manifests/latest"],
    ["a.test:5000/b/c:1@sha256:0a", undefined, "https://a.test:5000/v2/b/c/manifests/sha256:0a"],
    ["a.test:80/b:1", undefined, "http://a.test:80/v2/b/manifests/1"],
    ["localhost:5000/b:1", undefined, "http://localhost:5000/v2/b/manifests/1"],
    ["localhost:443/b:1", undefined, "https://localhost:443/v2/b/manifests/1"],
    ["b:1", "http://mirror.test:81", "http://mirror.test:81/v2/b/manifests/1"],
    ["b:1", "/srv/archives", undefined],
    ["not a name", undefined, undefined],
])("Mesos looks for %s with the registry %s at %s", (name, registry, url) => {
    expect(locateMesosImage(name, registry)?.url).toBe(url);
});

test("the plan lists the images of apps, pods, jobs and workloads, except those that Docker pulls", () => {
    const rights = { roles: ["services"], users: ["www"] };
    const planned = planSite(
        changed({
            frameworks: { marathon: rights, metronome: rights, workqueue: rights },
            marathon: { members: ["bm1"] },
            metronome: { members: ["bm2"] },
            "pools work containerizers": ["docker", "mesos"],
            "pools work imageProviders": ["docker"],
            "pools work registries": { "a.test": { loginSecret: "login" } },
            workloads: {
                workQueue: {
                    members: ["bm1"],
                    catalog: { hosts: ["bm2"] },
                    sizes: [{ name: "small", cores: 1, memMiB: 100, diskMiB: 100 }],
                    container: { image: "worker", containerizer: "mesos" },
                },
            },
        }),
    );
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    const containers = ["one", "two"].map((id) => ({
        name: id,
        resources: { cpus: 0.1, mem: 32 },
        image: { kind: "DOCKER", id },
    }));
    const files = [
        app({ container: { type: "MESOS", docker: { image: "a.test/app" } } }),
        image({ id: "/docker" }),
        { id: "/pod", containers },
        job({}, { ucr: { image: { id: "job" } } }),
    ].map((definition, index) => ({ path: `${index}.json`, text: JSON.stringify(definition) }));
    const sources = { apps: files.slice(0, 3), jobs: files.slice(3), config: () => undefined, hasSecret: () => true };
    const result = planWork(planned.site, planned.plan, sources, (names) => names);
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    expect(result.work.images).toMatchObject([
        { name: "a.test/app", pool: "work", loginSecret: "login", file: "0.json", line: 1 },
        ...["one", "two", "job", "worker"].map((name) => ({ name, loginSecret: undefined })),
    ]);
});
