/** A volume's host is given up and returns, and the site is rehearsed in its own subnet. */
import { schedulerSource } from "../../../lab/schedulers";
import { addressOf, lab, on, powerOn, PREFIX, tryOn } from "../../e2e/support/hosts";
import { SHARED_ADDRESS } from "../../e2e/support/redundantSite";
import { createShop, install, listStore, restore, run, setUpStore, STORE, writeSite } from "../../e2e/support/shop";
import { baseSite } from "../../e2e/support/stack";
import { eventually, tell } from "../../e2e/support/steps";
import { write } from "../../e2e/support/work";

const HEAD = `${PREFIX}8`;
const AGENTS = [9, 10, 11].map((number) => `${PREFIX}${number}`);
/** Their addresses are higher, so they would win an election for the shared one. */
const SPARE = [`${PREFIX}12`, `${PREFIX}13`] as const;
const ROWS = "/var/lib/mesos/*/volumes/roles/*/db#*/rows";
const SAVE = "systemctl start mesos-data-backup-db";
const PATIENCE = { timeoutSec: 300, everyMs: 2000 };

let backup: object;
/** The agents by what happens to them. */
let roles: { readonly sibling: string; readonly lost: string; readonly successor: string };

function declare(stack: string, head: string, agents: readonly string[]): void {
    const { ssh, distribution, pools } = baseSite();
    const names = [...new Set([head, ...agents])];
    writeSite(stack, {
        ...{ cluster: "shop", ssh, distribution, backup, apps: ["e2e-apps"] },
        firewall: baseSite()["firewall"],
        hosts: Object.fromEntries(
            names.map((name) => [name, { kind: "bareMetal", address: addressOf(name), zone: "a" }]),
        ),
        zookeeper: { members: { [head]: 1 }, heapMiB: 128 },
        masters: { members: [head] },
        pools: { all: { ...pools["build"], hosts: agents } },
        frameworks: { marathon: { roles: ["services"] } },
        marathon: { members: [head], ...schedulerSource("marathon") },
        loadBalancer: { hosts: names.slice(0, 2), sharedAddress: SHARED_ADDRESS },
    });
}

const readRows = async (host: string): Promise<string> => (await tryOn(host, `cat ${ROWS}`)).stdout;
const addRow = (host: string, row: string): Promise<string> => on(host, `printf ${row} | tee -a ${ROWS}`);

/** Asks as a client in the subnet, until both instances answer. @returns their rows */
const askBoth = (address: string): Promise<string[]> =>
    eventually(
        `both instances answer at ${address}`,
        async () => {
            const ask = `curl -sf -m 2 -H 'Host: db.test' http://${address}/rows`;
            const { stdout } = await tryOn(STORE, `for i in $(seq 8); do ${ask} && echo; done | sort -u`);
            const answers = stdout.trim().split("\n");
            return answers.length > 1 ? answers : undefined;
        },
        PATIENCE,
    );

export function testReturningHost(): void {
    test("a volume moves away from a host that is down, and its sibling keeps its newer data", async () => {
        await install(HEAD, ...AGENTS);
        backup = await setUpStore({ db: { app: "/db", pool: "all" } });
        await on(STORE, "command -v curl || (apt-get update -q && apt-get install -qy curl)");
        write("apps", "db", {
            ...{ id: "/db", instances: 2, cpus: 0.2, mem: 96 },
            cmd: "test -f data/rows || printf A >data/rows; exec python3 -m http.server $PORT0 -d data",
            constraints: [["hostname", "UNIQUE"]],
            portDefinitions: [{ name: "http", port: 0 }],
            labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "db.test" },
            container: { type: "MESOS", volumes: [{ containerPath: "data", mode: "RW", persistent: { size: 50 } }] },
        });
        declare("shop", HEAD, AGENTS);
        await createShop();
        roles = await eventually("two agents have rows", async () => {
            const rows = await Promise.all(AGENTS.map(readRows));
            const [sibling, lost] = AGENTS.filter((_, index) => rows[index] === "A");
            const successor = AGENTS[rows.indexOf("")];
            return sibling && lost && successor ? { sibling, lost, successor } : undefined;
        });
        await run("shop", "backup");
        await addRow(roles.sibling, "S");
        await addRow(roles.lost, "B");
        await lab("power-cut", roles.lost);
        const move = `restore --data db --replace db@${roles.lost}`;
        const check = () => run("shop", `${move} --check`).catch(() => undefined);
        expect(await eventually("the masters miss the agent", check, { ...PATIENCE, everyMs: 10_000 })).toContain(
            "would get",
        );
        await run("shop", move);
        expect(await askBoth(SHARED_ADDRESS)).toEqual(["A", "AS"]);
    });

    test("the host returns: its volume is named, and neither saved nor restored", async () => {
        const { sibling, lost, successor } = roles;
        await addRow(successor, "C");
        await on(successor, SAVE);
        const store = await listStore();
        await powerOn(lost);
        await eventually("its backup runs", async () => (await tryOn(lost, SAVE)).code === 0 || undefined, PATIENCE);
        expect(await listStore()).toBe(store);
        // Marathon deletes the volume whenever it next takes offers, which may be at once.
        const rest = await readRows(lost);
        tell(`${lost} has ${rest || "no volume"}`);
        if (rest !== "")
            expect(await run("shop", "status", 1)).toMatch(new RegExp(`${lost} still has \\S+, which was abandoned`));

        const text = await run("shop", "restore --data db --replace db");
        expect(text.match(/\w+(?=: \S+ would lose)/g)).toEqual([sibling]);
        expect(text.match(/\w+(?=: \S+ gets snapshot)/g)?.sort()).toEqual([sibling, successor].sort());
        expect(await askBoth(SHARED_ADDRESS)).toEqual(["A", "AC"]);
        expect(await run("shop", "backup list")).toMatch(new RegExp(`${successor} .* 2 B  1 file`));
    });

    test("a rehearsal has the latest data, and never takes the shared address", async () => {
        await install(...SPARE);
        for (const host of [roles.sibling, roles.successor]) await addRow(host, "P");
        const store = await listStore();
        declare("drill", SPARE[0], SPARE);
        expect(await run("drill", restore("--rehearse /db"))).toMatch(/leaves out .*sharedAddress/);
        expect(await askBoth(addressOf(SPARE[0]))).toEqual(["A", "AC"]);
        for (const balancer of [HEAD, ...AGENTS.slice(0, 1)]) {
            await on(balancer, "systemctl stop keepalived");
            expect(await askBoth(SHARED_ADDRESS)).toEqual(["ACP", "AP"]);
            await on(balancer, "systemctl start keepalived");
        }
        for (const host of SPARE)
            expect(await on(host, `pgrep keepalived; ip -o address show to ${SHARED_ADDRESS}`)).toBe("");
        expect(await listStore()).toBe(store);
    });
}
