import type { Ssh } from "../../../clients/ssh/ssh";
import { HostError } from "../../../common/errors";
import { createHostChanger, type HostJob, planSteps } from "../../../provider/host/change";
import { findObsolete } from "../../../provider/host/inspect";
import { hostConfig, observation, zookeeperService } from "../../fakes/host";

const config = hostConfig("m1", zookeeperService);
const titlesOf = (job: HostJob): string[] => planSteps(job).map(({ title }) => title);
const argumentsOf = (job: HostJob, call: string) => planSteps(job).find((step) => step.call === call)?.args;

describe("the steps of a change", () => {
    test.each([
        [{}, ["files, then units"]],
        [{ packages: {} }, ["files", "install packages", "units"]],
        [{ wasInstallationCut: true }, ["files", "finish the interrupted installation", "units"]],
        [{ lacksNode: true }, ["files", "install Node.js", "units"]],
    ])("depend on what is missing: %j", (seen, titles) => {
        expect(titlesOf({ config, seen: observation(config, seen) })).toEqual(titles);
    });

    test("restart the units after a package has been installed again", () => {
        const findArguments = (seen: object) => argumentsOf({ config, seen: observation(config, seen) }, "converge");
        expect(findArguments({})).toMatchObject({ request: { crashing: [] } });
        expect(findArguments({ packages: {} })).toMatchObject({ request: { crashing: Object.keys(config.units) } });
    });

    test("begin with the repository's key and the file system's tools, which other changes do not need", () => {
        const machine = hostConfig("m1", zookeeperService, {
            repositoryKey: { url: "https://repo.example.org/key", path: "/etc/apt/keyrings/mesos.gpg" },
            packages: [{ name: "thing" }, { name: "xfsprogs" }],
        });
        expect(titlesOf({ config: machine, seen: observation(machine, { packages: {} }) })).toEqual([
            "fetch the repository's key",
            "install the file system's tools",
            "files",
            "install packages",
            "units",
        ]);
        expect(titlesOf({ config: machine, seen: observation(machine) })).toEqual(["files, then units"]);
    });

    test.each([
        ["apt", "2.0", "2.0-1", true],
        ["dnf", "2.0", "2.0-1.el9", false],
        ["dnf", "1:2.0-1.el9", "2.0-1.el9", false],
        ["dnf", "2.0", "2.0.1-1.el9", true],
    ] as const)("with %s, version %s is installed over %s: %s", (packageManager, version, installed, isInstalled) => {
        const pinned = hostConfig("m1", zookeeperService, { packages: [{ name: "thing", version }] });
        const seen = observation(pinned, { packageManager, packages: { thing: installed } });
        expect(argumentsOf({ config: pinned, seen }, "install_packages")).toEqual(
            isInstalled ? { packages: pinned.packages } : undefined,
        );
    });

    test("name a release of Node.js for the host's processor", () => {
        const seen = observation(config, { lacksNode: true, architecture: "aarch64" });
        expect(JSON.stringify(argumentsOf({ config, seen }, "install_node"))).toContain("linux-arm64.tar.gz");
    });

    test("upload a file of this machine, and let the host fetch a URL", () => {
        const artifacts = ["/srv/a.deb", "https://repo.example.org/b.deb"].map(
            (source) => ({ source, sha256: source, kind: "package" }) as const,
        );
        const steps = planSteps({ config: { ...config, artifacts }, seen: observation(config) });
        expect(steps.map(({ upload }) => upload)).toEqual([undefined, "/srv/a.deb", undefined, undefined]);
    });

    test("name the units and files that the service no longer has; a new service leaves none", () => {
        const before = hostConfig("m1", zookeeperService, {
            files: { ...config.files, "/etc/key.pem": { content: "k", mode: "0600", owner: "root", group: "root" } },
            units: { ...config.units, "old.service": { enabled: true, active: true, restartOn: [] } },
        });
        const left = findObsolete(before, config);
        expect(left).toEqual({ units: ["old.service"], files: ["/etc/key.pem"] });
        expect(argumentsOf({ config, seen: observation(config), left }, "converge")).toMatchObject({
            request: { left, contents: { "/etc/thing.conf": "YT0xCg==", "/etc/notes": "aGVsbG8K" } },
        });
        expect(findObsolete(config, before)).toBeUndefined();
        expect(findObsolete(undefined, config)).toBeUndefined();
    });

    test("send no contents when a service is removed", () => {
        const steps = planSteps({ config, seen: observation(config, { packages: {} }), remove: true });
        expect(steps).toMatchObject([{ args: { phase: "remove" } }]);
        expect(steps).toHaveProperty("0.args.request.contents", {});
    });
});

test("a host stops at its first failed step, and the others go on", async () => {
    const steps: string[] = [];
    const ssh: Ssh = {
        fetchHostKeys: () => Promise.resolve([]),
        runCommand(host, _connection, _command, { step }) {
            steps.push(`${host}: ${step}`);
            if (host === "dead") return Promise.reject(new HostError(host, step, "cannot reach it"));
            const isFull = host === "full" && step === "install packages";
            return Promise.resolve(JSON.stringify(isFull ? { error: "No space left on device" } : { changes: [step] }));
        },
    };
    const jobs = ["good", "full", "dead"].map((host) => ({
        config: { ...config, host },
        seen: observation(config, { packages: {} }),
    }));
    const logged: string[] = [];
    const results = await createHostChanger(ssh).runJobs(jobs, (host, changes) => logged.push(host, ...changes));
    expect(results.map((result) => ("error" in result ? result.error.message : result.changes))).toEqual([
        ["files", "install packages", "units"],
        "full: install packages: No space left on device\n  fix: free some space on the host, then run again",
        "dead: files: cannot reach it",
    ]);
    expect(steps).not.toContain("full: units");
    expect(logged.join(" ")).toContain("full files");
});
