/** Rules about an app that its field table cannot express: between fields, and about the server's flags. */
import type { Findings } from "../finding";
import { checkAutoscaled } from "./autoscaled";
import {
    checkAcceptedRoles,
    checkEnvironment,
    checkPathId,
    checkRoles,
    checkSecretsFeature,
    checkUri,
} from "./commonRules";
import { checkConstraints } from "./constraints";
import { checkHealth } from "./healthRules";
import { checkAppNetworks, checkOldNetworks } from "./networkRules";
import type { Rule, RuleInput } from "./rule";
import { checkStrategies } from "./strategyRules";
import { checkBlankCommand, checkFetchUri, checkLittleMemory, checkUnusedSecrets } from "./taskRules";
import { checkVolumes } from "./volumeRules";

const checkCommand: Rule = ({ read }, findings) => {
    const { cmd, args, container, user, executor } = read;
    const hasCmd = cmd !== undefined;
    const hasArgs = args !== undefined && args.length > 0;
    const { docker, appc } = container ?? {};
    const server = { error: "AppDefinition must either contain one of 'cmd' or 'args', and/or a 'container'." };
    if (hasCmd && hasArgs)
        findings.refuse("APP_COMMAND", "/", "has both cmd and args", { fix: "keep one of them", server });
    else if (!hasCmd && !hasArgs && docker === undefined && appc === undefined)
        findings.refuse("APP_COMMAND", "/", "has nothing to run: no cmd, no args and no container image", {
            fix: "add cmd",
            server,
        });
    if (hasCmd && cmd.length === 1)
        findings.refuse("APP_COMMAND_SHORT", "/cmd", "the server treats a command of one character as empty", {
            value: cmd,
            server: { path: "/", error: "must not be an empty string" },
        });
    checkBlankCommand(cmd, "/cmd", findings);
    if (user === "") findings.refuse("APP_USER_EMPTY", "/user", "must not be empty", { fix: "remove it" });
    if (executor !== undefined && !/^($|\/)/.test(executor))
        findings.refuse("APP_EXECUTOR", "/executor", "must be empty, //cmd or a path on the agent", {
            value: executor,
        });
};

const checkResources: Rule = ({ app }, findings) => {
    const { cpus, mem } = app;
    if (cpus !== undefined && cpus < 0.001)
        findings.refuse("APP_CPUS_ZERO", "/cpus", "Mesos starts no task with so little CPU", {
            value: cpus,
            allowed: "0.001 or more",
        });
    if (mem === 0) findings.refuse("APP_MEM_ZERO", "/mem", "must be more than 0 MiB");
    else checkLittleMemory(mem, "/mem", findings);
    for (const name of ["cpus", "mem"] as const) {
        const limit = app.resourceLimits?.[name];
        const request = app[name];
        if (typeof limit === "number" && request !== undefined && limit < request)
            findings.refuse("APP_LIMIT", `/resourceLimits/${name}`, `is less than the app's ${name}`, {
                value: limit,
                allowed: `${request} or more, or "unlimited"`,
                server: {
                    error: `resource limit must be greater than or equal to requested resource value (${request})`,
                },
            });
    }
};

const checkGpus: Rule = ({ app, server }, findings) => {
    if (!app.gpus) return;
    const error = "GPU resources only work with the Mesos containerizer";
    if (!server.features.includes("gpu_resources"))
        findings.refuse("APP_GPUS_OFF", "/gpus", "this Marathon does not support GPUs", {
            fix: "start Marathon with --enable_features gpu_resources",
            server: { error },
        });
    if (app.container?.type === "DOCKER")
        findings.refuse("APP_GPUS_DOCKER", "/gpus", "only containers of type MESOS can use GPUs", {
            fix: 'set container.type to "MESOS"',
            server: { path: "/", error },
        });
};

const checkSecrets: Rule = ({ app, server }, findings) => {
    const { env, secrets } = app;
    checkEnvironment(env, secrets, "/env", findings);
    checkSecretsFeature(secrets, server, findings);
    checkUnusedSecrets(app, findings);
};

const checkFetch: Rule = ({ read, app }, findings) => {
    if ([read.fetch, read.uris].every((list = []) => list.length > 0))
        findings.refuse("APP_FETCH_TWICE", "/uris", "cannot be used together with fetch, which replaces it", {
            fix: "move its entries to fetch",
            server: { stage: 1, error: "may not be set in conjunction with fetch" },
        });
    app.fetch?.forEach(({ uri }, index) => {
        const path = `/fetch(${index})/uri`;
        checkUri("APP", uri, path, findings);
        checkFetchUri(uri, path, findings);
    });
};

const checkDependencies: Rule = ({ app }, findings) => {
    if (app.dependencies?.includes(app.id) === true)
        findings.refuse("APP_DEPENDS_ON_ITSELF", "/dependencies", "the app depends on itself", {
            server: { path: "/", error: "Dependency graph has cyclic dependencies." },
        });
};

/** The labels by which DC/OS packages name their migration API. */
const checkMigrationLabels: Rule = ({ app }, findings) => {
    const labels = app.labels ?? {};
    const version = labels["DCOS_MIGRATION_API_VERSION"];
    if (version === undefined || version === "") return;
    const missing = ["DCOS_PACKAGE_FRAMEWORK_NAME", "DCOS_MIGRATION_API_PATH"].filter((name) => !labels[name]);
    if (version === "v1" && missing.length === 0) return;
    findings.refuse("APP_MIGRATION", "/labels", "DCOS_MIGRATION_API_VERSION must be v1 and needs two more labels", {
        value: version,
        fix: missing.length === 0 ? undefined : `add ${missing.join(" and ")}`,
        server: { path: "/", error: "labels of the migration API are incomplete" },
    });
};

const rules: readonly Rule[] = [
    ({ read, app }, findings) => checkPathId("APP", read.id, app.id, findings),
    checkOldNetworks,
    checkCommand,
    checkResources,
    checkGpus,
    ({ app, server }, findings) => checkRoles("APP", app, server, findings),
    ({ app }, findings) =>
        checkAcceptedRoles("APP", app.acceptedResourceRoles, "/acceptedResourceRoles", app, findings),
    ({ app }, findings) => checkConstraints(app.constraints, findings),
    checkAppNetworks,
    checkHealth,
    checkVolumes,
    checkStrategies,
    checkSecrets,
    checkFetch,
    checkDependencies,
    checkMigrationLabels,
    ({ app }, findings) => checkAutoscaled("APP", app, findings),
];

export function checkAppRules(input: RuleInput, findings: Findings): void {
    for (const rule of rules) rule(input, findings);
}
