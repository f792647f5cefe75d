/** Setup steps whose host does not answer. They succeed without running, so the program decides whether the run goes on. */
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import { findPendingReason } from "../../clients/setup/step";
import { encodeFact } from "../../provider/facts";
import type { HostSetupPlan } from "../../site";
import { groupBy } from "../../common/groupBy";
import { COMMANDS, type DeployedCommand, type DeployedService, SERVICES } from "../../site/deployed/resources";
import { countReruns } from "../../site/deployed/setupSteps";

/** By URN, as provider/functions/listRefreshed.ts answers. */
type Refreshed = Readonly<Record<string, Pick<DeployedService, "files" | "lostSteps"> | undefined>>;

export class PendingSteps {
    /** By `HOST/STEP`. */
    private readonly steps = new Map<string, DeployedCommand>();
    /** By host. These hosts have been reached before. */
    private readonly services: ReadonlyMap<string, readonly DeployedService[]>;
    /** Hosts that this run goes on without, by the tier of their agent. */
    private readonly unreachable = new Map<string, Set<string>>();
    private refreshed: Promise<Refreshed> | undefined;

    public constructor(recorded: readonly RecordedResource[]) {
        this.services = groupBy(SERVICES.list(recorded), ({ host }) => host);
        for (const command of COMMANDS.list(recorded)) {
            const { host, step } = command.environment ?? {};
            if (host !== undefined && step !== undefined) this.steps.set(`${host}/${step}`, command);
        }
    }

    /** The recorded number, or the next one for a step that is pending. */
    public findAttempt(host: string, step: string): string | undefined {
        const { environment, outputs } = this.steps.get(`${host}/${step}`) ?? {};
        const attempt = environment?.attempt || undefined;
        return findPendingReason(outputs?.stderr) === undefined ? attempt : String(Number(attempt ?? 0) + 1);
    }

    private async readRefreshed(parent: pulumi.Resource): Promise<Refreshed> {
        const answer: unknown = await pulumi.runtime.invoke("mesos:index:listRefreshed", {}, { parent });
        return JSON.parse((answer as { readonly inputs?: string } | undefined)?.inputs ?? "{}") as Refreshed;
    }

    /** The recorded number, or the next one for a step that its host has lost. @param parent selects the plugin */
    public async findRerun(host: string, step: string, parent: pulumi.Resource): Promise<number> {
        const recorded = this.steps.get(`${host}/${step}`);
        if (recorded === undefined) return 0;
        const refreshed = await (this.refreshed ??= this.readRefreshed(parent));
        const services = (this.services.get(host) ?? []).map((service) => ({
            ...(refreshed[service.resource.urn] ?? service),
            outputs: service.outputs,
        }));
        return countReruns(services, step, recorded.environment?.rerun ?? 0);
    }

    /** @returns why the run cannot go on without the host */
    private findObjection({ host, offline, isQuorumMember, rollout }: HostSetupPlan): string | undefined {
        if (offline === true) return undefined;
        if (isQuorumMember) return "the host is a member of a quorum";
        if (!this.services.has(host)) return "the host has no services yet";
        if (rollout === undefined) return undefined;
        const { tier, maxUnreachable = 1 } = rollout;
        const hosts = (this.unreachable.get(tier) ?? new Set()).add(host);
        this.unreachable.set(tier, hosts);
        return hosts.size > maxUnreachable ? `maxUnreachable of ${tier} is ${maxUnreachable}` : undefined;
    }

    /**
     * Warns of a step that is pending.
     *
     * @param stderr of its program
     * @throws {pulumi.RunError} when the run cannot go on without the host
     */
    public isPending(plan: HostSetupPlan, step: string, stderr: string): boolean {
        const reason = findPendingReason(stderr);
        if (reason === undefined) return false;
        const objection = this.findObjection(plan);
        if (objection !== undefined)
            throw new pulumi.RunError(
                `${plan.host}: setup step ${step}: ${reason}\n  the step cannot be postponed, because ${objection}\n  fix: check power, network and sshd of the host, or mark it with \`offline\`; then run again`,
            );
        const message = `${plan.host}: setup step ${step} stays pending: ${reason}`;
        void pulumi.log.warn(message);
        void pulumi.log.debug(encodeFact({ kind: "pending" }, message));
        return true;
    }
}
