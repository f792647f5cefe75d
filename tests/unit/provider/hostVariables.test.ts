import { findObsolete } from "../../../provider/host/inspect";
import { hostVariables } from "../../../provider/host/playbook";
import { hostConfig, observation, zookeeperService } from "../../fakes/host";

describe("Ansible's variables of a host", () => {
    const config = hostConfig("m1", zookeeperService);

    test("hold file contents in base64 only, so that nothing in them is an expression", () => {
        const variables = hostVariables({ config, seen: observation(config) });
        expect(variables["contents"]).toEqual({ "/etc/thing.conf": "YT0xCg==", "/etc/notes": "aGVsbG8K" });
        expect(JSON.stringify(variables)).not.toContain("a=1");
    });

    test.each([
        [{}, "all", []],
        [{ packages: {} }, "install", [{ name: "thing" }]],
        [{ lacksNode: true }, "install", []],
    ])("choose the phase by what is missing: %j", (seen, phase, install) => {
        expect(hostVariables({ config, seen: observation(config, seen) })).toMatchObject({
            phase,
            install,
        });
    });

    test.each([
        ["apt", "2.0", "2.0-1", true],
        ["dnf", "2.0", "2.0-1.el9", false],
        ["dnf", "1:2.0-1.el9", "2.0-1.el9", false],
        ["dnf", "2.0", "2.0.1-1.el9", true],
    ] as const)("with %s, version %s is installed over %s: %s", (packageManager, version, installed, isInstalled) => {
        const pinned = hostConfig("m1", zookeeperService, { packages: [{ name: "thing", version }] });
        const seen = observation(pinned, { packageManager, packages: { thing: installed } });
        expect(hostVariables({ config: pinned, seen })["install"]).toEqual(isInstalled ? pinned.packages : []);
    });

    test("name a release of Node.js for the host's processor, only where it is missing", () => {
        const seen = observation(config, { lacksNode: true, architecture: "aarch64" });
        expect(JSON.stringify(hostVariables({ config, seen })["nodejs"])).toContain("linux-arm64.tar.gz");
        expect(hostVariables({ config, seen: observation(config) })["nodejs"]).toBeUndefined();
    });

    test("name the units and files that the service has no more; a new service leaves none", () => {
        const before = hostConfig("m1", zookeeperService, {
            files: { ...config.files, "/etc/key.pem": { content: "k", mode: "0600", owner: "root", group: "root" } },
            units: { ...config.units, "old.service": { enabled: true, active: true, restartOn: [] } },
        });
        const left = findObsolete(before, config);
        expect(left).toEqual({ units: ["old.service"], files: ["/etc/key.pem"] });
        expect(hostVariables({ config, seen: observation(config), left })["request"]).toMatchObject({ left });
        expect(findObsolete(config, before)).toBeUndefined();
        expect(findObsolete(undefined, config)).toBeUndefined();
    });

    test("bring no contents where a service is taken off", () => {
        expect(hostVariables({ config, seen: observation(config), remove: true })).toMatchObject({
            phase: "remove",
            contents: {},
        });
    });
});
