/** The users of apps and jobs in Docker's containerizer, which ignores a task's user unless it gets a parameter. Pods never use it. */
import { IMAGE_USER_PARAMETER, TASK_USER_PARAMETER } from "../../clients/mesos/dockerUser";
import { type Issue, makeIssue } from "../../common/issue";
import { asObject, type JsonObject, objectsIn, omitKeys } from "../../common/json";
import { findDeployedDefinition, type StackState } from "../deployed/state";
import type { SiteConfig } from "../schema";
import { canSetDockerUser } from "./agentContainers";

type Parameter = { readonly key: string; readonly value: string };

/** Only a job has `run`. */
const fieldOf = (definition: JsonObject): "run" | "container" => ("run" in definition ? "run" : "container");

/** @returns undefined unless Docker's containerizer runs it, which is the default for an app with `docker` */
function findDocker(definition: JsonObject): JsonObject | undefined {
    const { type = "DOCKER", docker } = asObject(definition[fieldOf(definition)]);
    return type === "DOCKER" && docker !== undefined && docker !== null ? asObject(docker) : undefined;
}

const declaredUser = (definition: JsonObject): unknown => asObject(definition["run"] ?? definition)["user"] ?? "";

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

/** Without `user` and `taskUsers: separate`, nobody has asked for a user, and most images cannot run as `nobody`. */
const wantsUser = (site: SiteConfig, definition: JsonObject): boolean =>
    lacksUser(definition) && (declaredUser(definition) !== "" || site.taskUsers === "separate");

const formatParameter = ({ key, value }: Parameter): string => `\`{key: ${key}, value: ${value}}\``;

const ACCEPT = `add ${formatParameter(IMAGE_USER_PARAMETER)} to keep the image's user`;

export class DockerUsers {
    /** @param ownSources definitions of a program's own resources, which are only checked here */
    public constructor(
        private readonly site: SiteConfig,
        private readonly state: StackState | undefined,
        private readonly ownSources: ReadonlySet<string>,
        private readonly warnings: Issue[],
    ) {}

    /** The definition that the server gets. Warns if its tasks will not run as their user. */
    public apply(id: string, definition: JsonObject, source: string): JsonObject {
        if (!wantsUser(this.site, definition)) return remove(definition, IMAGE_USER_PARAMETER);
        const warning = this.findObstacle(id, definition, source);
        if (warning === undefined) return add(definition, TASK_USER_PARAMETER);
        this.warnings.push(warning);
        return definition;
    }

    private findObstacle(id: string, definition: JsonObject, source: string): Issue | undefined {
        const isJob = fieldOf(definition) === "run";
        const path = `${source}/${fieldOf(definition)}/docker`;
        const ignored = "Docker ignores `user` and `taskUsers`, so the tasks run as the image's user, usually root";
        const taskUser = `add ${formatParameter(TASK_USER_PARAMETER)} to its \`parameters\``;
        const server = isJob ? this.site.metronome : this.site.marathon;
        const canSet = canSetDockerUser(this.site) && server?.existing === undefined;
        if (!canSet) {
            const accept = this.ownSources.has(source) ? "" : `; or ${ACCEPT}`;
            const fix = `add \`{key: user, value: "UID:GID"}\` to its \`parameters\`, because this stack does not set up Docker for all of its agents${accept}`;
            return makeIssue("DOCKER_USER", path, ignored, { fix });
        }
        if (this.ownSources.has(source)) return makeIssue("DOCKER_USER", path, ignored, { fix: taskUser });
        const deployed = this.state && findDeployedDefinition(this.state, id, false);
        // A new `user` is a decision, and restarts the tasks anyway.
        if (deployed === undefined || !lacksUser(deployed) || declaredUser(deployed) !== declaredUser(definition))
            return undefined;
        const effect = isJob ? "" : ", which restarts the app";
        return makeIssue("DEFAULT_KEPT", path, "keeps running as its image's user, usually root, as it was deployed", {
            fix: `give its files on the hosts to the declared user, and ${taskUser}${effect}; or ${ACCEPT}`,
        });
    }
}

/** For the file of a running app or job, so that declaring it changes nothing. */
export const keepImageUser = (site: SiteConfig, definition: JsonObject): JsonObject =>
    wantsUser(site, definition) ? add(definition, IMAGE_USER_PARAMETER) : definition;

/** For a definition that was planned without the state, which tells whether it keeps its image's user. */
export const keepLiveUser = (planned: JsonObject, live: JsonObject): JsonObject =>
    lacksUser(live) ? remove(planned, TASK_USER_PARAMETER) : planned;
