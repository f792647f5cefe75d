/** The components of a site that is declared as a whole. */
import * as pulumi from "@pulumi/pulumi";
import { createAgents } from "../mesos/agents";
import { createMasters } from "../mesos/masters";
import { createScheduler } from "../shared/schedulerService";
import { scopedName } from "../shared/scope";
import { createEnsemble } from "../zookeeper/ensemble";
import { partTypes } from "./partTypes";
import type { Layout } from "./site";

type Options = pulumi.ComponentResourceOptions;

/**
 * @param owner the site's component. @default - the site is the stack's own
 * @param options of all components
 */
export function wholeLayout(owner?: pulumi.Resource, options: Options = {}): Layout {
    const create = (part: keyof typeof partTypes, name: string, opts: Options) =>
        new pulumi.ComponentResource(partTypes[part], scopedName(owner, name), {}, opts);
    return {
        owner,
        optionsFor: () => options,
        zookeeper: (args, opts) =>
            createEnsemble(new Ensemble(scopedName(owner, "zookeeper"), args.connect, opts), args),
        masters: (args, opts) => createMasters(create("masters", "masters", opts), args),
        pool(name, args, opts) {
            const pool = create("pools", name, opts);
            return Object.assign(pool, createAgents(pool, args));
        },
        scheduler: (kind, args, opts) => createScheduler(create(kind, kind, opts), args),
        component: (part, opts) => create(part, part === "loadBalancer" ? "load-balancer" : part, opts),
    };
}

class Ensemble extends pulumi.ComponentResource {
    public constructor(name: string, connect: string, opts: Options) {
        super(partTypes.zookeeper, name, {}, opts);
        this.registerOutputs({ connect });
    }
}
