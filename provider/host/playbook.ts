/** Brings hosts to their plan with the playbook `host.yml`: files, packages and units. */
import { connectionVariables, type HostResult, type HostVariables, runPlaybook } from "../../clients/ansible";
import { TEMPLATES_DIR } from "../../clients/project";
import type { HostConfigInputs } from "./config";
import {
    buildHostRequest,
    missingArtifacts,
    missingPackages,
    type Observation,
    type Obsolete,
    sha256Of,
} from "./inspect";
import { officialNode, withOtherNames } from "./packages";
import { driverFiles } from "./schedulerDriver";
import { planTakeOver } from "./takeOver";

export interface HostJob {
    readonly config: HostConfigInputs;
    readonly seen: Observation;
    readonly remove?: boolean;
    /** Paths to remove while the units are stopped. */
    readonly forget?: readonly string[];
    readonly left?: Obsolete | undefined;
}

export interface Ansible {
    /**
     * @returns one result per host, in the order of the jobs
     * @throws {UserError} only when Ansible cannot be started
     */
    runJobs(
        jobs: readonly HostJob[],
        onChange: (host: string, changes: readonly string[]) => void,
    ): Promise<HostResult[]>;
}

function phaseOf({ remove }: HostJob, isInstalling: boolean): "all" | "install" | "remove" {
    if (remove === true) return "remove";
    return isInstalling ? "install" : "all";
}

/** The request with what the inspection has found: the phases of a run are separate processes. */
function completeRequest({ config, seen, forget, left }: HostJob): object {
    const request = buildHostRequest(config, forget, left);
    return {
        ...request,
        written: Object.keys(request.files).filter((path) => seen.files[path]?.sha256 !== request.files[path]?.sha256),
        crashing: Object.keys(config.units).filter((name) => seen.units[name]?.crashLoop === true),
        takeOver: planTakeOver(config, seen),
    };
}

/** Other changes must not depend on the server that has the key. */
const changesSources = ({ config, seen }: HostJob): boolean =>
    Object.entries(config.files).some(
        ([path, { content }]) => path.startsWith("/etc/apt/") && seen.files[path]?.sha256 !== sha256Of(content),
    );

/** Contents are in base64, so that Ansible finds no Jinja expressions in them. */
export function hostVariables(job: HostJob): HostVariables {
    const { config, seen } = job;
    const [packages, artifacts] = [missingPackages(config, seen), missingArtifacts(config, seen)];
    const files = Object.entries(config.files).map(([path, { content }]) => [path, Buffer.from(content)] as const);
    const contents = (job.remove === true ? [] : [...files, ...driverFiles(config)]).map(
        ([path, content]) => [path, content.toString("base64")] as const,
    );
    const phase = phaseOf(job, packages.length + artifacts.length > 0 || seen.lacksNode === true);
    const needsKey = phase === "install" || (phase === "all" && changesSources(job));
    return {
        ...connectionVariables(config.connection),
        phase,
        request: completeRequest(job),
        contents: Object.fromEntries(contents),
        repository_key: needsKey ? config.repositoryKey : undefined,
        install: packages.map(withOtherNames),
        artifacts,
        nodejs: seen.lacksNode === true ? (config.nodejs ?? officialNode(seen.architecture) ?? null) : undefined,
    };
}

export const ansiblePlaybook: Ansible = {
    runJobs(jobs, onChange) {
        const hosts = new Map(jobs.map((job) => [job.config.host, hostVariables(job)]));
        return runPlaybook({ folder: TEMPLATES_DIR, file: "host.yml" }, hosts, onChange);
    },
};
