import type * as pulumi from "@pulumi/pulumi";
import type { SiteDeclaration } from "../../site/schema";
import type { DeclaredHost } from "../shared/host";
import type { WithInputs } from "../site/inputs";
import { draftOf, SitePart } from "../site/part";
import { type AgentPoolArgs, createAgents, type IAgentPool } from "./agents";
import type { MesosMasters } from "./mesosMasters";

/** The fields of an entry under [`pools`](../../docs/reference.md#pools). */
export interface PoolDeclaration extends WithInputs<
    Omit<NonNullable<SiteDeclaration["pools"]>[string], "hosts" | "autoscale">
> {
    readonly hosts: readonly DeclaredHost[];
    readonly masters: MesosMasters;
}

/** Agents with the same settings. An agent that leaves the pool is drained before its host is removed. */
export class AgentPool extends SitePart implements IAgentPool {
    /**
     * Resolves when all agents are registered with the engine. The program must not end before.
     * @default - undefined for up to 256 agents, which are registered at once
     */
    public readonly registered: Promise<void> | undefined;

    public constructor(name: string, args: PoolDeclaration | AgentPoolArgs, opts?: pulumi.ComponentResourceOptions) {
        super("mesos:AgentPool", name, "site" in args ? undefined : draftOf(args.masters, "masters"), opts);
        if ("site" in args) {
            this.registered = createAgents(this, args).registered;
            return;
        }
        const { hosts, masters, ...fields } = args;
        const draft = draftOf(masters, "masters");
        draft.addPool(name, this.origin, { ...fields, hosts: draft.addHosts(hosts) });
        // The SDK waits for outputs, but not for resources that a large pool has yet to register.
        this.registerOutputs(
            draft.outputs.describe(async () => {
                await this.registered;
                return {};
            }),
        );
    }
}
