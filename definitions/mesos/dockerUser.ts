import type { JsonObject } from "../../common/json";
import { parseApp } from "../marathon/parsed";
import { parseJob } from "../metronome/parsed";

/**
 * Mesos gives a task's sandbox to the task's user, but does not pass that user on to Docker (src/docker/docker.cpp). A name would
 * have to exist in the image, and ids differ between hosts. So a task asks for its user with a fixed value, which the agent's wrapper
 * of Docker's client replaces (ansible-templates/templates/docker-client.j2). Without the wrapper, Docker refuses the task.
 */
export const TASK_USER_PARAMETER = { key: "user", value: "mesos-task-user" } as const;

/** In the file of an app or a job: it runs as the user of its image. The plan removes this parameter, so Docker never gets it. */
export const IMAGE_USER_PARAMETER = { key: "user", value: "image-user" } as const;

/**
 * For an app or job whose container has failed.
 * @param defaultUser of its framework; "" if that is unknown
 * @returns undefined unless it runs with {@link TASK_USER_PARAMETER}
 */
export function adviseOnDockerUser(definition: JsonObject, defaultUser: string): string | undefined {
    const field = "run" in definition ? "run" : "container";
    const [{ run }, app] = [parseJob(definition), parseApp(definition)];
    const parameters = (run ?? app.container)?.docker?.parameters ?? [];
    if (!parameters.some(({ key, value }) => key === "user" && value === TASK_USER_PARAMETER.value)) return undefined;
    const user = (run ?? app).user || defaultUser || "its framework's user";
    if (user === "root") return undefined;
    return `the container runs as ${user}; if its image must start as root, add \`{key: user, value: ${IMAGE_USER_PARAMETER.value}}\` to ${field}.docker.parameters`;
}
