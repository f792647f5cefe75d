/** The state is lost at bad moments: while all secrets are renewed, and with the site's own authority in it. No task notices. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { agentIds, leadingMaster } from "../../e2e/support/endpoints";
import { interruptUp } from "../../e2e/support/interrupt";
import { copyDir } from "../../e2e/support/places";
import { must } from "../../e2e/support/processes";
import { forgetStack, refused, succeeds } from "../../e2e/support/rescue";
import { authorities, running, serial, upUnderLoad } from "../../e2e/support/secure";
import { healthy } from "../../e2e/support/site";
import { up } from "../../e2e/support/stack";
import { eventually } from "../../e2e/support/steps";
import { marathonPassword, runningTasks, SERVERS } from "../../e2e/support/work";
import { changeCommitted, INSTANCES } from "./site";

async function tasksAgain(wanted: readonly string[]): Promise<void> {
    await eventually("Marathon knows its tasks", async () =>
        (await runningTasks()).join() === wanted.join() ? true : undefined,
    );
}

/** Adopts the site as it was left half-way, and holds it against what ran before. */
async function adoptHalf(tasks: readonly string[], ids: Readonly<Record<string, string>>): Promise<void> {
    await forgetStack();
    const why = await refused("adopt");
    expect(why).toMatch(/nothing was changed: not all secrets can be read from the hosts/);
    expect(why).toMatch(/principal-\w+: .* \| /);
    const master = await eventually("a master leads", leadingMaster);
    // Marathon's servers all have the former secrets. None of them can lead once the masters refuse those.
    const told = await succeeds("adopt", "--as-on", master, "--as-on", SERVERS[0]);
    expect(told).toMatch(/other secrets, which the next up replaces: \w+/);
    await up();
    await marathonPassword();
    await healthy();
    await tasksAgain(tasks);
    expect(await agentIds()).toEqual(ids);
    await up("--refresh", "--expect-no-changes");
}

const configure = (...args: string[]): Promise<string> =>
    must(process.execPath, ["toolchain/pulumi.mjs", "config", ...args, "--stack", "lab"], { cwd: copyDir() });

/** Dropping both settings in one run would make the servers refuse each other. */
async function replaceLostAuthority(): Promise<void> {
    for (const setting of ["adopted-certificates", "former-authorities"]) {
        await configure("rm", setting);
        await up();
    }
    expect((await authorities()).match(/BEGIN/g)).toHaveLength(1);
}

export function testAdoptions(): void {
    test("lost while secrets were made anew, with the leader still on the former ones", async () => {
        await marathonPassword();
        const [tasks, ids] = [await runningTasks(), await agentIds()];
        expect(tasks).toHaveLength(INSTANCES);
        changeCommitted((site) => (site["secrets"] = { generation: 3 }));
        await interruptUp(/turn 3 of 3, the leader/);
        await adoptHalf(tasks, ids);
    });

    test("a new authority replaces the one that was lost with that state", replaceLostAuthority);

    test("lost when all masters have the new ones and refuse the agents, that have the former ones", async () => {
        const [tasks, ids] = [await runningTasks(), await agentIds()];
        changeCommitted((site) => (site["secrets"] = { generation: 4 }));
        await interruptUp(/turn 3 of 3, the leader/, /registry recovered[^\n]*, 0 agents active/);
        await adoptHalf(tasks, ids);
    });

    test("a new authority replaces that lost one too", replaceLostAuthority);

    test("lost with the site's own authority: another one takes over in three runs, and nobody is ever shown whom he does not trust", async () => {
        const lost = await authorities();
        const [tasks, ids] = [await running(lost), await agentIds()];
        const shown = await Promise.all(SERVERS.map(serial));
        await forgetStack();

        const told = await succeeds("adopt");
        expect(told).toMatch(/certificates of the lost authority saved: (\d+) of \1 servers/);
        expect(readFileSync(join(copyDir(), "Pulumi.lab.yaml"), "utf8")).not.toContain("PRIVATE KEY");
        await upUnderLoad(lost);
        expect(await Promise.all(SERVERS.map(serial))).toEqual(shown);
        const both = await authorities();
        expect(both.match(/BEGIN/g)).toHaveLength(2);

        await configure("rm", "adopted-certificates");
        await upUnderLoad(both);
        expect(new Set([...shown, ...(await Promise.all(SERVERS.map(serial)))]).size).toBe(2 * SERVERS.length);

        await configure("rm", "former-authorities");
        await upUnderLoad(both);
        const now = await authorities();
        expect(now.match(/BEGIN/g)).toHaveLength(1);
        expect(now.trim()).not.toBe(lost.trim());
        expect(await running(now)).toEqual(tasks);
        expect(await agentIds()).toEqual(ids);
        await up("--refresh", "--expect-no-changes");
    });
}
