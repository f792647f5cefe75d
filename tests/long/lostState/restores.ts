/** Backups are made and checked. Then the site loses its masters, its quorum, its state, and everything. */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { agentIds, leadingMaster } from "../../e2e/support/endpoints";
import { HOSTS, invocations, on, QUORUM } from "../../e2e/support/hosts";
import { copyDir } from "../../e2e/support/places";
import { must, run } from "../../e2e/support/processes";
import { forgetStack, initStack, lose, refused, succeeds } from "../../e2e/support/rescue";
import { allSecrets, secretsIn } from "../../e2e/support/secrets";
import { failingUp, forgetOutputs, up } from "../../e2e/support/stack";
import { eventually, tell } from "../../e2e/support/steps";
import { at, changeCommitted, changeSite, expectEachOnce, INSTANCES, kept, key, lives, running } from "./site";

const [M1, M2, M3] = QUORUM;

const firstFile = (path: string): string => readdirSync(path).find((name) => /^lab-\w+$/.test(name)) ?? "";

const untouched = async (host: string): Promise<void> =>
    expect((await on(host, "ls -d /var/lib/zookeeper /var/lib/mesos/master 2>/dev/null; true")).trim()).toBe("");

export function testRestores(): void {
    test("a backup is checked by real servers, sealed, and refused where it is damaged, mixed, old or another cluster's", async () => {
        const told = await succeeds("backup");
        expect(told).toMatch(/zookeeper: copied and verified: \d+ nodes up to 0x\w+: .*\/marathon .*\/metronome/);
        expect(told).toMatch(/registry: copied and verified: 3 agents, quotas of 1 roles, weights of 1/);
        expect(await succeeds("backup", "inspect", "-i", key())).toMatch(/decrypted with the key/);
        const leader = (await leadingMaster()) ?? M1;
        expect(await on(leader, "cat /var/lib/pulumi-mesos/backup/registry.json")).toContain(firstFile(kept()));

        const name = firstFile(kept());
        const secrets = await allSecrets();
        for (const file of readdirSync(join(kept(), name))) {
            expect(secretsIn(readFileSync(join(kept(), name, file), "latin1"), secrets)).toEqual([]);
        }
        /** A copy of the backup, made worse. */
        const worse = (change: (folder: string) => void): string[] => {
            rmSync(at("worse"), { recursive: true, force: true });
            const programs = readdirSync(kept()).filter((folder) => folder.startsWith("lab-program-"));
            for (const folder of [name, ...programs])
                cpSync(join(kept(), folder), join(at("worse"), folder), { recursive: true });
            change(join(at("worse"), name));
            return ["backup", "inspect", "-i", key(), "--from", at("worse"), "--backup", name];
        };
        const manifest =
            (change: (one: Record<string, unknown>) => void) =>
            (folder: string): void => {
                const path = join(folder, "manifest.json");
                const one = JSON.parse(readFileSync(path, "utf8")) as Record<string, unknown>;
                change(one);
                writeFileSync(path, JSON.stringify(one));
            };
        const flip = (folder: string): void => {
            const data = readFileSync(join(folder, "zookeeper.age"));
            data.writeUInt8(data.readUInt8(data.length - 20) ^ 1, data.length - 20);
            writeFileSync(join(folder, "zookeeper.age"), data);
        };
        expect(await refused(...worse(flip))).toMatch(/zookeeper\.age is damaged/);
        expect(await refused(...worse(manifest((one) => (one["cluster"] = "other"))))).toMatch(/of the cluster other/);
        expect(await refused(...worse(manifest((one) => (one["time"] = "2020-01-01T00:00:00.000Z"))))).toMatch(
            /days old/,
        );
        const mixed = manifest((one) => {
            const { zookeeper } = one["parts"] as Record<string, { facts: Record<string, unknown> }>;
            Object.assign(zookeeper?.facts ?? {}, { zxid: "0x1" });
        });
        expect(await refused(...worse(mixed))).toMatch(/not the one that the manifest describes/);
        await must("age-keygen", ["-o", at("other.key")]);
        expect(await refused("backup", "inspect", "-i", at("other.key"))).toMatch(/cannot be decrypted/);
        expect(await succeeds("restore", "-i", key(), "--check")).toMatch(
            /zookeeper: left alone.*registry: left alone/s,
        );
    });

    test("each part is backed up by the host that leads it, once, and status tells its age", async () => {
        for (const host of QUORUM) {
            expect(await on(host, "systemctl show -P NextElapseUSecRealtime mesos-backup.timer")).toContain(
                " 02:30:00 ",
            );
        }
        await Promise.all(QUORUM.map((host) => on(host, "systemctl start mesos-backup.service")));
        const names = readdirSync(kept()).filter((name) => /^lab-\d{8}T\d{6}Z-(zookeeper|registry)$/.test(name));
        expect(names.map((name) => name.split("-").pop()).sort()).toEqual(["registry", "zookeeper"]);
        const secrets = await allSecrets();
        for (const name of names)
            for (const file of readdirSync(join(kept(), name)))
                expect(secretsIn(readFileSync(join(kept(), name, file), "latin1"), secrets)).toEqual([]);
        expect(await succeeds("backup", "inspect", "-i", key())).toMatch(
            /3 agents, quotas of 1 roles.*decrypted with the key/s,
        );
        const { stdout } = await run(process.execPath, ["cli/pulumi-mesos.mjs", "status", "-s", "lab", "--json"], {
            cwd: copyDir(),
        });
        const { backups, problems } = JSON.parse(stdout) as { backups: { ageHours: number }[]; problems: string[] };
        expect(backups.map(({ ageHours }) => Math.round(ageHours))).toEqual([0, 0, 0]);
        expect(problems).toEqual([]);
    });

    test("all masters lost, and the backup is from before secrets were made anew: tasks never notice, and everything has its old id", async () => {
        changeSite((site) => (site["secrets"] = { generation: 2 }));
        await up();
        forgetOutputs();
        const [before, were, ids] = [await running(), await lives(), await agentIds()];
        expect(before.tasks).toHaveLength(INSTANCES);
        expectEachOnce(were);
        await lose(...QUORUM);
        const name = firstFile(at("worse"));
        expect(await refused("restore", "-i", key(), "--from", at("worse"), "--backup", name)).toMatch(
            /not the one that the manifest describes/,
        );
        for (const host of QUORUM) await untouched(host);
        // From what the hosts themselves have kept: it is the newest.
        const told = await succeeds("restore", "-i", key());
        for (const part of ["zookeeper", "registry"]) expect(told).toMatch(new RegExp(`lab-\\d{8}T\\d{6}Z-${part}\\b`));
        expect(told).toContain("access granted to the current passwords: /, /mesos, /marathon, /metronome");
        tell(told.slice(told.lastIndexOf("Pulumi's state ")));
        expect(await running()).toEqual(before);
        expect(await lives()).toEqual(were);
        expect(await agentIds()).toEqual(ids);
        await up("--refresh", "--expect-no-changes");
    });

    test("one of three left: a backup does not overrule it, and with its own data the site comes back", async () => {
        const [before, were, ids] = [await running(), await lives(), await agentIds()];
        await lose(M1, M2);
        expect(await refused("restore", "-i", key())).toMatch(
            new RegExp(`${M3} still has data.*--survivor ${M3}`, "s"),
        );
        for (const host of [M1, M2]) await untouched(host);
        const told = await succeeds("restore", "--survivor", M3);
        tell(told.slice(told.lastIndexOf("Pulumi's state ")));
        expect(await running()).toEqual(before);
        expect(await lives()).toEqual(were);
        expect(await agentIds()).toEqual(ids);
    });

    test("Pulumi's state lost: an up is refused, the secrets are read back from the hosts, and only the new authority restarts services", async () => {
        const [before, were, services] = [await running(), await lives(), await invocations()];
        await forgetStack();
        expect(await refused("restore", "-i", key(), "--backup", firstFile(kept()))).toMatch(
            /rotated since the backup: .*principal-agent.*pulumi-mesos adopt/s,
        );
        expect(await succeeds("restore", "state", "-i", key())).toMatch(
            /^lab-\d{8}T\d{6}Z-pulumi: stack lab, \d+ resources$/m,
        );
        expect(await refused("restore", "state", "-i", key())).toMatch(/has a state: nothing was changed/);
        await forgetStack();
        // A pipeline goes on with an empty stack. By its second run, the state has secrets, but none that a host knows.
        await initStack();
        for (const text of [await failingUp(), await failingUp()])
            expect(text).toContain(
                "this site runs with secrets that are not in the stack's state: was Pulumi's state lost?",
            );
        await forgetStack();
        const told = await succeeds("adopt");
        expect(told).not.toContain("which the next up replaces");
        expect(secretsIn(told, { marathon: before.frameworks["marathon"] ?? "" })).toEqual([]);
        expect(await invocations()).toEqual(services);
        // The authority was lost with the state, so the servers must trust a new one.
        expect((await up()).replaceAll(/.*tls-authorities\.pem.*/g, "")).not.toMatch(/unit \S+ restarted/);
        const now = await invocations();
        for (const host of QUORUM) expect(now[`${host}/zookeeper`]).toBe(services[`${host}/zookeeper`]);
        expect(await running()).toEqual(before);
        expect(await lives()).toEqual(were);
        await up("--refresh", "--expect-no-changes");
    });

    test("everything lost: from the backup to the same site, nothing twice", async () => {
        const before = await running();
        await lose(...HOSTS);
        await forgetStack();
        // The repository lacks the adopted secrets, and has a principal that was never deployed.
        changeCommitted((site) => Object.assign(site["frameworks"] as object, { late: { roles: ["tests"] } }));
        const told = await succeeds("restore", "-i", key());
        expect(told).toContain("principal-agent was missing from the stack file");
        tell(told.slice(told.lastIndexOf("Pulumi's state ")));
        const after = await eventually("all tasks run", async () => {
            const now = await running();
            return now.tasks.length === INSTANCES ? now : undefined;
        });
        expect([after.frameworks, after.quotas, after.weights]).toEqual([
            before.frameworks,
            before.quotas,
            before.weights,
        ]);
        expectEachOnce(await lives());
    });
}
