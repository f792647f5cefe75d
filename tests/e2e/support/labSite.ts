/** The search of a site's weeks on the lab's hosts. */
import type { Credential } from "../../../clients/credential";
import { masterPaths } from "../../../site/plan/paths";
import type { StoreStatus } from "../../../workloads/builds/program/store";
import { Command } from "../../engine/command";
import type { Declaration } from "../../support/weeks/edits";
import { describeSite, NOTES, PRODUCTION_DIR, TASK_PORTS, writeApps } from "../../support/weeks/files";
import type { AppInstance, Build, HostView, SearchedSite } from "../../support/weeks/site";
import { placeUpstream, UPSTREAM } from "./builds";
import { ask, leaderBy, zookeeperMode } from "./endpoints";
import { addressOf, HOSTS, lab, on, PREFIX } from "./hosts";
import { copyDir } from "./places";
import { declare } from "./stack";
import { eventually } from "./steps";
import { mustVerb } from "./verbs";

const SETTINGS = "/etc/systemd/system /etc/mesos";
const STORE_PORT = 8731;

interface Answer extends AppInstance {
    readonly port: number;
    readonly rows?: readonly string[];
}

interface ListedAgent {
    readonly hostname: string;
    readonly active: boolean;
    readonly deactivated?: boolean;
}

async function askApp(host: string, port: number, row = ""): Promise<Answer[]> {
    const { status, body } = await ask(host, port, `/${row}`, { ca: "", timeoutMs: 5000 });
    return status === 200 ? [{ ...(JSON.parse(body) as Answer), host, port }] : [];
}

export class LabSite implements SearchedSite {
    public readonly prefix = PREFIX;
    public readonly settleSec = 300;
    private readonly hosts = new Set<string>();
    /** The hosts that have been declared in these roles. */
    private readonly servers = new Set<string>();
    private readonly agents = new Set<string>();

    public async open(): Promise<void> {
        for (const host of HOSTS) await this.prepare(host);
    }

    private async prepare(host: string): Promise<void> {
        await placeUpstream(host);
        await on(host, `mkdir -p ${NOTES} && install -m 666 /dev/null ${NOTES}/starts`);
        this.hosts.add(host);
    }

    public async addHost(host: string): Promise<void> {
        await lab("add", host);
        await this.prepare(host);
    }

    public async removeHost(host: string): Promise<void> {
        for (const hosts of [this.hosts, this.servers, this.agents]) hosts.delete(host);
        await lab("remove", host);
    }

    public async setReadOnly(host: string, isReadOnly: boolean): Promise<void> {
        const command = isReadOnly ? "mkdir -p $d && mount -o bind,ro $d $d" : "umount -l $d";
        await on(host, `for d in ${SETTINGS}; do ${command} || exit; done`);
    }

    public writeFiles(declaration: Declaration): void {
        for (const host of declaration.servers) this.servers.add(host);
        for (const host of declaration.agents) this.agents.add(host);
        writeApps(copyDir(), declaration);
        declare((site) => Object.assign(site, describeSite(declaration, addressOf, UPSTREAM)));
    }

    public start(args: readonly string[], env: NodeJS.ProcessEnv): Command {
        return new Command(args, copyDir(), { ...process.env, ...env }, "lab", [], copyDir());
    }

    private async onAllHosts(command: string): Promise<void> {
        await Promise.all([...this.hosts].map((host) => on(host, command)));
    }

    public async startBuild(): Promise<void> {
        await this.onAllHosts(`touch ${NOTES}/hold`);
        await mustVerb("build", "nightly", "--no-wait");
    }

    public releaseBuilds(): Promise<void> {
        return this.onAllHosts(`rm -f ${NOTES}/hold`);
    }

    public async listBuilds(host: string): Promise<readonly Build[] | undefined> {
        const { status, body } = await ask(host, STORE_PORT, "/status.json");
        if (status !== 200) return undefined;
        return (JSON.parse(body) as StoreStatus).runs.map(({ run, state }) => ({
            id: run,
            state: state === "running" || state === "published" ? state : "failed",
        }));
    }

    public async listInstances(): Promise<Answer[]> {
        const questions = [...this.agents].flatMap((host) => TASK_PORTS.map((port) => askApp(host, port)));
        return (await Promise.all(questions)).flat();
    }

    public async addRow(app: string, row: string): Promise<readonly string[] | undefined> {
        const found = (await this.listInstances()).find((one) => one.app === app);
        return found && (await askApp(found.host, found.port, row))[0]?.rows;
    }

    public async lookAt(host: string): Promise<HostView> {
        const command = `systemctl list-units --plain --no-legend --state=running '*.service' | sed 's/.service .*//'; echo =
            find ${PRODUCTION_DIR}/current/results/ -type f -exec cat {} + 2>/dev/null; echo =; cat ${NOTES}/starts`;
        // A killed reboot may have left the host on its way down.
        const text = await eventually(`${host} answers`, () => on(host, command).catch(() => undefined), {
            timeoutSec: this.settleSec,
        });
        const [units = [], results = [], starts = []] = text.split("=\n").map((part) => part.match(/\S+/g) ?? []);
        return { units, results, starts };
    }

    public async listActiveAgents(): Promise<string[]> {
        const [leader] = (await this.listLeaders())["the masters"];
        if (leader === undefined) return [];
        const { credentials } = JSON.parse(await on(leader, `cat ${masterPaths.credentials}`)) as {
            readonly credentials: readonly Credential[];
        };
        const secret = credentials.find(({ principal }) => principal === "operator")?.secret ?? "";
        const { status, body } = await ask(leader, 5050, "/slaves", { auth: `operator:${secret}` });
        const agents = status === 200 ? (JSON.parse(body) as { slaves: ListedAgent[] }).slaves : [];
        return agents
            .filter(({ active, deactivated }) => active && deactivated !== true)
            .map(({ hostname }) => hostname);
    }

    public async listLeaders(): ReturnType<SearchedSite["listLeaders"]> {
        const select = async (leads: (host: string) => Promise<boolean>): Promise<string[]> =>
            (await Promise.all([...this.servers].map(async (host) => ((await leads(host)) ? [host] : [])))).flat();
        return {
            ZooKeeper: await select(async (host) => (await zookeeperMode(host)) === "leader"),
            "the masters": await select(async (host) => (await leaderBy(host)).leader === host),
        };
    }
}
