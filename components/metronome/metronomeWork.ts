import * as pulumi from "@pulumi/pulumi";
import { MetronomeJob, MetronomeSchedule } from "../../provider/sdk";
import type { Work } from "../../site/plan/work";
import type { JobItem } from "../../site/plan/workItems";
import { adoptImported } from "../shared/imported";
import type { IScheduler } from "../shared/schedulerService";
import {
    afterPools,
    type Completion,
    fillDefinition,
    OrderedResources,
    type PoolWait,
    type ProgramResources,
    type RoutedServer,
    type SecretLookup,
    serverArgs,
} from "../shared/work";
import { scopedName } from "../shared/scope";

export interface MetronomeWorkArgs {
    /** Access to Metronome. */
    readonly server: RoutedServer;
    readonly jobs: readonly JobItem[];
    /** Reads the secrets that definitions and `server` name. */
    readonly secret: SecretLookup;
    readonly service: IScheduler;
    /** @default - changes of pools are not awaited */
    readonly waitForPools?: PoolWait;
    /** @default - the stack file declares all jobs */
    readonly program?: ProgramResources;
}

/** Registers one job, and its schedule if it has one. */
function createMetronomeJob(
    { name: jobName, definition, schedule }: JobItem,
    { server: plan, secret }: Pick<MetronomeWorkArgs, "server" | "secret">,
    opts: pulumi.CustomResourceOptions,
): pulumi.CustomResource {
    const name = scopedName(opts.parent, jobName);
    const server = serverArgs(plan, secret);
    const job = new MetronomeJob(name, { server, definition: fillDefinition(definition, secret) }, opts);
    if (schedule !== undefined) {
        const args = { server, jobId: job.jobId, definition: schedule };
        new MetronomeSchedule(name, args, { ...opts, dependsOn: [job] });
    }
    return job;
}

/** The site's jobs on one Metronome, with their schedules. A job is created after those that it depends on. */
export class MetronomeWork extends pulumi.ComponentResource {
    readonly #args: MetronomeWorkArgs;
    readonly #resources: OrderedResources<JobItem>;

    public constructor(name: string, args: MetronomeWorkArgs, opts?: pulumi.ComponentResourceOptions) {
        super("pulumi-mesos:metronome:MetronomeWork", name, {}, adoptImported(opts));
        this.#args = args;
        this.#resources = new OrderedResources(args.program, (job, dependencies) =>
            createMetronomeJob(job, args, { parent: this, dependsOn: this.waitFor(job, dependencies) }),
        );
        this.#resources.createAll(args.jobs);
        this.registerOutputs({});
    }

    private waitFor(job: JobItem, dependencies: readonly pulumi.Resource[]): Promise<pulumi.Resource[]> {
        return afterPools(job, this.#args.waitForPools, [...this.#args.service.ready, ...dependencies]);
    }

    /** For a job of the program. @param work the plan that has it */
    public complete(job: JobItem, { jobs }: Work): Completion {
        const dependsOn = this.waitFor(job, this.#resources.listDependencies(job, jobs));
        return { definition: job.definition, dependsOn };
    }
}
