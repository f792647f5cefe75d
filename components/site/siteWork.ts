/**
 * The apps, jobs, quotas and other work that a program declares with the `server` or `api` of a site.
 *
 * The site is planned with them, as far as they are known when the program is idle: it cannot wait for an Output that is made from its
 * own. Each resource then takes its inputs and dependencies from that plan. One that is complete only later has the work planned
 * again first.
 */
import { setImmediate } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import { isResident } from "../../definitions/marathon/defaults";
import { absoluteId } from "../../definitions/marathon/paths";
import { formatValue, isObject, type Json, type JsonObject, omitUndefined, UNKNOWN } from "../../common/json";
import { MetronomeJob } from "../../provider/sdk";
import type { WorkPlan } from "../../site";
import { peekField } from "../../site/peekField";
import type { FromProgram, ProgramWork } from "../../site/programWork";
import { type ItemInputs, itemOptions } from "../marathon/marathonWork";
import { listQuotaPools } from "../mesos/operatorSettings";
import { waitForRegistration } from "../shared/outputs";
import type { Completion, ProgramResources } from "../shared/work";
import { keepMessage } from "./createSite";
import { DeclaredInputs } from "./declaredInputs";
import { isPending, isPlainObject, type SiteInputs } from "./inputs";
import { requireBeforeEnd } from "./programEnd";
import type { Site } from "./site";
import { failOnceUnderMocks } from "./underMocks";

/** The inputs that the planner reads, by type. */
const PLANNED_INPUTS: Readonly<Record<string, readonly string[]>> = {
    MarathonApp: ["definition"],
    MarathonPod: ["definition"],
    MarathonGroup: ["groupId", "dependencies", "enforceRole"],
    MetronomeJob: ["definition"],
    MetronomeSchedule: ["jobId", "definition"],
    MesosQuota: ["role", "limits", "guarantees", "force"],
    MesosWeight: ["role", "weight"],
    MesosReservation: ["hostname", "role", "resources", "ports"],
};

const ITEM_INPUTS: Readonly<Record<Exclude<keyof ItemInputs, "server">, true>> = {
    timeoutSec: true,
    onFailure: true,
    crashLoopSec: true,
    agents: true,
    mesos: true,
    cluster: true,
    volumeApps: true,
    balancers: true,
    shared: true,
};

/** The inputs that the site supplies unless the program gives them, by type. */
const SUPPLIED_INPUTS: Readonly<Record<string, readonly string[]>> = {
    MarathonApp: Object.keys(ITEM_INPUTS),
    MarathonPod: Object.keys(ITEM_INPUTS),
    MarathonGroup: ["dependencies", "members"],
    MesosQuota: ["limits", "guarantees", "force"],
};

/** The only part of a definition that a site changes, by type. */
const DOCKER_PARAMETERS: Readonly<Record<string, readonly string[]>> = {
    MarathonApp: ["container", "docker", "parameters"],
    MetronomeJob: ["run", "docker", "parameters"],
};

interface Entry {
    readonly resource: pulumi.Resource;
    readonly type: string;
    readonly name: string;
    readonly inputs: DeclaredInputs;
    /** Of a schedule that takes its `jobId` from the job's resource. */
    readonly job: Entry | undefined;
    readonly isRetained: boolean;
}

interface Change {
    readonly declared: Json | undefined;
    readonly planned: Json | undefined;
}

/** Puts the planned value at a path into a definition. The rest stays as the program wrote it, with its Outputs. */
function applyChange(written: unknown, [key, ...rest]: readonly string[], change: Promise<Change>): unknown {
    if (key === undefined || isPending(written))
        return change.then(({ declared, planned }) =>
            isDeepStrictEqual(declared, planned) ? written : pulumi.output(written as object).apply(() => planned),
        );
    if (!isPlainObject(written) || (rest.length > 0 && written[key] === undefined)) return written;
    const inner = change.then(({ declared, planned }) => ({
        declared: isObject(declared) ? declared[key] : undefined,
        planned: isObject(planned) ? planned[key] : undefined,
    }));
    return { ...written, [key]: applyChange(written[key], rest, inner) };
}

/** Empty while the whole definition is still an output. */
function readDefinition(inputs: DeclaredInputs): JsonObject {
    const { definition } = inputs.read();
    return isObject(definition) ? definition : {};
}

const isItem = (type: string): boolean => type === "MarathonApp" || type === "MarathonPod";

/** @throws {pulumi.RunError} if the resource was declared in a way that keeps it from getting what the plan has for it */
function requireInTime({ type, name, isRetained }: Entry, item: WorkPlan["items"][number], isLate: boolean): void {
    const title = `${type} "${name}"`;
    if (isLate && isResident(item.definition))
        throw new pulumi.RunError(
            `${title} has persistent volumes, but is declared after its site was planned, so the volumes would be neither guarded nor backed up\n  fix: declare it outside of apply(), with Outputs in its definition; in a test or with the Automation API, pass the code that declares it to site.waitFor()`,
        );
    if (item.isHandedOver === true && !isRetained)
        throw new pulumi.RunError(
            `${title} is in \`handOver\`, but would be deleted when it leaves the stack\n  fix: write ${item.id} in both places without Outputs, or give it the option retainOnDelete: true`,
        );
}

export class SiteWork implements ProgramResources {
    private readonly entries: Entry[] = [];
    /** Which of them were complete when the site was planned. Those that it lacks were declared later. */
    private wasResolved: readonly boolean[] = [];
    private nextPlan: Promise<WorkPlan> | undefined;
    private latestPlan: WorkPlan | undefined;

    /**
     * @param readSite resolves when the site is registered
     * @param readDeclaration as it is written, with its Outputs: a resource needs its options at once
     */
    public constructor(
        private readonly readSite: () => Promise<{ readonly site: Site; readonly inputs: SiteInputs }>,
        private readonly readDeclaration: () => unknown,
    ) {}

    /** The work as far as it is known now. */
    public read(): ProgramWork {
        const read = ({ type, name, inputs, job }: Entry): ProgramWork[number] => {
            const jobId = job && (readDefinition(job.inputs)["id"] ?? UNKNOWN);
            return { type, name, inputs: { ...inputs.read(), ...omitUndefined({ jobId }) }, secrets: inputs.secrets };
        };
        return this.entries.map(read);
    }

    /** The same, for the plan of the site. */
    public close(): ProgramWork {
        this.wasResolved = this.entries.map(({ inputs }) => inputs.isResolved);
        return this.read();
    }

    public find(origin: number): pulumi.Resource {
        const entry = this.entries[origin];
        if (entry === undefined) throw new Error(`the program has no resource ${origin}`);
        return entry.resource;
    }

    public async waitForApps(): Promise<WorkPlan> {
        const apps = this.entries.filter(({ type }) => isItem(type));
        await Promise.allSettled(apps.map(({ resource }) => waitForRegistration(resource)));
        return this.latestPlan ?? (await this.readSite()).site.work;
    }

    /** The transformation of each resource that takes the site's addresses. */
    public readonly join: pulumi.ResourceTransformation = ({ resource, type: token, name, props, opts }) => {
        const type = token.replace("mesos:index:", "");
        const job = this.findJob(props["jobId"]);
        const keys = (PLANNED_INPUTS[type] ?? []).filter((key) => key !== "jobId" || job === undefined);
        const inputs = new DeclaredInputs(Object.fromEntries(keys.map((key) => [key, props[key]])));
        const options = { ...(isItem(type) && this.chooseOptions(inputs)), ...omitUndefined(opts) };
        const entry = { resource, type, name, inputs, job, isRetained: options.retainOnDelete === true };
        const completed = failOnceUnderMocks(this.complete(entry, this.entries.push(entry) - 1).catch(keepMessage));
        const supplied = (SUPPLIED_INPUTS[type] ?? [])
            .filter((key) => props[key] === undefined)
            .map((key): [string, unknown] => [key, completed.then((one): unknown => one.inputs?.[key])]);
        const parameters = DOCKER_PARAMETERS[type];
        if (parameters !== undefined) {
            const change = completed.then(({ definition }) => {
                const declared = inputs.read()["definition"];
                return { declared, planned: definition ?? declared };
            });
            supplied.push(["definition", applyChange(props["definition"], parameters, change)]);
        }
        const dependsOn = completed.then(async (one): Promise<pulumi.Input<pulumi.Resource>[]> => one.dependsOn ?? []);
        return {
            props: { ...props, ...Object.fromEntries(supplied) },
            opts: pulumi.mergeOptions(options, { dependsOn }),
        };
    };

    /** A schedule must be checked with its job, before that has any outputs. */
    private findJob(jobId: unknown): Entry | undefined {
        if (!isPending(jobId)) return undefined;
        return this.entries.find(
            ({ resource }) => resource instanceof MetronomeJob && (resource.jobId === jobId || resource.id === jobId),
        );
    }

    private chooseOptions(inputs: DeclaredInputs): pulumi.CustomResourceOptions {
        const [written, declaration] = [readDefinition(inputs), this.readDeclaration()];
        const id = absoluteId(formatValue(written["id"]));
        const isHandedOver = peekField(declaration, "marathon")?.handOver?.includes(id) || undefined;
        const consents = {
            cluster: peekField(declaration, "cluster") ?? "",
            confirm: peekField(declaration, "confirm"),
        };
        return itemOptions({ id, definition: written, isHandedOver }, consents);
    }

    /** Resources that become complete at the same time share one plan. */
    private planAgain(site: Site): Promise<WorkPlan> {
        this.nextPlan ??= setImmediate().then(() => {
            this.nextPlan = undefined;
            this.latestPlan = site.planWork(this.read(), this.latestPlan ?? site.work);
            return this.latestPlan;
        });
        return this.nextPlan;
    }

    private async complete(entry: Entry, origin: number): Promise<Completion> {
        const { resource, type, name } = entry;
        const { site, inputs } = await this.readSite();
        requireBeforeEnd(
            `${type} "${name}" is part of a dependency cycle\n  fix: remove the cycle from its \`dependencies\`, its Outputs and the option dependsOn; an app or job also waits for the pools that can run it`,
            waitForRegistration(resource),
        ).catch(() => undefined);
        await entry.inputs.resolved;
        const work = this.wasResolved[origin] === true ? site.work : await this.planAgain(site);
        const completion = this.findCompletion(entry, origin, site, work);
        return { ...completion, inputs: inputs.tie(site.tie(completion.inputs)) };
    }

    /** The plan lacks a resource whose id a preview does not know, and the work that a rehearsal does not start. */
    private findCompletion(entry: Entry, origin: number, site: Site, work: WorkPlan): Completion {
        const find = <T extends FromProgram>(all: readonly T[]): T | undefined =>
            all.find((one) => one.origin === origin);
        const [item, job, group, quota] = [find(work.items), find(work.jobs), find(work.groups), find(work.quotas)];
        if (item !== undefined) requireInTime(entry, item, origin >= this.wasResolved.length);
        if (isItem(entry.type)) return site.marathonWork?.complete(item, work) ?? {};
        if (job !== undefined) return site.metronomeWork?.complete(job, work) ?? {};
        if (group !== undefined) return { inputs: { dependencies: group.dependencies, members: group.members } };
        if (quota !== undefined) return { inputs: { ...quota }, dependsOn: listQuotaPools(quota, site.fixedPools) };
        return {};
    }
}
