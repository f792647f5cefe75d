import { planSite } from "../../../site";
import { changed, planOf } from "./sites";

const sha256 = "a".repeat(64);
const image = { source: "mesosphere/marathon:v1.11.24", sha256 };
const distribution = {
    kind: "apt",
    flavour: "clusterd",
    repository: "deb http://rpm.aventer.biz/Ubuntu/noble noble main",
};
const siteWith = (fields: object, more = {}) =>
    changed({ distribution, frameworks: { marathon: {} }, marathon: { members: ["bm1"], ...fields }, ...more });
const serverOf = (fields: object) => planOf(siteWith(fields)).schedulers[0]?.members[0];
const containing = (text: string) => expect.stringContaining(text) as string;
const fixesOf = (fields: object, more = {}) =>
    planOf(siteWith(fields, more)).warnings.flatMap(({ code, fix }) => (code.endsWith("_SOURCE") ? fix : []));

test.each([
    ["mesosphere/marathon:v1.11.24", "registry-1.docker.io/v2/mesosphere/marathon:v1.11.24"],
    ["docker.io/marathon", "registry-1.docker.io/v2/library/marathon:latest"],
    ["marathon:1", "registry-1.docker.io/v2/library/marathon:1"],
    ["store:5000/a/b_c/d:1", "store:5000/v2/a/b_c/d:1"],
])("the image %s", (source, url) => {
    expect(serverOf({ image: { source, sha256 } })).toMatchObject({
        artifacts: [{ kind: "image", source: `https://${url}`, sha256 }],
        packages: [{ name: "openjdk-17-jre-headless" }, { name: "openssl" }],
        files: serverOf({ tarball: { source: "/m.tgz", sha256 } })?.files,
    });
});

test.each(["https://a.org/b", "a/B", `a@sha256:${sha256}`, "a:99999/b", "a/../b", ""])("%j is no image", (source) => {
    expect(planSite(siteWith({ image: { source, sha256 } }))).toMatchObject({
        issues: [{ path: "marathon.image.source" }],
    });
});

test("an image must be pinned, and be the only source", () => {
    expect(planSite(siteWith({ image: { source: "a" } }))).toMatchObject({
        issues: [{ fix: containing("pulumi-mesos pin") }],
    });
    for (const other of [{ tarball: image }, { packageFile: image }, { package: { version: "1" } }])
        expect(planSite(siteWith({ image, ...other }))).toMatchObject({ issues: [{ code: "SCHEDULER_SOURCE" }] });
    const both = siteWith({ tarball: image, package: { version: "1" } });
    expect(planSite(both)).toMatchObject({ issues: [{ code: "SCHEDULER_SOURCE" }] });
});

test("only root reads the registry's login, and a new one restarts nothing", () => {
    const fields = { image: { ...image, loginSecret: "login" } };
    expect(planOf(siteWith(fields)).secrets).toContainEqual(expect.objectContaining({ name: "login", given: true }));
    expect(serverOf(fields)).toMatchObject({
        files: { "/etc/marathon/registry-login": { mode: "0600", owner: "root", secrets: ["login"] } },
        units: serverOf({ image })?.units,
    });
});

test("a package file replaces the package, on hosts that can install it", () => {
    expect(serverOf({ packageFile: { source: "/m.rpm", sha256 } })).toMatchObject({
        packages: [{ name: "openjdk-17-jre-headless" }, { name: "openssl" }],
        artifacts: [{ kind: "package", source: "/m.rpm" }],
        preflight: { unsupported: { apt: containing("an RPM") } },
    });
});

test("a package that no known repository has gets a warning with a source", () => {
    expect(fixesOf({})).toEqual([containing(image.source)]);
    expect(fixesOf({ package: { version: "1.11.30" } })).toEqual([]);
    expect(fixesOf({}, { distribution: { kind: "apt", repository: "deb https://own.test ./" } })).toEqual([]);
});

test.each([
    [{}, [containing("packages: [docker.io, ")]],
    [{ "pools work setup": [{ name: "a", script: "true" }] }, [containing("docker.io")]],
    [{ "pools work distribution": { kind: "dnf" } }, [containing("docker-ce")]],
    [{ "pools work packages": ["moby-engine"] }, []],
    [{ "pools work setup": [{ name: "a", scriptFile: "agent.sh" }] }, []],
])("a Docker pool with %j", (changes, fixes) => {
    expect(fixesOf({ image }, { "pools work containerizers": ["docker"], ...changes })).toEqual(fixes);
});
