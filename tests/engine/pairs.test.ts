/**
 * Every pair of verbs that change a site, side by side. The first is frozen at a random one of its steps: a command on a host, a request
 * to Marathon, the start of the plugin, or an edit of the state. The second must then take no step, and name the first. The first is
 * killed afterwards, so each round also starts after a dead holder. Commands on hosts and requests to Marathon all fail.
 *
 * `PULUMI_MESOS_RUNS` is the number of pairs; any large one runs them all. `PULUMI_MESOS_SEED` chooses other pairs and steps.
 */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { join } from "node:path";
import { createTree } from "../../cli/tree";
import { Verb } from "../../cli/verb";
import { writeLockSsh } from "../fakes/lockHosts";
import { countRuns } from "../support/searches";
import { Command, HOSTLESS_SITE, listen } from "./command";
import { shared } from "./shared";
import { Stack } from "./stack";

const SEED = process.env["PULUMI_MESOS_SEED"] ?? "1";
const RUNS = countRuns(1);
const PAIRS_OF_ROUND = 6;
const NOW = "--yes --skip-preview";

/** What follows each verb's name. */
const ARGUMENTS: Readonly<Record<string, string>> = {
    up: NOW,
    refresh: NOW,
    destroy: NOW,
    import: `mesos:index:MarathonApp web /web ${NOW}`,
    stack: "import --file ../state.json",
    state: "unprotect --all --yes",
    restart: "/web",
    reboot: "--all",
    backup: "",
    restore: "-i ../age.key",
    "restore state": "-i ../age.key",
    adopt: "",
};
/** These only come second: other names of the verbs above, `watch`, which never ends, and those that need a forge or a master. */
const OTHER_ARGUMENTS: Readonly<Record<string, string>> = {
    update: NOW,
    watch: "",
    "ci deploy": "",
    "restore discard": "framework",
};
const ALL_ARGUMENTS = { ...ARGUMENTS, ...OTHER_ARGUMENTS };
const NEEDS_LOST_STATE = /adopt| state/;

function listChangingVerbs(verb: Verb): string[] {
    const below = (verb.commands as readonly unknown[]).filter((one) => one instanceof Verb).flatMap(listChangingVerbs);
    return verb.canChangeSite ? [verb.path.slice(1).join(" "), ...below] : below;
}

const draw = (key: string): number => createHash("sha256").update(`${SEED}/${key}`).digest().readUInt32BE();
const shuffle = (names: readonly string[], key: string): string[] =>
    names.toSorted((a, b) => draw(key + a) - draw(key + b));

// The build defines it.
Object.assign(globalThis, { PULUMI_MESOS_VERSION: "0.0.0" });
const verbs = listChangingVerbs(createTree());
const firsts = shuffle(
    verbs.filter((verb) => !(verb in OTHER_ARGUMENTS)),
    "",
).slice(0, Math.ceil(Math.sqrt(RUNS)));
const stack = new Stack({});
const pathOf = (name: string): string => join(stack.dir, name);
let backup: object;

/** Bash: reports a step, and waits for the permission to go on. */
const REPORT_STEP = `{ echo step >&4 && read -r _ <&4; } 4<>/dev/tcp/127.0.0.1/$STEP_PORT || exit 1`;

function declareSite(marathonPort: number): void {
    stack.declare({
        cluster: "alpha",
        distribution: { kind: "installed" },
        hosts: { m2: { kind: "bareMetal", address: "192.0.2.2" }, w1: { kind: "bareMetal", address: "192.0.2.3" } },
        zookeeper: { members: { m2: 1 } },
        masters: { members: ["m2"] },
        pools: { work: { hosts: ["w1"], resources: { cpus: 1, memMiB: 512, diskMiB: 1024 } } },
        marathon: { existing: { urls: [`http://127.0.0.1:${marathonPort}`] } },
        backup,
    });
}

/** A verb in a checkout of its own. @param lastStep gets no answer */
async function startVerb(verb: string, lastStep = Infinity) {
    const steps: Socket[] = [];
    const server = createServer((socket) => {
        socket.on("error", () => undefined).resume();
        if (steps.push(socket) < lastStep) socket.end("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n");
        else server.emit("reached");
    });
    const reached = new Promise((resolve) => server.once("reached", resolve));
    const port = await listen(server);
    declareSite(port);
    const folder = mkdtempSync(pathOf("checkout-"));
    for (const name of ["Pulumi.yaml", "Pulumi.test.yaml", "mesos-plugin", "node_modules"])
        cpSync(pathOf(name), join(folder, name), { recursive: true });
    const env: NodeJS.ProcessEnv = {
        ...stack.env(),
        STEP_PORT: String(port),
        PULUMI_MESOS_ENGINE: "installed",
        PULUMI_MESOS_LOCK_WAIT: "0",
    };
    if (NEEDS_LOST_STATE.test(verb)) env["PULUMI_BACKEND_URL"] = `file://${folder}`;
    const command = new Command(`${verb} ${ALL_ARGUMENTS[verb] ?? ""}`.trim().split(" "), folder, env);
    await Promise.race([reached, command.ended]);
    const kill = async (): Promise<void> => {
        command.kill();
        server.close();
        for (const socket of steps) socket.destroy();
        await command.ended;
    };
    return { command, steps, kill };
}

function resetSite(): void {
    for (const name of ["state", "hosts"]) {
        rmSync(pathOf(name), { recursive: true });
        cpSync(pathOf(`deployed/${name}`), pathOf(name), { recursive: true });
    }
}

beforeAll(() => {
    execFileSync("age-keygen", ["-o", pathOf("age.key")], { stdio: "ignore" });
    backup = { recipients: [/age1\w+/.exec(readFileSync(pathOf("age.key"), "utf8"))?.[0]], to: pathOf("backups") };
    writeLockSsh(stack.tools, REPORT_STEP);
    declareSite(1);
    const { ok, text } = stack.up();
    expect(ok || text).toBe(true);
    stack.pulumi("stack", "export", "-s", "test", "--file", pathOf("state.json"));
    stack.declare({ ...HOSTLESS_SITE, backup });
    expect(stack.tool("backup")).toMatchObject({ status: 0 });
    mkdirSync(pathOf("deployed"));
    for (const name of ["state", "hosts"]) cpSync(pathOf(name), pathOf(`deployed/${name}`), { recursive: true });

    const plugin = pathOf("mesos-plugin/pulumi-resource-mesos");
    writeFileSync(plugin, readFileSync(plugin, "utf8").replace("\n", `\n${REPORT_STEP}\n`));
    const engine = `#!/bin/bash\n"${shared().pulumi}" "$@" || exit\ncase "$*" in "stack import"*|state*) ${REPORT_STEP};; esac\n`;
    writeFileSync(join(stack.tools, "pulumi"), engine, { mode: 0o755 });
});
afterAll(() => stack.remove());

test("each verb that changes the site has a command line here", () => {
    expect(verbs.toSorted()).toEqual(Object.keys(ALL_ARGUMENTS).sort());
});

/** @returns what is wrong */
async function runBeside(first: string, second: string): Promise<string[]> {
    const { command, steps, kill } = await startVerb(second, 1);
    await kill();
    if (steps.length > 0) return [`${second} runs beside ${first}`];
    const { status, text } = await command.ended;
    return status === 1 && text.includes(`locked by "${first}"`) ? [] : [`${second} does not name ${first}: ${text}`];
}

test.each(firsts)("no other verb runs beside %s", async (first) => {
    resetSite();
    const alone = await startVerb(first);
    await alone.kill();
    expect(alone.steps.length > 0 || alone.command.text).toBe(true);
    const seconds = shuffle(verbs, first).slice(0, Math.ceil(RUNS / firsts.length));
    const findings: string[] = [];
    while (seconds.length > 0) {
        resetSite();
        const step = 1 + (draw(`${first}/${seconds.length}`) % alone.steps.length);
        const { command, steps, kill } = await startVerb(first, step);
        try {
            expect(steps.length >= step || command.text).toBe(true);
            process.kill(-command.pid, "SIGSTOP");
            const round = seconds.splice(0, PAIRS_OF_ROUND).map((second) => runBeside(first, second));
            findings.push(...(await Promise.all(round)).flat());
        } finally {
            await kill();
        }
    }
    expect(findings).toEqual([]);
});
