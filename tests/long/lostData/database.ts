/** A site with TLS and a real PostgreSQL is rehearsed, loses a host, and is rebuilt at other addresses. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { schedulerSource } from "../../../lab/schedulers";
import { addressOf, lab, on, powerOn, PREFIX, tryOn } from "../../e2e/support/hosts";
import { LAB } from "../../e2e/support/places";
import { COUNT_ROWS, CREATE_ROWS, installPostgres, postgresApp, postgresData, sql } from "../../e2e/support/postgres";
import { must } from "../../e2e/support/processes";
import { job, listSleepers, sleeper } from "../../e2e/support/rebuild";
import {
    createShop,
    install,
    listStore,
    restore,
    run,
    setUpStore,
    stateDir,
    STORE,
    UP,
    writeSite,
} from "../../e2e/support/shop";
import { baseSite } from "../../e2e/support/stack";
import { eventually } from "../../e2e/support/steps";
import { write } from "../../e2e/support/work";

/** The lab's hosts by their names in the site. */
const OLD = { head: `${PREFIX}8`, db: `${PREFIX}9`, web: `${PREFIX}10` };
const NEW = { head: `${PREFIX}11`, db: `${PREFIX}12` };
const PAGES = "/srv/pages";
const SNAPSHOTS = "ls /srv/store/restic/shop/db/db/snapshots";

let backup: object;

/** @param places the first one runs all servers */
function declare(stack: string, places: Readonly<Record<string, string>>): void {
    const { ssh, distribution, pools } = baseSite();
    const [head = "", ...agents] = Object.keys(places);
    const hosts = Object.entries(places).map(([name, host]) => {
        const setup = name === "db" ? [installPostgres] : [];
        return [name, { kind: "bareMetal", address: addressOf(host), zone: "a", setup }] as const;
    });
    const site = {
        ...{ cluster: "shop", ssh, distribution, backup, apps: ["e2e-apps"], jobs: ["e2e-jobs"] },
        firewall: baseSite()["firewall"],
        hosts: Object.fromEntries(hosts),
        zookeeper: { members: { [head]: 1 }, heapMiB: 128 },
        masters: { members: [head] },
        pools: { all: { ...pools["build"], hosts: agents } },
        frameworks: { marathon: { roles: ["services"], users: ["task-marathon", "postgres"] } },
        marathon: { members: [head], ...schedulerSource("marathon") },
        metronome: { members: [head], ...schedulerSource("metronome"), principal: "marathon" },
        quotas: { services: { limits: { cpus: 2 } } },
    };
    writeSite(stack, site);
}

async function expectData(host: string, rows: number): Promise<void> {
    expect(await on(host, COUNT_ROWS)).toBe(`${rows}\n`);
    expect(await on(host, `cat ${PAGES}/index; stat -c '%U %a' ${PAGES}`)).toBe("welcome\ntask-marathon 750\n");
}

export function testDatabase(): void {
    test("the hosts save a volume and a directory, and only their host has the passwords", async () => {
        await install(...Object.values(OLD));
        const data = { db: postgresData("db"), pages: { path: PAGES, hosts: ["db"] } };
        backup = await setUpStore(data);
        write("apps", "db", postgresApp("db"));
        write("apps", "web", { ...sleeper("web"), constraints: [["hostname", "IS", "web"]] });
        write("jobs", "tick", { ...job("tick", "touch /tmp/ticked"), schedules: [{ id: "often", cron: "* * * * *" }] });
        declare("shop", OLD);
        await createShop();
        await on(OLD.db, `install -d -o task-marathon -m 750 ${PAGES}; echo welcome >${PAGES}/index; ${CREATE_ROWS}`);
        expect(await run("shop", "status", 1)).toContain("backup of data db: no backup yet");
        await run("shop", "backup");
        expect(await run("shop", "status")).toMatch(/data db [\d.]+ h old/);
        expect(await on(OLD.web, "ls /etc/pulumi-mesos/data-backup 2>/dev/null; true")).toBe("");
    });

    test("a full store is reported, and keeps its snapshots", async () => {
        const before = await on(STORE, `cat /dev/zero >/srv/store/filler; ${SNAPSHOTS}`);
        await on(OLD.db, "systemctl start --no-block mesos-data-backup-db");
        const hasFailed = async () =>
            (await tryOn(OLD.db, "systemctl is-failed mesos-data-backup-db")).code === 0 || undefined;
        await eventually("the backup fails", hasFailed, { timeoutSec: 600, everyMs: 3000 });
        const status = await run("shop", "status", 1);
        expect(await on(STORE, `rm /srv/store/filler; ${SNAPSHOTS}`)).toBe(before);
        expect(status).toMatch(/the last run on db failed: .*(no space left|store may be full)/i);
    });

    test("a rehearsal serves the rows, sends the original no packet, and changes nothing in the store", async () => {
        await install(...Object.values(NEW));
        const rules = `table ip drill; delete table ip drill; table ip drill { chain input { type filter hook input priority -100;
        ip saddr { ${Object.values(NEW).map(addressOf).join(", ")} } counter
        ip saddr ${addressOf(STORE).replace(/\d+$/, "1")} tcp flags == syn counter
    }; }\n`;
        for (const host of Object.values(OLD)) {
            await on(host, "apt-get install -qy nftables");
            await on(host, "nft -f -", rules);
        }
        const store = await listStore();
        declare("drill", { ...NEW, web: OLD.web });
        expect(await run("drill", restore("--rehearse /db"), 1)).toContain("belong to the original site: web");
        // Fewer hosts than the original, and a master with another name.
        declare("drill", { spare: NEW.head, db: NEW.db });
        expect(await run("drill", restore("--rehearse /db"))).toMatch(
            /data db: on db from snapshot \w+, \d+ min old[^]*total/,
        );
        await expectData(NEW.db, 1000);
        await run("drill", "backup", 1);
        await run("drill", `${UP} --expect-no-changes`);
        expect(await on(NEW.db, "ls /tmp/ticked /etc/systemd/system/mesos-*backup* 2>/dev/null; true")).toBe("");
        await run("drill", "destroy --yes --skip-preview");
        expect(await on(NEW.db, "pgrep -l 'postgres|mesos'; true")).toBe("");
        for (const host of Object.values(OLD)) {
            const counters = await must("ssh", [
                "-F",
                join(LAB, "ssh_config"),
                "-S",
                "none",
                host,
                "nft list table ip drill",
            ]);
            // The one connection from this machine is that which reads the counters.
            expect(counters.match(/packets \d+/g)).toEqual(["packets 0", "packets 1"]);
        }
        expect(await listStore()).toBe(store);
    });

    test("the database's host is reinstalled: its setup step runs again, and its data comes back", async () => {
        await on(OLD.db, sql("delete from runs where id > 500"));
        await run("shop", "backup");
        await install(OLD.db);
        expect(await run("shop", `${UP} --refresh`)).toContain("setup step postgres has not run on this host");
        expect(await run("shop", "why /db", 1)).toMatch(/were lost with the former agent[^]*restore --data db/);
        const others = await listSleepers([OLD.web]);
        await run("shop", "restore --data db");
        await run("shop", "restore --data pages");
        await expectData(OLD.db, 500);
        expect(await listSleepers([OLD.web])).toEqual(others);
    });

    test("an earlier snapshot replaces the data only with consent", async () => {
        const first = /^data db +(\w+)/m.exec(await run("shop", "backup list"))?.[1] ?? "";
        expect(await run("shop", `restore --data db --at ${first}`, 1)).toContain("add --replace db");
        await expectData(OLD.db, 500);
        await run("shop", `restore --data db --at ${first} --replace db`);
        await expectData(OLD.db, 1000);
        await run("shop", `${UP} --refresh --expect-no-changes`);
    });

    test("the old hosts are off and the state is gone: the site comes back elsewhere, and a surviving agent joins it", async () => {
        await on(OLD.db, sql("insert into runs values (1001)"));
        await run("shop", "backup");
        const survivors = await listSleepers([OLD.web]);
        for (const host of [OLD.head, OLD.db]) await lab("power-cut", host);
        rmSync(stateDir(), { recursive: true });
        await install(...Object.values(NEW));
        await on(NEW.db, "useradd --system --uid 777 --user-group --home-dir /var/lib/postgresql postgres");
        declare("shop", { ...NEW, web: OLD.web });
        expect(await run("shop", restore("--check"))).toContain(`head at ${addressOf(OLD.head)}`);
        await run("shop", restore());
        await expectData(NEW.db, 1001);
        expect([survivors.length, await listSleepers([OLD.web])]).toEqual([1, survivors]);
        await run("shop", `${UP} --refresh --expect-no-changes`);
    });

    test("the old hosts come back before any timer has run, and leave the new site's backups alone", async () => {
        const units = { head: "mesos-backup", db: "mesos-data-backup-pages" };
        for (const name of ["head", "db"] as const) {
            const store = await listStore();
            await powerOn(OLD[name]);
            const log = await on(
                OLD[name],
                `systemctl start ${units[name]}; journalctl --sync; journalctl -b -u ${units[name]}`,
            );
            expect([log, await listStore()]).toEqual([
                expect.stringContaining("no longer writes to the site's backups"),
                store,
            ]);
        }
    });
}
