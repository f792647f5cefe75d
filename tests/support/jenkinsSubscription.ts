/** What `MesosApi.buildFrameworkInfo` of Jenkins' Mesos plug-in 2.0 sends: an id of its own choice, and no principal. */
export const jenkinsFramework = (id: string, role: string) => ({
    name: "Jenkins Scheduler",
    user: "nobody",
    id: { value: id },
    principal: undefined,
    roles: [role],
    capabilities: [{ type: "MULTI_ROLE" }, { type: "REGION_AWARE" }, { type: "PARTITION_AWARE" }],
});

/** The SUBSCRIBE call with it, as JSON. */
export const jenkinsSubscription = (id: string, role: string, changes: object = {}): string =>
    JSON.stringify({
        type: "SUBSCRIBE",
        framework_id: { value: id },
        subscribe: { framework_info: { ...jenkinsFramework(id, role), ...changes } },
    });
