/** The users of apps and jobs in Docker's containerizer, which ignores a task's user unless it gets a parameter. Pods never use it. */
import { parseApp } from "../../definitions/marathon/parsed";
import { IMAGE_USER_PARAMETER, TASK_USER_PARAMETER } from "../../definitions/mesos/dockerUser";
import { type Issue, makeIssue } from "../../common/issue";
import { asObject, type JsonObject, objectsIn, omitKeys } from "../../common/json";
import { parseJob } from "../../definitions/metronome/parsed";
import { findDeployedDefinition, type StackState } from "../deployed/state";
import type { SiteConfig } from "../schema";
import { formatChoices } from "../upgrade/changedDefault";
import { canSetDockerUser } from "./agentContainers";

type Parameter = { readonly key: string; readonly value: string };

/** Only a job has `run`. */
const fieldOf = (definition: JsonObject): "run" | "container" => ("run" in definition ? "run" : "container");

/** @returns undefined unless Docker's containerizer runs it, which is the default for an app with `docker` */
function findDocker(definition: JsonObject): JsonObject | undefined {
    const { type = "DOCKER", docker } = asObject(definition[fieldOf(definition)]);
    return type === "DOCKER" && docker !== undefined && docker !== null ? asObject(docker) : undefined;
}

const declaredUser = (definition: JsonObject): string => (parseJob(definition).run ?? parseApp(definition)).user ?? "";

const listParameters = (definition: JsonObject): JsonObject[] => objectsIn(findDocker(definition)?.["parameters"]);

/** Whether Docker runs it as the user of its image. */
const lacksUser = (definition: JsonObject): boolean =>
    findDocker(definition) !== undefined && listParameters(definition).every(({ key }) => key !== "user");

function withParameters(definition: JsonObject, parameters: JsonObject[]): JsonObject {
    const field = fieldOf(definition);
    const docker = omitKeys(findDocker(definition) ?? {}, "parameters");
    const changed = parameters.length === 0 ? docker : { ...docker, parameters };
    return { ...definition, [field]: { ...asObject(definition[field]), docker: changed } };
}

const add = (definition: JsonObject, parameter: Parameter): JsonObject =>
    withParameters(definition, [...listParameters(definition), parameter]);

function remove(definition: JsonObject, { key, value }: Parameter): JsonObject {
    const parameters = listParameters(definition);
    const others = parameters.filter((one) => one["key"] !== key || one["value"] !== value);
    return others.length === parameters.length ? definition : withParameters(definition, others);
}

/** With `taskUsers: shared`, only a definition with a `user` gets one, because most images cannot run as `nobody`. */
const wantsUser = (site: SiteConfig, definition: JsonObject): boolean =>
    lacksUser(definition) && (declaredUser(definition) !== "" || site.taskUsers === "separate");

const formatParameter = ({ key, value }: Parameter): string => `{key: ${key}, value: ${value}}`;

export class DockerUsers {
    public constructor(
        private readonly site: SiteConfig,
        private readonly state: StackState | undefined,
        private readonly report: { readonly issues: Issue[]; readonly warnings: Issue[] },
    ) {}

    /** The definition that the server gets. Reports if its tasks will not run as their user. */
    public apply(id: string, definition: JsonObject, source: string): JsonObject {
        if (!wantsUser(this.site, definition)) return remove(definition, IMAGE_USER_PARAMETER);
        const path = `${source}/${fieldOf(definition)}/docker`;
        const fix = this.findObstacle(definition);
        if (fix !== undefined) {
            const ignored = "Docker ignores `user` and `taskUsers`, so the tasks run as the image's user, usually root";
            this.report.warnings.push(makeIssue("DOCKER_USER", path, ignored, { fix }));
            return definition;
        }
        if (!this.isDeployedWithoutUser(id, definition)) return add(definition, TASK_USER_PARAMETER);
        const isKept = this.state?.keepsDeployed === true || this.state?.isOutdated === true;
        const effect = fieldOf(definition) === "run" ? "" : " restart the app, and";
        const message = `has no \`user\` among its \`parameters\`, and is deployed as its image's user, usually root; the default would${effect} run it as a user who may lack access to its files`;
        const choices = formatChoices(
            `- ${formatParameter(IMAGE_USER_PARAMETER)}`,
            `- ${formatParameter(TASK_USER_PARAMETER)}`,
        );
        this.report[isKept ? "warnings" : "issues"].push(
            makeIssue("DOCKER_IMAGE_USER", path, message, { fix: choices }),
        );
        return definition;
    }

    /** @returns what to do instead, if the parameter cannot be added */
    private findObstacle(definition: JsonObject): string | undefined {
        const server = fieldOf(definition) === "run" ? this.site.metronome : this.site.marathon;
        if (canSetDockerUser(this.site) && server?.existing === undefined) return undefined;
        const accept = `; or add \`${formatParameter(IMAGE_USER_PARAMETER)}\` to keep the image's user`;
        return `add \`{key: user, value: "UID:GID"}\` to its \`parameters\`, because this stack does not set up Docker for all of its agents${accept}`;
    }

    /** A new `user` is a decision, and restarts the tasks anyway. */
    private isDeployedWithoutUser(id: string, definition: JsonObject): boolean {
        const deployed = this.state && findDeployedDefinition(this.state, id);
        return deployed !== undefined && lacksUser(deployed) && declaredUser(deployed) === declaredUser(definition);
    }
}

/** For the file of a running app or job, so that declaring it changes nothing. */
export const keepImageUser = (site: SiteConfig, definition: JsonObject): JsonObject =>
    wantsUser(site, definition) ? add(definition, IMAGE_USER_PARAMETER) : definition;
