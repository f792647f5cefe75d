/** Deliveries of real aliBuild packages, used with the real tar, Environment Modules, apt, dnf and gpg. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, readlinkSync, realpathSync, rmSync, statSync } from "node:fs";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import type { Standing } from "../../../../../clients/releases/types";
import { startHttpServer } from "../../../../../programs/service/httpServer";
import { createRoutes } from "../../../../../programs/service/routes";
import { Delivery } from "../../../../../workloads/builds/program/delivery/delivery";
import { listNames, putText, readLinkTarget } from "../../../../../workloads/builds/program/delivery/files";
import { deliveryRoutes } from "../../../../../workloads/builds/program/delivery/serve";
import { deliverySchema, type DeliveryText } from "../../../../../workloads/builds/program/delivery/settings";
import { runTool, Workspace } from "../../../../../workloads/builds/program/delivery/workspace";
import { answerStorePath } from "../../../../../workloads/builds/program/httpStore";
import { buildPackages, publishRelease, runName, shell } from "./store";

const top = realpathSync(mkdtempSync(join(tmpdir(), "delivery-")));
const store = join(top, "sw");
const dir = join(top, "test");
const out = join(dir, "out");
const CANDIDATE = runName(9, "daily.now.el9");
let server: Server;
let url: string;
let delivery: Delivery;
let nowMs = 0;
/** Of the runs 1, 2 and so on. Without any, all runs are released. */
let standings: Standing[] = [];

const has = (...programs: string[]): boolean => spawnSync("bash", ["-c", `type ${programs.join(" ")}`]).status === 0;
const testIf = (condition: boolean): jest.It => (condition ? test : test.skip);

function describeLedger(build: string): object {
    const stored = listNames(join(store, "releases", build)).flatMap((name) => /^(.+-.+)\.json$/.exec(name)?.[1] ?? []);
    const listed =
        build === "daily.el9" && standings.length > 0
            ? standings.map((standing, index) => ({ run: runName(index + 1), standing }))
            : stored.map((run) => ({ run, standing: "released" }));
    const runs = listed.reverse().map((run) => ({ ...run, build, isNeeded: run.standing === "held" }));
    const released = runs.filter(({ standing }) => standing === "released" && !build.includes(".now."));
    return { runs, tags: [], succession: released.map(({ run }) => run) };
}

beforeAll(async () => {
    await buildPackages(top);
    const routes = createRoutes().get("/releases/:build/ledger.json", (c) =>
        c.json(describeLedger(c.req.param("build"))),
    );
    routes.get("/store/*", (c) => answerStorePath(c, store));
    // Each test has a delivery of its own.
    routes.get("*", (c) => deliveryRoutes(delivery).fetch(c.req.raw, c.env));
    server = await startHttpServer({ port: 0, host: "127.0.0.1" }, routes);
    url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}, 300_000);
beforeEach(async () => {
    standings = [];
    await shell(`rm -rf ${dir} ${store}/releases; mkdir ${dir}`);
    publishRelease(store, runName(1), "1");
});
afterEach(() => jest.restoreAllMocks());
afterAll(() => {
    server.close().closeAllConnections();
    rmSync(top, { recursive: true });
});

/** One round of a new process. @returns its troubles */
async function deliver(settings: Partial<DeliveryText>): Promise<string> {
    const config = deliverySchema.parse({ store: url, builds: ["daily.el9"], dir: out, freeMiB: 0, ...settings });
    delivery = new Delivery({ config, signal: new AbortController().signal, log: () => undefined, now: () => nowMs });
    await delivery.deliverAll();
    return delivery.status().troubles.join("\n");
}

const spoilDigests = (text: string): string => text.replace(/[0-9a-f]{64}/g, "0".repeat(64));

describe("tarballs", () => {
    const folder = join(out, "files/tarballs/daily.el9");
    const states = (): string[] => delivery.status().items.map(({ state }) => state);

    testIf(has("modulecmd"))("a release works wherever it is moved, without its build tools", async () => {
        expect(await deliver({ tarballs: true })).toBe("");
        await shell(`sha256sum -c *.sha256; tar -C ${dir} -xf latest.tar.gz`, folder);
        expect(listNames(join(dir, runName(1), "Packages"))).toEqual(["App", "Lib_A"]);
        await shell(`. ${runName(1)}/env.sh; mv ${runName(1)} moved`, dir);
        const app = `${dir}/moved/Packages/App/1-local1`;
        expect(await shell(". moved/env.sh 2>&1; app", dir)).toBe(`hello from ${app}`);
        expect(await shell(`MODULEPATH=${dir}/moved/Modules/modulefiles modulecmd sh load App/1-local1`)).toContain(
            `${app}/bin`,
        );
        await expect(shell("mv moved 'a b'; . 'a b/env.sh'", dir)).rejects.toThrow("without spaces");
    });

    test("a failure is visible, displaces nothing, and is retried after a pause", async () => {
        await deliver({ tarballs: true });
        publishRelease(store, runName(2), "2", spoilDigests);
        expect(await deliver({ tarballs: true, keep: 1 })).toMatch(/Lib_A.* has the digest \w+ instead of 000/);
        expect(await (await fetch(`${url}/metrics`)).text()).toContain("delivery_troubles 1");
        expect(realpathSync(join(folder, "latest.tar.gz"))).toContain(runName(1));
        publishRelease(store, runName(2), "2");
        await delivery.deliverAll();
        expect(states()).toEqual(["failed"]);
        nowMs += 60_000;
        await delivery.deliverAll();
        expect(states()).toEqual(["delivered"]);
        rmSync(join(store, "releases"), { recursive: true });
        await delivery.deliverAll();
        expect(listNames(folder)).toEqual([
            ...["json", "sha256", "tar.gz"].map((end) => `${runName(2)}.${end}`),
            "latest.tar.gz",
        ]);
        expect(listNames(out)).toEqual(["files", "state"]);
    });

    test("runs of older versions are skipped, and candidates are left out by default", async () => {
        publishRelease(store, runName(1), "1", (text) => text.replace("requested", "unknown"));
        publishRelease(store, CANDIDATE, "2");
        expect(await deliver({ tarballs: true })).toBe("");
        expect(states()).toEqual(["skipped"]);
    });

    test("a full disk and bad paths are refused", async () => {
        expect(await deliver({ tarballs: true, freeMiB: 2 ** 40 })).toContain("MiB of free space");
        publishRelease(store, runName(1), "1", (text) => text.replace('"Lib_A"', '"../Lib_A"'));
        expect(await deliver({ tarballs: true })).toContain("packages[1].name");
        expect((await fetch(`${url}/files/..%2F..`)).status).toBe(404);
    });
});

describe("packages", () => {
    const root = join(dir, "root");
    const installed = join(root, "opt/sw/el9-x86_64");
    /** Each installs below `root`, knows only this repository, and insists on signatures. */
    const managers = {
        deb: (action: string): Promise<string> => {
            putText(
                `${root}/etc/apt/sources.list`,
                `deb [signed-by=${out}/files/key.asc] ${url}/files/deb/el9-x86_64 ./\n`,
            );
            putText(
                `${root}/apt.conf`,
                `Dir "${root}"; APT::Sandbox::User root; Acquire::http::Proxy DIRECT; DPkg::Options {"--root=${root}"; "--log=/dev/null";};\n`,
            );
            return shell(
                `mkdir -p var/{lib/dpkg,lib/apt,cache/apt,log/apt}; touch var/lib/dpkg/status; export APT_CONFIG=$PWD/apt.conf
                rm -rf var/lib/apt/lists; apt-get update --error-on=any; apt-get -y --autoremove ${action}`,
                root,
            );
        },
        rpm: (action: string): Promise<string> => {
            putText(
                `${root}/dnf.conf`,
                `[main]\nreposdir=/dev/null\n[sw]\nbaseurl=${url}/files/rpm/el9-x86_64\ngpgcheck=1\nrepo_gpgcheck=1\ngpgkey=${url}/files/key.asc\n`,
            );
            return shell(
                `no_proxy=127.0.0.1 dnf -y -c ${root}/dnf.conf --installroot=${root} --releasever=9 --refresh ${action}`,
            );
        },
    };
    const makeKey = (passphrase = ""): Promise<string> =>
        shell(
            `mkdir -m 700 ring; gpg="gpg --homedir=$PWD/ring --batch --pinentry-mode=loopback --passphrase-file=ring/phrase"
            echo s2k-count 65536 >ring/gpg-agent.conf
            echo ${passphrase} >ring/phrase; $gpg --quick-gen-key t@localhost rsa2048 sign never; $gpg --export-secret-keys >key; rm -rf ring`,
            dir,
        );
    const canInstall =
        process.getuid?.() === 0 &&
        process.arch === "x64" &&
        has("apt-get", "dnf", "rpmbuild", "createrepo_c", "gpg-agent");

    testIf(canInstall).each(["deb", "rpm"] as const)(
        "%s: signed without a setting, upgraded with another key, side by side, and removed",
        async (format) => {
            const manage = managers[format];
            const byDefault = { name: "sw", formats: [format] };
            const packages = { ...byDefault, signingKeyFile: join(dir, "key") };
            publishRelease(store, CANDIDATE, "2");
            expect(await deliver({ packages: byDefault, candidates: true })).toBe("");
            expect(statSync(join(out, "state/signing-secret")).mode & 0o77).toBe(0);
            await manage(`install sw-daily.el9 sw-${CANDIDATE}`);
            expect(listNames(`${installed}/Packages/App`)).toEqual(["1-local1", "2-local1"]);
            expect(readlinkSync(`${installed}/Releases/daily.el9/latest`)).toBe(runName(1));
            const greet = `${installed}/Packages/Lib_A/v1_0-local1/bin/greet`;
            expect(readFileSync(greet, "utf8")).toContain("cat /opt/sw/el9-x86_64/Packages/Lib_A/v1_0-local1/share");
            expect(statSync(greet).mode & 0o7777).toBe(0o755);

            publishRelease(store, runName(2), "2");
            await makeKey();
            expect(await deliver({ packages, keep: 1 })).toBe("");
            expect(listNames(`${out}/files/${format}/el9-x86_64`).join(" ")).not.toMatch(/app-1|20261101|now\.el9_/);
            await manage(format === "deb" ? "dist-upgrade" : "upgrade");
            expect(readlinkSync(`${installed}/Releases/daily.el9/latest`)).toBe(runName(2));
            await manage("remove 'sw-base-*'");
            expect(existsSync(installed)).toBe(false);

            const listTimes = (): Promise<string> => shell("find files -printf '%p %T@\\n'", out);
            const before = await listTimes();
            await deliver({ packages, keep: 1 });
            expect(await listTimes()).toBe(before);
        },
    );

    testIf(canInstall)("an RPM can be installed although it was packed and signed within one second", async () => {
        const second = Math.floor(Date.now() / 1000);
        jest.spyOn(Workspace.prototype, "run").mockImplementation(async (program, args, options) => {
            const output = await runTool(program, args, options);
            await shell(`find scratch -name '*.rpm' -exec touch -d @${second} {} +`, out);
            return output;
        });
        const byDefault = { name: "sw", formats: ["rpm" as const] };
        expect(await deliver({ packages: byDefault })).toBe("");
        await makeKey();
        expect(await deliver({ packages: { ...byDefault, signingKeyFile: join(dir, "key") } })).toBe("");
        await managers.rpm("install sw-daily.el9");
        expect(listNames(`${installed}/Packages/App`)).toEqual(["1-local1"]);
    });

    testIf(has("dpkg-deb", "gpgv"))(
        "a site's secret gives the same key on every host, and in every version",
        async () => {
            putText(join(dir, "secret"), "the secret of a site\n");
            const signingSecretFile = join(dir, "secret");
            expect(await deliver({ packages: { name: "sw", formats: ["deb"] }, signingSecretFile })).toBe("");
            const verified = await shell(
                "gpg --dearmor <key.asc >../ring.gpg; gpgv --status-fd=1 --keyring=../ring.gpg deb/*/InRelease",
                join(out, "files"),
            );
            expect(/VALIDSIG (\w+)/.exec(verified)?.[1]).toBe("7DA3E72212F06859F076DC1292F230FB058F641B");
        },
    );

    testIf(has("dpkg-deb", "gpg-agent"))("with an unusable key, nothing is offered unsigned", async () => {
        await makeKey("locked");
        const packages = { name: "sw", formats: ["deb" as const], signingKeyFile: join(dir, "key") };
        expect(await deliver({ packages })).toContain("without a passphrase");
        expect(existsSync(`${out}/files/deb/el9-x86_64/Packages`)).toBe(false);
    });
});

/** After `cvmfs_server mkfs delivery.test`, these tests use that repository instead of the stand-in, and delete its content. */
describe("CVMFS", () => {
    const repository = "delivery.test";
    const isReal = existsSync(`/etc/cvmfs/repositories.d/${repository}`);
    const cvmfs = { repository, configDir: isReal ? undefined : dir };
    const mount = isReal ? `/cvmfs/${repository}` : join(dir, "mount");
    const spool = isReal ? `/var/spool/cvmfs/${repository}` : join(dir, "spool");
    const program = isReal ? "/usr/bin/cvmfs_server" : `sh ${resolve("tests/fakes/cvmfs/cvmfs_server")}`;
    const root = `${mount}/el9-x86_64`;
    const published = (path: string): string[] => listNames(`${spool}/rdonly/el9-x86_64/${path}`);
    const byHand = (verb: string): string => `${program} ${verb} ${repository}`;
    const takeCalls = (): Promise<string> => shell("touch calls; xargs <calls; rm calls", dir);
    /** Shell code that runs before each call of cvmfs_server. */
    const interfere = (code: string): void => putText(join(dir, "hook"), code);

    beforeAll(() =>
        Object.assign(process.env, { PATH: `${dir}/bin:${process.env["PATH"]}`, STAND_IN_CONFIG_DIR: dir }),
    );
    beforeEach(async () => {
        putText(join(dir, repository, "server.conf"), `CVMFS_UNION_DIR=${mount}\nCVMFS_SPOOL_DIR=${spool}\n`);
        putText(
            join(dir, "bin/cvmfs_server"),
            `#!/bin/sh\necho $1 >>${dir}/calls\n. ${dir}/hook\nexec ${program} "$@"\n`,
        );
        interfere("");
        await shell(
            `chmod +x ${dir}/bin/*; mkdir -p ${mount} ${spool}; ${byHand("transaction")}; rm -rf ${root}; ${byHand("publish -f")}`,
        );
    });

    test("a release is published once, in one transaction, and a candidate is never the latest", async () => {
        publishRelease(store, CANDIDATE, "2");
        expect(await deliver({ cvmfs, candidates: true })).toBe("");
        expect(await deliver({ cvmfs, candidates: true })).toBe("");
        expect(await takeCalls()).toBe("transaction publish transaction publish");
        expect(await shell(`sh -ec '. ${root}/Releases/daily.el9/latest/env.sh; app' 2>&1`)).toBe(
            `hello from ${root}/Packages/App/1-local1`,
        );
        expect(published("Releases/daily.now.el9")).toEqual([CANDIDATE]);
        expect(published("Packages")).toEqual(["App", "Lib_A"]);
        expect(published("Packages/App/2-local1")).toContain(".cvmfscatalog");
        expect(readFileSync(`${root}/Modules/modulefiles/App/2-local1`, "utf8")).toContain("/App/2-local1/bin");
        expect(await shell(`find ${root} -type f -links +1; grep -rl INSTALLROOT ${root} || true`)).toBe("");
    });

    testIf(has("dpkg-deb", "rpmbuild", "createrepo_c"))(
        "latest and the repositories wait for a verdict, and a withdrawn run leaves all formats",
        async () => {
            publishRelease(store, runName(2), "2");
            const days = (text = ""): string => [...new Set(text.match(/(?<=2026110)\d(?=-)/g))].sort().join();
            const play = async (...now: Standing[]): Promise<object> => {
                standings = now;
                expect(
                    await deliver({
                        cvmfs,
                        tarballs: true,
                        keep: 1,
                        packages: { formats: ["deb", "rpm"], name: "sw" },
                    }),
                ).toBe("");
                const latest = days(readLinkTarget(`${spool}/rdonly/el9-x86_64/Releases/daily.el9/latest`));
                expect(days(readLinkTarget(`${out}/files/tarballs/daily.el9/latest.tar.gz`))).toBe(latest);
                expect(days(await shell("cat deb/*/Packages; ls deb/*", `${out}/files`))).toBe(latest);
                expect(days(await shell("zcat rpm/*/repodata/*primary.xml.gz; ls rpm/*", `${out}/files`))).toBe(latest);
                return {
                    latest,
                    cvmfs: days(published("Releases/daily.el9").join()),
                    apps: published("Packages/App").length,
                };
            };
            expect(await play("released", "held")).toEqual({ latest: "1", cvmfs: "1,2", apps: 2 });
            expect(await play("released", "rejected")).toEqual({ latest: "1", cvmfs: "1,2", apps: 2 });
            // The store has deleted the rejected run.
            expect(await play("released")).toMatchObject({ latest: "1" });
            expect(await play("released", "released")).toEqual({ latest: "2", cvmfs: "1,2", apps: 2 });
            expect(await play("released", "withdrawn")).toEqual({ latest: "1", cvmfs: "1", apps: 1 });
            await takeCalls();
            await play("released", "withdrawn");
            expect(await takeCalls()).toBe("");
            expect(await play("withdrawn", "withdrawn")).toEqual({ latest: "", cvmfs: "", apps: 0 });
        },
        180_000,
    );

    test("nothing is opened for a bad digest, and a failed transaction is aborted", async () => {
        publishRelease(store, runName(2), "2", spoilDigests);
        interfere('[ $1 != publish ] || { echo "storage is full"; exit 1; }');
        expect(await deliver({ cvmfs })).toMatch(/has the digest.*\n.*storage is full/);
        expect(await takeCalls()).toBe("transaction publish abort");
        expect(existsSync(root)).toBe(false);
    });

    test("a new process aborts the transaction that an earlier one has left, but nobody else's", async () => {
        const leaveOpen = async (): Promise<void> => {
            interfere("[ $1 = transaction ] || exit 1");
            expect(await deliver({ cvmfs })).toContain("the transaction is still open");
            interfere("");
            await takeCalls();
        };
        await leaveOpen();
        await shell(`${byHand("abort -f")}; ${byHand("transaction")}`);
        expect(await deliver({ cvmfs })).toContain("another transaction");
        expect(await takeCalls()).toBe("");
        await shell(byHand("abort -f"));
        await leaveOpen();
        expect(await deliver({ cvmfs })).toBe("");
        expect(await takeCalls()).toBe("abort transaction publish");
    });

    test("a transaction that somebody opens at the last moment is left alone", async () => {
        interfere(byHand("transaction"));
        expect(await deliver({ cvmfs })).toContain("cvmfs_server has failed (17)");
        expect(await takeCalls()).toBe("transaction");
        await shell(byHand("abort -f"));
    });

    test("another package with the same version is not overwritten", async () => {
        await shell(`${byHand("transaction")}; mkdir -p ${root}/Packages/App/1-local1; ${byHand("publish -f")}`);
        expect(await deliver({ cvmfs })).toContain("App/1-local1 exists, but is not the build");
    });

    test("old releases are removed only on request, and shared packages stay", async () => {
        publishRelease(store, runName(2), "2");
        await deliver({ cvmfs });
        await deliver({ cvmfs, keep: 1 });
        expect(published("Packages/App")).toEqual(["1-local1", "2-local1"]);
        expect(await deliver({ cvmfs: { ...cvmfs, prune: true }, keep: 1 })).toBe("");
        expect([...published("Packages/App"), ...published("Modules/modulefiles/App")]).toEqual([
            "2-local1",
            ".version",
            "2-local1",
        ]);
        expect(await shell(`. ${root}/Releases/daily.el9/latest/env.sh; app`)).toBe(
            `hello from ${root}/Packages/App/2-local1`,
        );
    });

    test("a missing repository holds up no other format", async () => {
        expect(await deliver({ cvmfs: { repository: "none.test", configDir: dir }, tarballs: true })).toContain(
            "cvmfs_server mkfs",
        );
        expect(delivery.status().items).toMatchObject([{ format: "tarball", state: "delivered" }]);
    });
});
