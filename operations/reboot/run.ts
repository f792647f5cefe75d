/** Reboots hosts in their order, until all are done or one fails. */
import pLimit from "p-limit";
import { HostUnreachableError, UserError } from "../../common/errors";
import type { HostConfigDependencies } from "../../provider/resources/hostConfig";
import type { DeployedHost } from "./hosts";
import type { Phase } from "./hostSteps";
import { chooseNext } from "./order";
import type { Outcome, Rebooter } from "./rebooter";

export interface HostResult {
    readonly host: string;
    readonly result: Outcome | "done before" | "offline" | "unreachable" | "failed" | "not begun";
    /** Of `unreachable` and `failed`. */
    readonly reason?: string;
    /** Of `done before`: when, ISO 8601. */
    readonly at?: string;
}

const MAX_CONNECTIONS = 32;

export const isSuccess = ({ result }: HostResult): boolean => !["unreachable", "failed", "not begun"].includes(result);

export class RebootRun {
    private readonly results = new Map<string, HostResult>();
    private readonly phases = new Map<string, Phase | undefined>();
    private readonly limit = pLimit(MAX_CONNECTIONS);

    public constructor(
        private readonly hosts: readonly DeployedHost[],
        private readonly rebooter: Rebooter,
        private readonly dependencies: Pick<HostConfigDependencies, "tier">,
        private readonly onResult: (result: HostResult) => void,
    ) {}

    private finish(result: HostResult): void {
        this.results.set(result.host, result);
        this.onResult(result);
    }

    /** Any other error is a bug. */
    private async attempt({ name }: DeployedHost, work: () => Promise<void>): Promise<void> {
        try {
            await work();
        } catch (error) {
            if (!(error instanceof UserError)) throw error;
            this.finish({ host: name, result: "failed", reason: error.message });
        }
    }

    /** Hosts that are down are left out within the limits that `up` has. */
    private async inspect(host: DeployedHost): Promise<void> {
        const { name, services } = host;
        if (services[0].offline === true) return this.finish({ host: name, result: "offline" });
        try {
            const progress = await this.rebooter.stepsOf(host).readProgress();
            this.phases.set(name, progress?.phase);
            if (progress?.phase === "done")
                this.finish({ host: name, result: "done before", at: new Date(progress.time * 1000).toISOString() });
        } catch (error) {
            if (!(error instanceof HostUnreachableError)) throw error;
            for (const config of services) this.dependencies.tier(config).unreachable.tolerate(config, error);
            this.finish({ host: name, result: "unreachable", reason: error.message });
        }
    }

    private get remaining(): DeployedHost[] {
        return this.hosts.filter(({ name }) => !this.results.has(name));
    }

    /** A host that an earlier run has begun goes first: it may still be drained. */
    private chooseWave(remaining: readonly DeployedHost[]): Promise<DeployedHost[]> {
        const begun = remaining.filter(({ name }) => this.phases.get(name) !== undefined);
        return chooseNext(begun.length > 0 ? begun : remaining, this.rebooter.readRoles);
    }

    private async inspectAll(): Promise<void> {
        await Promise.all(this.hosts.map((host) => this.limit(() => this.attempt(host, () => this.inspect(host)))));
    }

    /** @returns the hosts that would reboot together, if no leader changed meanwhile */
    public async planWaves(): Promise<string[][]> {
        await this.inspectAll();
        const waves: string[][] = [];
        for (let { remaining } = this; remaining.length > 0;) {
            const wave = await this.chooseWave(remaining);
            waves.push(wave.map(({ name }) => name));
            remaining = remaining.filter((host) => !wave.includes(host));
        }
        return waves;
    }

    /** @returns one result for each host */
    public async rebootAll(): Promise<HostResult[]> {
        await this.inspectAll();
        const hasFailed = (): boolean => [...this.results.values()].some(({ result }) => result === "failed");
        const rebootHost = async (host: DeployedHost): Promise<void> =>
            this.finish({ host: host.name, result: await this.rebooter.rebootHost(host, this.phases.get(host.name)) });
        while (this.remaining.length > 0 && !hasFailed()) {
            const wave = await this.chooseWave(this.remaining);
            await Promise.all(wave.map((host) => this.attempt(host, () => rebootHost(host))));
        }
        const results = this.hosts.map(
            ({ name }): HostResult => this.results.get(name) ?? { host: name, result: "not begun" },
        );
        if (results.every(isSuccess)) await this.forgetProgress();
        return results;
    }

    /** So that the same command starts from the beginning next time. */
    private async forgetProgress(): Promise<void> {
        const reached = this.hosts.filter(({ name }) => this.phases.has(name));
        await Promise.all(reached.map((host) => this.limit(() => this.rebooter.stepsOf(host).forgetProgress())));
    }
}
