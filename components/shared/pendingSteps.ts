/** Setup steps whose host does not answer. They succeed without running, so the program decides whether the run goes on. */
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import { findPendingReason, stepVariables } from "../../clients/setup/step";
import { asObject, asString, type JsonObject } from "../../common/json";
import { encodeFact } from "../../provider/facts";
import type { HostSetupPlan } from "../../site";
import { groupBy } from "../../common/groupBy";
import { countReruns } from "../../site/deployed/setupSteps";

export class PendingSteps {
    /** By `HOST/STEP`. */
    private readonly steps = new Map<string, RecordedResource>();
    /** By host. These hosts have been reached before. */
    private readonly services: ReadonlyMap<string, readonly RecordedResource[]>;
    /** Hosts that this run goes on without, by the tier of their agent. */
    private readonly unreachable = new Map<string, Set<string>>();
    private refreshed: Promise<JsonObject> | undefined;

    public constructor(recorded: readonly RecordedResource[]) {
        const services = recorded.filter(({ type }) => type === "mesos:index:HostConfig");
        this.services = groupBy(services, ({ inputs }) => asString(inputs?.["host"]));
        for (const resource of recorded) {
            const { environment } = resource.inputs ?? {};
            const { [stepVariables.host]: stepHost, [stepVariables.step]: step } = asObject(environment);
            if (step !== undefined) this.steps.set(`${asString(stepHost)}/${asString(step)}`, resource);
        }
    }

    /** The recorded number, or the next one for a step that is pending. */
    public findAttempt(host: string, step: string): string | undefined {
        const { inputs, outputs } = this.steps.get(`${host}/${step}`) ?? {};
        const attempt = asString(asObject(inputs?.["environment"])[stepVariables.attempt]) || undefined;
        return findPendingReason(outputs?.["stderr"]) === undefined ? attempt : String(Number(attempt ?? 0) + 1);
    }

    private async readRefreshed(parent: pulumi.Resource): Promise<JsonObject> {
        const answer = (await pulumi.runtime.invoke("mesos:index:listRefreshed", {}, { parent })) as unknown;
        return asObject(JSON.parse(asString(asObject(answer)["inputs"]) || "{}"));
    }

    /** The recorded number, or the next one for a step that its host has lost. @param parent selects the plugin */
    public async findRerun(host: string, step: string, parent: pulumi.Resource): Promise<number> {
        const recorded = this.steps.get(`${host}/${step}`);
        if (recorded === undefined) return 0;
        const refreshed = await (this.refreshed ??= this.readRefreshed(parent));
        const services = (this.services.get(host) ?? []).map((service) => ({
            ...service,
            inputs: asObject(refreshed[service.urn] ?? service.inputs),
        }));
        const count = asObject(recorded.inputs?.["environment"])[stepVariables.rerun];
        return countReruns(services, step, Number(count ?? 0));
    }

    /** @returns why the run cannot go on without the host */
    private findObjection({ host, offline, isQuorumMember, rollout }: HostSetupPlan): string | undefined {
        if (offline === true) return undefined;
        if (isQuorumMember) return "it is a member of a quorum";
        if (!this.services.has(host)) return "it has no services yet";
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
                `${plan.host}: setup step ${step}: ${reason}\n  the step cannot wait, because ${objection}\n  fix: check power, network and sshd of the host, or mark it with \`offline\`; then run again`,
            );
        const message = `${plan.host}: setup step ${step} stays pending: ${reason}`;
        void pulumi.log.warn(message);
        void pulumi.log.debug(encodeFact({ kind: "pending" }, message));
        return true;
    }
}
