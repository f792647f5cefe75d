/**
 * Three agents for an app with two instances of two volumes each. The restore and the hosts' program are real; hosts are folders,
 * and Mesos and Marathon are lists. The test must mock the modules that `connect` uses.
 */
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Resource } from "../../../clients/scheduler";
import { UserError } from "../../../common/errors";
import { failureReason, type ProcessResult } from "../../../common/process";
import { readWork } from "../../../operations/restore/catchUp/compare";
import { surveyHolds } from "../../../operations/restore/catchUp/holds";
import type { DataRequest } from "../../../operations/rescue/data/choose";
import { DataRestore } from "../../../operations/restore/data/dataRestore";
import { pauseApp } from "../../../operations/restore/data/pauseApp";
import type { Room } from "../../../operations/restore/data/placeInstance";
import { type LiveAgent, VolumeKeeper } from "../../../operations/restore/data/volumeKeeper";
import { runPython } from "../../../operations/rescue/hosts";
import { Progress } from "../../../operations/rescue/progress";
import type { RescueContext, RescueSite } from "../../../operations/rescue/site";
import { formatIssues, planSite } from "../../../site";
import { volumePath } from "../../../site/services/backup/dataSets";
import { listItems } from "../../../stack/declaredWork";
import { installDataProgram, type Restic, runDataProgram } from "../../support/restic";
import { changed } from "../../unit/site/sites";

export const HOSTS = ["bm4", "bm5", "bm6"];
export const VOLUMES = ["data", "wal"];
const ROLE = "services";
const APP = {
    id: "/db",
    cmd: "serve",
    role: ROLE,
    instances: 2,
    portDefinitions: [],
    constraints: [["hostname", "UNIQUE"]],
    container: {
        type: "MESOS",
        volumes: VOLUMES.map((containerPath) => ({ containerPath, mode: "RW", persistent: { size: 10 } })),
    },
};

export interface Instance {
    readonly id: string;
    readonly host: string;
    readonly volumeIds: readonly string[];
}

const describeInstance = ({ id, host, volumeIds }: Instance) => ({
    id,
    agent: { id: host, hostname: host },
    reservation: { id, volumeIds },
    volumes: volumeIds.map((one) => ({ id: one })),
});

export class DataSite {
    /** On the agents, including those that are down. */
    public reserved: Instance[] = [];
    /** Known to Marathon. */
    public recorded: Instance[] = [];
    public down: string | undefined;
    public readonly log: string[] = [];
    public planned: RescueSite;
    private count = 0;

    /** @param backup its recipients and timer */
    public constructor(
        public readonly restic: Restic,
        private readonly folder: string,
        private readonly backup: object,
        private readonly rehearsal?: object,
    ) {
        this.planned = this.plan({ app: APP.id, hosts: HOSTS });
        for (const host of HOSTS) this.install(host);
    }

    /** @param entry of `backup.data` */
    protected plan(entry: object): RescueSite {
        const { backup, rehearsal } = this;
        const result = planSite(
            changed({
                frameworks: { marathon: { roles: [ROLE], users: ["nobody"] } },
                marathon: { members: ["bm1"] },
                backup: { ...backup, data: { db: { keep: 1, ...entry } } },
                rehearsal,
            }),
        );
        if ("issues" in result) throw new Error(formatIssues(result.issues));
        return result as unknown as RescueSite;
    }

    public homeOf(host: string): string {
        return join(this.folder, host);
    }

    public pathsOf({ host, volumeIds }: Instance): string[] {
        return volumeIds.map((id) => volumePath(this.homeOf(host), ROLE, id));
    }

    /** On empty disks. */
    public install(host: string): void {
        rmSync(this.homeOf(host), { recursive: true, force: true });
        installDataProgram(
            this.homeOf(host),
            this.planned.plan.services.dataBackup.find((spec) => spec.host === host),
        );
    }

    public launch(host: string, volumeIds: readonly string[]): Instance {
        if (this.reserved.some((one) => one.host === host && one.volumeIds.some((id) => volumeIds.includes(id))))
            throw new Error(`Mesos refuses a second volume with the same id on ${host}`);
        const instance = { id: `db.instance-${++this.count}`, host, volumeIds };
        for (const path of this.pathsOf(instance)) mkdirSync(path, { recursive: true });
        this.reserved.push(instance);
        this.recorded.push(instance);
        return instance;
    }

    public isPresent(instance: Instance): boolean {
        return instance.host !== this.down && this.reserved.includes(instance);
    }

    /** @param patch Python that runs first */
    public run(host: string, verb: string, input = "", patch = ""): Promise<ProcessResult> {
        const volumes = this.reserved
            .filter((one) => one.host === host)
            .flatMap(({ id: value, volumeIds }) =>
                volumeIds.map((id) => ({
                    disk: { persistence: { id }, source: { path: { root: this.homeOf(host) } } },
                    reservations: [{ labels: { labels: [{ key: "marathon_task_id", value }] } }],
                })),
            );
        const state = JSON.stringify({ reserved_resources_full: { [ROLE]: volumes } });
        return runDataProgram(
            this.restic,
            this.homeOf(host),
            verb,
            input,
            `m.ask_master = lambda *_: ${state}\n${patch}`,
        );
    }

    private describeAgent(host: string): LiveAgent {
        const free = ["cpus", "mem", "disk"].map((name): Resource => ({
            name,
            type: "SCALAR",
            scalar: { value: 1024 },
        }));
        const description = { id: host, hostname: host, attributes: {} };
        const capacity = {
            ...description,
            pool: "p",
            role: "*",
            ports: [],
            cpus: 4,
            memMiB: 1024,
            diskMiB: 1024,
            gpus: 0,
        };
        return { host, workDir: this.homeOf(host), capacity, description, free, leftovers: [] };
    }

    private connect(): void {
        const keeper = {
            listUsedVolumes: () => this.recorded.map(({ volumeIds }) => volumeIds),
            survey: () => ({
                agents: HOSTS.filter((host) => host !== this.down).map((host) => this.describeAgent(host)),
                found: this.reserved.filter((one) => this.isPresent(one)).map(describeInstance),
                absent: this.recorded.filter((one) => !this.isPresent(one)).map(describeInstance),
                forgottenIds: this.reserved.filter((one) => !this.recorded.includes(one)).map(({ id }) => id),
            }),
            create: (_: unknown, { agent }: Room, volumeIds: string[], kept: string[]) => {
                this.recorded = this.recorded.filter((one) => this.isPresent(one) || kept.includes(one.id));
                this.launch(agent.host, volumeIds);
            },
        };
        jest.spyOn(VolumeKeeper, "open").mockResolvedValue(keeper as unknown as VolumeKeeper);
        jest.mocked(readWork).mockReturnValue({ marathon: {} } as never);
        jest.mocked(listItems).mockReturnValue([{ id: APP.id, kind: "app", definition: APP }] as never);
        jest.mocked(surveyHolds).mockResolvedValue({ reachable: [], errors: [], downHosts: [], isHeld: false });
        jest.mocked(pauseApp).mockImplementation((_context, _app, work) => work());
        jest.mocked(runPython).mockImplementation(async ({ host }, _title, command, { input }) => {
            const result = await this.run(host, command.split(" ")[1] ?? "", String(input));
            if (result.code !== 0) throw new UserError(`${host}: ${failureReason(result)}`);
            return result.stdout;
        });
    }

    /** Without a name in the request, as a part of the whole site's restore. @returns the problems that remain */
    public async restore(request: DataRequest): Promise<readonly string[]> {
        this.connect();
        const context = { site: this.planned, progress: new Progress((line) => this.log.push(line)) } as RescueContext;
        const services = { recorded: [], targets: [], silentHosts: HOSTS.filter((host) => host === this.down) };
        const data = new DataRestore(context, { data: request }, { text: "{}", resources: [] }, services);
        if (request.name === undefined) await data.restoreDirectories();
        await (request.name === undefined ? data.restoreVolumes(new Map()) : data.restoreOnRunningSite());
        return data.problems;
    }
}
