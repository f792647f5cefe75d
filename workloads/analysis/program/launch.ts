/** How notebooks and workers start in a user's Python environment. */
import { quoteForShell } from "../../../common/formats/shell";
import type { Volume } from "../../../programs/service/settings";
import type { Software } from "./settings";

/** On every agent: `settings.json`, and `USER.token` for each user. On the agent of a user's JupyterLab also `USER.pem`. */
export const AGENT_DIR = "/etc/mesos-dask";
const DEFAULT_PYTHON = "/usr/lib/mesos-analysis-env/bin/python3";
const MODULE_DIR = "/usr/lib/mesos-analysis/python";
const SETUP_FAILED = 78;

export const usesDefaultEnvironment = ({ python, setup, image }: Software): boolean =>
    (python ?? setup ?? image) === undefined;

const pythonOf = (software: Software): string =>
    software.python ?? (usesDefaultEnvironment(software) ? DEFAULT_PYTHON : "python3");

/**
 * A shell command whose process becomes Python, which therefore receives Mesos' signals.
 * @param home @default the sandbox
 */
export function launchCommand(module: "notebook" | "worker", software: Software, home?: string): string {
    const script = [
        `export HOME=${home === undefined ? '"$MESOS_SANDBOX"' : quoteForShell(home)}`,
        ...(software.setup === undefined ? [] : [`. ${quoteForShell(software.setup)} || exit ${SETUP_FAILED}`]),
        `export PYTHONPATH=${MODULE_DIR}\${PYTHONPATH:+:$PYTHONPATH}`,
        `exec ${quoteForShell(pythonOf(software))} -m pulumi_mesos_dask.${module}`,
    ];
    return `exec /bin/bash -c ${quoteForShell(script.join("; "))}`;
}

export const launchVariables = (user: string, { environment }: Software): Record<string, string> => ({
    ...environment,
    MESOS_DASK_USER: user,
    MESOS_DASK_DIR: AGENT_DIR,
});

export const launchVolumes = ({ image, volumes }: Software): Volume[] => [
    ...volumes,
    ...(image === undefined ? [] : [AGENT_DIR, MODULE_DIR].map((host) => ({ host, readOnly: true }))),
];

/** Explains the exit statuses of {@link launchCommand} in a message of Mesos. */
export function explainExit(message: string, software: Software): string {
    const status = Number(/status (\d+)/.exec(message)?.[1]);
    if (status === SETUP_FAILED && software.setup !== undefined) return `${software.setup} is missing or has failed`;
    return status === 126 || status === 127 ? `${pythonOf(software)} is missing or cannot be run` : message;
}
