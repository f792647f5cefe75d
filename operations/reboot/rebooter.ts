/** Takes one host through its reboot, with the checks that `up` makes before and after it restarts a service. */
import { type Clock, realClock } from "../../common/clock";
import { HostError } from "../../common/errors";
import { waitFor } from "../../common/poll";
import type { HostConfigInputs } from "../../provider/host/config";
import { inspectHost } from "../../provider/host/inspect";
import type { HostConfigDependencies } from "../../provider/resources/hostConfig";
import { isServing, type Role } from "../../provider/rollout/order";
import { watchRestarts } from "../../provider/rollout/restarts";
import type { PreparedHost } from "../../provider/rollout/strategy";
import { ADDRESS_UNIT } from "../../site/services/discovery/sharedAddress";
import { titleInSentence } from "../../site/serviceKinds";
import type { DeployedHost } from "./hosts";
import { HostSteps, type Phase, type RebootSettings } from "./hostSteps";
import { isServer } from "./order";

export type Outcome = "rebooted" | "no reboot needed";

const BOOT_POLL_MS = 2000;

const isUp = (role: Role | undefined): boolean => isServing(role) || role === "serving";

function warnOfGap({ config: { service, units }, warn }: PreparedHost): void {
    if (service.kind !== "loadBalancer" && service.kind !== "nameServer") return;
    if (service.members.length === 1)
        warn("warning: this service runs on no other host, so its clients fail until the host is back");
    else if (service.kind === "loadBalancer" && !(ADDRESS_UNIT in units))
        warn(
            "warning: without loadBalancer.sharedAddress, this load balancer's clients fail unless the system that routes them to it checks /healthy",
        );
}

export class Rebooter {
    /**
     * @param site all of its hosts
     * @param log prints a line about a host
     */
    public constructor(
        private readonly site: readonly DeployedHost[],
        private readonly dependencies: HostConfigDependencies,
        private readonly settings: RebootSettings,
        private readonly log: (host: string, line: string) => void,
        private readonly clock: Clock = realClock,
    ) {}

    public stepsOf(host: DeployedHost): HostSteps {
        return new HostSteps(this.dependencies.ssh, host, this.settings);
    }

    private readTierRoles(config: HostConfigInputs): Promise<ReadonlyMap<string, Role>> {
        const tier = this.site.flatMap(({ services }) =>
            services.filter(({ rollout }) => rollout.tier === config.rollout.tier),
        );
        return this.dependencies.strategy(config).readRoles(tier);
    }

    public readonly readRoles = ({ name, services }: DeployedHost): Promise<Role[]> =>
        Promise.all(
            services.filter(isServer).map(async (config) => (await this.readTierRoles(config)).get(name) ?? "down"),
        );

    private async prepareService(config: HostConfigInputs): Promise<PreparedHost> {
        const { host, service } = config;
        const log = (line: string): void => this.log(host, `${titleInSentence(service.kind)}: ${line}`);
        const seen = await inspectHost(this.dependencies.ssh, config, "preflight");
        const change = { drift: ["the host reboots"], restarts: true, isNew: false, role: "serving" as const };
        // The state's `leaving` is that of the last `up`, which has removed those members.
        const present = { ...config, leaving: undefined };
        return { host, config: present, before: config, seen, ...change, info: log, warn: log };
    }

    /** @throws {HostError} when the site cannot do without one of the host's servers now */
    private async checkServers(services: readonly PreparedHost[]): Promise<void> {
        for (const prepared of services.filter(({ config }) => isServer(config))) {
            const { host, config } = prepared;
            const seen = await this.readTierRoles(config);
            // One lost answer must not make the last server pass for a dead one.
            const roles = [...seen.values()].some(isUp) ? seen : await this.readTierRoles(config);
            const others = [...roles.keys()].filter((name) => name !== host);
            if (isUp(roles.get(host)) && others.length > 0 && !others.some((name) => isUp(roles.get(name))))
                throw new HostError(
                    host,
                    "preflight",
                    `${titleInSentence(config.service.kind)} is up only on this host: it is down on ${others.join(", ")}`,
                    "bring the service back on those hosts, then run again",
                );
            if (isUp(roles.get(host))) await this.dependencies.updates?.admit(prepared);
            await this.dependencies.strategy(config).prepareChange?.(prepared);
        }
    }

    private async waitForBoot(host: string, steps: HostSteps): Promise<void> {
        const { timeoutSec } = this.settings;
        const hasBooted = async (): Promise<true | undefined> => {
            await this.clock.sleep(BOOT_POLL_MS);
            return (await steps.hasRebooted().catch(() => false)) || undefined;
        };
        const reason = `it has not come back within ${timeoutSec} s`;
        await waitFor(hasBooted, timeoutSec, () => new HostError(host, "reboot", reason, "look at its console"), {
            clock: this.clock,
        });
    }

    /** @returns whether the host was rebooted */
    private async patchAndReboot(
        host: DeployedHost,
        services: readonly PreparedHost[],
        phase: Phase | undefined,
    ): Promise<boolean> {
        const { command, onlyIfNeeded } = this.settings;
        const steps = this.stepsOf(host);
        const agents = services.filter(({ config }) => config.service.kind === "mesosAgent");
        await this.checkServers(services);
        for (const service of services) warnOfGap(service);
        if (phase === undefined) await steps.begin();
        for (const agent of agents) await this.dependencies.strategy(agent.config).drainAgent?.(agent);
        if (command !== undefined && (phase === undefined || phase === "begun")) {
            this.log(host.name, "runs the command");
            await steps.runCommand(command);
            await steps.setPhase("ran");
        }
        const reason = onlyIfNeeded ? await steps.findRebootReason() : "";
        if (reason === undefined) return false;
        // The command may have taken long, and the agent may have been reactivated meanwhile.
        for (const agent of agents) await this.dependencies.strategy(agent.config).drainAgent?.(agent);
        await this.checkServers(services);
        for (const agent of agents) await this.dependencies.strategy(agent.config).prepareChange?.(agent);
        this.log(host.name, reason === "" ? "reboots" : `reboots: ${reason}`);
        await steps.startReboot();
        await this.waitForBoot(host.name, steps);
        return true;
    }

    /**
     * @param phase how far an earlier run has come
     * @throws {UserError} when the host must not go down now, or does not come back
     */
    public async rebootHost(host: DeployedHost, phase: Phase | undefined): Promise<Outcome> {
        const { command, onlyIfNeeded } = this.settings;
        const { ssh } = this.dependencies;
        const steps = this.stepsOf(host);
        const isOnlyReboot = phase === undefined && command === undefined;
        if (isOnlyReboot && onlyIfNeeded && (await steps.findRebootReason()) === undefined) return "no reboot needed";
        const services = await Promise.all(host.services.map((config) => this.prepareService(config)));
        const isBack = phase === "rebooting" && (await steps.hasRebooted());
        const hasRebooted = isBack || (await this.patchAndReboot(host, services, phase));
        if (hasRebooted) await steps.recordRestarts();
        await Promise.all(
            services.map((service) =>
                this.dependencies
                    .strategy(service.config)
                    .waitUntilHealthy({ ...service, checkRestarts: watchRestarts(ssh, service.config) }),
            ),
        );
        await steps.setPhase("done");
        return hasRebooted ? "rebooted" : "no reboot needed";
    }
}
