/** Who gets in, on a site with builds. */
import { OPEN_ACL } from "../../../clients/zookeeper/acl";
import { ERROR_CODE } from "../../../clients/zookeeper/errors";
import { addBuilds, awaitMirror, built, STORE } from "../../e2e/support/builds";
import { openSession } from "../../e2e/support/endpoints";
import { addressOf, AGENTS, on, QUORUM, tryOn } from "../../e2e/support/hosts";
import { succeeds } from "../../e2e/support/rescue";
import { allSecrets } from "../../e2e/support/secrets";
import { declare, preview, type Site, up } from "../../e2e/support/stack";
import { eventually } from "../../e2e/support/steps";

const [BUILDER, OTHER_BUILDER] = AGENTS;
const SERVER = QUORUM[2];
/** This machine, as the hosts see it. */
const ADMINISTRATOR = addressOf(SERVER).replace(/\d+$/, "1");
/** A repository on the store's host. With a user in its URL, it counts as private. */
const PRIVATE_URL = "http://me@127.0.0.1:8790/greeting/.git";
const UNCHANGED = /Resources:\n\s+\d+ unchanged\n/;

const mayRun = async (host: string, user: string, command: string): Promise<boolean> =>
    (await tryOn(host, `cd / && runuser -u ${user} -- ${command}`)).code === 0;
const reaches = (host: string, user: string, address = addressOf(SERVER)): Promise<boolean> =>
    mayRun(host, user, `curl -fskm 10 https://${address}:9180/ping`);

export function restrictAccess(site: Site): void {
    addBuilds(site);
    Object.assign(site, {
        secrets: { generations: { "builds-password": 2, "zookeeper-digest": 2, "metronome-zookeeper": 2 } },
    });
    Object.assign(site["metronome"] as object, {
        members: [SERVER, OTHER_BUILDER],
        access: { networks: [`${ADMINISTRATOR}/32`], users: ["absent", "daemon"] },
    });
    const { builds } = site["workloads"] as { builds: { mirror: { sources: object } } };
    Object.assign(builds.mirror.sources, { closed: PRIVATE_URL });
}

export function testAccess(): void {
    beforeAll(async () => {
        await on(
            STORE,
            "systemd-run -q --collect --unit e2e-upstream python3 -m http.server -b 127.0.0.1 -d /srv/e2e-upstream 8790",
        );
    });

    test("without any setting, agents cannot reach Metronome", async () => {
        expect(await reaches(BUILDER, "root")).toBe(false);
        // `up` goes through the masters.
        expect(await reaches(QUORUM[0], "nobody")).toBe(true);
    });

    test("other tasks cannot touch the data of store and builds", async () => {
        declare(restrictAccess);
        await up();
        await awaitMirror();
        const { state, packages, host } = await built("good");
        expect([state, ...packages.map(({ reused }) => reused)]).toEqual(["published", true, true, true]);
        for (const [where, owner, command] of [
            [host, "mesos-build", "test -r /etc/mesos-builds/password"],
            [host, "mesos-build", "test -r /var/lib/mesos-builds/closed/HEAD"],
            [STORE, "mesos-store", "test -r /etc/mesos-builds/logins"],
            [STORE, "mesos-store", "test -r /srv/builds/mirror/closed/HEAD"],
            [STORE, "mesos-store", "test -w /srv/builds/store/TARS"],
        ] as const)
            expect([command, await mayRun(where, owner, command), await mayRun(where, "nobody", command)]).toEqual([
                command,
                true,
                false,
            ]);
    });

    test("other tasks can read only the public sources of the mirror", async () => {
        expect(await mayRun(BUILDER, "nobody", `git ls-remote git://${addressOf(STORE)}/greeting`)).toBe(true);
        expect(await mayRun(BUILDER, "nobody", `git ls-remote git://${addressOf(STORE)}/closed`)).toBe(false);
    });

    test("Metronome admits its members and declared users, but no other task on their hosts", async () => {
        for (const [host, user, isAdmitted] of [
            [STORE, "mesos-store", false],
            [OTHER_BUILDER, "daemon", true],
            [OTHER_BUILDER, "metronome", true],
            [OTHER_BUILDER, "mesos-build", false],
            [BUILDER, "root", false],
        ] as const)
            expect([host, user, await reaches(host, user)]).toEqual([host, user, isAdmitted]);
        expect(await reaches(OTHER_BUILDER, "root", "127.0.0.1")).toBe(true);
        expect(await reaches(OTHER_BUILDER, "nobody", "127.0.0.1")).toBe(false);
    });

    test.each(["start", "reload", "restart", "stop"])(
        "the rules are back after a %s of the system's own firewall",
        async (verb) => {
            await on(OTHER_BUILDER, `systemctl ${verb} nftables`);
            await eventually(
                "tasks are refused",
                async () => ((await reaches(OTHER_BUILDER, "nobody")) ? undefined : true),
                {
                    timeoutSec: 15,
                },
            );
            expect(await reaches(OTHER_BUILDER, "metronome")).toBe(true);
        },
    );

    test("ZooKeeper's root follows a renewed password, and a restore takes it back", async () => {
        const session = await openSession();
        try {
            await expect(session.setAcl("/", OPEN_ACL)).rejects.toMatchObject({ code: ERROR_CODE.noAuth });
            await session.authenticate("mesos", (await allSecrets())["zookeeper-digest"] ?? "");
            await session.setAcl("/", [{ scheme: "world", id: "anyone", perms: 1 }]);
        } finally {
            await session.close();
        }
        await Promise.all(QUORUM.map((host) => on(host, "systemctl stop zookeeper")));
        expect(await succeeds("restore")).toMatch(/access granted to the current passwords: \/(?!\w)/);
        expect(await preview("--refresh")).toMatch(UNCHANGED);
    });
}

export function testRemoval(): void {
    test("its rules and the frameworks' nodes are removed with Metronome and Marathon", async () => {
        declare();
        await up();
        for (const host of [SERVER, OTHER_BUILDER])
            expect(await on(host, "nft list ruleset")).not.toMatch(/metronome|by_user/);
        const session = await openSession();
        const nodes = await session.getChildren("/").finally(() => session.close());
        expect(nodes.sort()).toEqual(["mesos", "zookeeper"]);
    });
}
