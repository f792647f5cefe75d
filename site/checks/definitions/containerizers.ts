/** An offer does not say which containers its agent can start, so Marathon and Metronome also send tasks to agents where they must fail. */
import { type Demand, demandOfApp, demandOfJob, demandOfPod } from "../../../definitions/marathon";
import { readAttributes } from "../../../definitions/mesos/attributes";
import { canStart } from "../../../definitions/placement/agents";
import { withGpuPolicy } from "../../../definitions/placement/rule";
import { formatNames } from "../../../common/wording";
import { type AgentShape, agentShapes } from "../../plan/agents";
import { containerSupport } from "../../plan/capacities";
import { findGpuPolicy } from "../../plan/gpuPolicy";
import type { PoolConfig, SiteConfig } from "../../schema";
import type { DeclaredJob, DeclaredWork, DefinitionReport } from "./work";

type Kind = "app" | "pod" | "job";

const formatAddition: Record<Kind, (name: string, value: string) => string> = {
    app: (name, value) => `add [${name}, IS, "${value}"] to constraints`,
    pod: (name, value) =>
        `add {fieldName: ${name}, operator: IS, value: "${value}"} to scheduling.placement.constraints`,
    job: (name, value) => `add {attribute: ${name}, operator: IS, value: "${value}"} to run.placement.constraints`,
};

const demands: Record<Kind, (definition: DeclaredJob["definition"]) => Demand> = {
    app: demandOfApp,
    pod: demandOfPod,
    job: (definition) => demandOfJob(definition, "*"),
};

/** What the pool lacks, and the name of an attribute for the pools that have it. */
function describeNeed({ container }: Demand, pool: PoolConfig): readonly [need: string, attribute: string] {
    const { containerizer = "mesos", images } = container ?? {};
    if (!pool.containerizers.includes(containerizer)) return [`the containerizer ${containerizer}`, containerizer];
    const lacksImages = images !== undefined && !pool.imageProviders.includes(images);
    return lacksImages ? [`the image provider ${images}`, "images"] : ["a required isolator", "isolators"];
}

/** An attribute that all able agents have with one value, and no other agent. */
function findMark(able: readonly AgentShape[], unable: readonly AgentShape[]): [string, string] | undefined {
    const [own, others] = [able, unable].map((shapes) => shapes.map(({ attributes }) => readAttributes(attributes)));
    return Object.entries(own?.[0] ?? {}).find(
        ([name, value]) =>
            // `IS` takes no ranges.
            !value.startsWith("[") &&
            own?.every((one) => one[name] === value) === true &&
            others?.every((one) => one[name] !== value) === true,
    );
}

function checkPools(
    site: SiteConfig,
    kind: Kind,
    { definition, source, pools = [] }: DeclaredJob,
    report: DefinitionReport["refuse"],
): void {
    const policy = findGpuPolicy(site, kind === "job" ? "metronome" : "marathon");
    const demand = withGpuPolicy(demands[kind](definition), policy);
    const eligible = Object.entries(site.pools).filter(([name]) => pools.includes(name));
    const able = eligible.filter(([, pool]) => canStart({ containers: containerSupport(pool) }, demand.container));
    // Without any, it does not fit at all.
    if (able.length === 0 || able.length === eligible.length) return;
    const mayBeChosen = ({ resources: { cpus, memMiB, gpus = 0 } }: AgentShape): boolean =>
        cpus >= demand.cpus &&
        memMiB >= demand.memMiB &&
        (demand.gpus > 0 ? gpus >= demand.gpus : gpus === 0 || demand.usesGpuAgents === true);
    const unable = eligible.filter((entry) => !able.includes(entry) && agentShapes(entry[1]).some(mayBeChosen));
    const [first] = unable;
    if (first === undefined) return;
    const listShapes = (entries: typeof able): AgentShape[] => entries.flatMap(([, pool]) => agentShapes(pool));
    const listNames = (entries: typeof able): string => formatNames(entries.map(([name]) => name));
    const [need, attribute] = describeNeed(demand, first[1]);
    const mark = findMark(listShapes(able), listShapes(unable));
    const fix =
        mark === undefined
            ? `give ${listNames(able)} the attribute \`${attribute}: enabled\`, and ${formatAddition[kind](attribute, "enabled")}`
            : formatAddition[kind](...mark);
    const message = `may be sent to ${listNames(unable)}, where its tasks fail without ${need}`;
    report(`${kind.toUpperCase()}_FIT_MIXED`, source, message, { allowed: listNames(able), fix });
}

export function checkContainerizers({ site, items, jobs, state }: DeclaredWork, report: DefinitionReport): void {
    // A restore or the autoscaler must work with what is deployed.
    const isKept = state?.keepsDeployed === true || state?.isOutdated === true;
    const add = report[isKept ? "warn" : "refuse"].bind(report);
    for (const item of items) checkPools(site, item.kind, item, add);
    for (const job of jobs) checkPools(site, "job", job, add);
}
