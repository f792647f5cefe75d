/**
 * Mesos gives a task's sandbox to the task's user, but does not pass that user on to Docker (src/docker/docker.cpp). A name would
 * have to exist in the image, and ids differ between hosts. So a task asks for its user with a fixed value, which the agent's wrapper
 * of Docker's client replaces (ansible-templates/templates/docker-client.j2). Without the wrapper, Docker refuses the task.
 */
export const TASK_USER_PARAMETER = { key: "user", value: "mesos-task-user" } as const;

/** In the file of an app or a job: it runs as the user of its image. The plan removes this parameter, so Docker never gets it. */
export const IMAGE_USER_PARAMETER = { key: "user", value: "image-user" } as const;
