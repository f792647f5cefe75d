/** Compares a host's Docker with its Mesos. Docker 26 dropped `ContainerConfig` from images, which Apache Mesos requires. */
import { NEW_DOCKER_FIX } from "../../clients/mesos/imageFaults";
import type { Ssh } from "../../clients/ssh/ssh";
import { HostError } from "../../common/errors";
import { UNKNOWN } from "../../common/json";
import { describeFlavourChange } from "../../site/change/flavourChange";
import { readFlags } from "../../site/change/plannedFlags";
import { agentPaths } from "../../site/plan/paths";
import type { HostConfigInputs } from "./config";
import { runOnHost, toPython } from "./library";

const FIRST_UNUSABLE = 26;
const LIMIT = `Apache Mesos starts no task with Docker ${FIRST_UNUSABLE} or later`;
const ENGINE_PACKAGES = ["docker.io", "docker-ce", "docker", "moby-engine"];

interface DockerRequest {
    readonly program: string;
    /** The one among the pool's packages that brings Docker. */
    readonly package: string | undefined;
}

/** The answer of `read_docker` in host_docker.py. */
interface DockerState {
    /** Without an installed Docker, that of the package's candidate; null if it is unknown. */
    readonly version: string | null;
    readonly isInstalled: boolean;
    readonly isAgentRunning: boolean;
}

/** @returns undefined where the version does not matter */
function buildDockerRequest({ preflight, packages }: HostConfigInputs): DockerRequest | undefined {
    if (preflight.docker === undefined || preflight.flavour === "clusterd") return undefined;
    const names = packages.map(({ name }) => name);
    // A site may install clusterd without declaring its flavour.
    if (names.includes("aventer-mesos")) return undefined;
    return { program: preflight.docker, package: names.find((name) => ENGINE_PACKAGES.includes(name)) };
}

/** Whether the agent already runs with this Docker. Its repairs must stay possible. */
function isDeployedPair(config: HostConfigInputs, before: HostConfigInputs | undefined, docker: DockerState): boolean {
    if (!docker.isInstalled) return false;
    if (before === undefined) return docker.isAgentRunning;
    const { containerizers = "" } = readFlags(before.files, agentPaths.env);
    const usedDocker = before.preflight.docker !== undefined || containerizers.includes("docker");
    return usedDocker && describeFlavourChange(before, config) === undefined;
}

function judgeDocker(
    config: HostConfigInputs,
    before: HostConfigInputs | undefined,
    docker: DockerState | undefined,
): string[] {
    if (!docker) return [];
    const { version, isInstalled } = docker;
    if (version === null) return isInstalled ? [] : [`it is not known yet which Docker the host gets; ${LIMIT}`];
    if (Number.parseInt(version, 10) < FIRST_UNUSABLE) return [];
    const fault = `the host ${isInstalled ? "has" : "would get"} Docker ${version}, but ${LIMIT}`;
    // A client of the pool's own may adapt Docker's answers. The test task then decides.
    if (config.preflight.docker !== "docker" || isDeployedPair(config, before, docker))
        return [`${fault}; if its tasks fail, ${NEW_DOCKER_FIX}`];
    throw new HostError(config.host, "preflight", fault, NEW_DOCKER_FIX);
}

/**
 * For a preview, and again in the host's turn. Other checks report a host that does not answer.
 *
 * @returns warnings
 * @throws {HostError} when the change would bring Apache Mesos and a Docker that is too new together
 */
export async function checkDockerVersion(
    ssh: Ssh,
    config: HostConfigInputs,
    before?: HostConfigInputs,
): Promise<string[]> {
    const request = buildDockerRequest(config);
    if (request === undefined || config.offline === true) return [];
    if (JSON.stringify([config.connection, config.machine]).includes(UNKNOWN))
        return judgeDocker(config, before, { version: null, isInstalled: false, isAgentRunning: false });
    const code = `print(json.dumps({"docker": read_docker(${toPython(request)})}))`;
    const program = {
        modules: ["host_install", "host_simulate", "host_docker"],
        code,
        step: "preflight",
        timeoutSec: 600,
    } as const;
    const seen = await runOnHost(ssh, config.host, config.connection, program).catch(() => ({}));
    return judgeDocker(config, before, (seen as { docker?: DockerState }).docker);
}
