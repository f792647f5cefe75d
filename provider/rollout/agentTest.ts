/** An agent is healthy when it can run a task: one that has registered may still lose every executor that it starts. */
import pLimit from "p-limit";
import { readAgent } from "../../clients/mesos/agentList";
import type { Agent, HttpMesosClient } from "../../clients/mesos/client";
import { imageFaults } from "../../clients/mesos/imageFaults";
import { MastersList } from "../../clients/scheduler/masters";
import { LEAST_RESOURCES, runTestTask, type TestConnection, type TestResult } from "../../clients/scheduler/testTask";
import { routeOf } from "../../clients/ssh/connection";
import type { Ssh } from "../../clients/ssh/ssh";
import { firstLine, HostError, HostUnreachableError } from "../../common/errors";
import { quoteForShell } from "../../common/formats/shell";
import { maskPasswords } from "../../common/masking";
import { readFlags } from "../../site/change/plannedFlags";
import { dockerAccess } from "../../site/plan/dockerAccess";
import type { AgentService, TestTasks } from "../../site/plan/hostSpec";
import { agentPaths } from "../../site/plan/paths";
import { type HostConfigInputs, resolveMastersTls } from "../host/config";
import type { PreparedHost } from "./strategy";

type Masters = Pick<HttpMesosClient, "findLeader" | "readPath">;
type TestedAgent = Pick<Agent, "id" | "hostname">;

/** Masters make offers every second, and most frameworks answer theirs at once. */
const OFFER_TIMEOUT_SEC = 15;
/** Behind a bastion, a test may keep an `ssh` running. */
const MAX_TESTS_AT_ONCE = 32;
const IMAGE = "pulumi-mesos-test:2";

/**
 * Makes the image from the host's own shell, so that the test needs no registry. Docker 29 omits an empty `Env` and `Entrypoint`:
 * clusterd requires the first, and before 1.11.0-0.9.0 also the second. Hosts keep the image, so a change needs a new tag.
 */
function imageScript({ files, preflight }: HostConfigInputs): string {
    const { program, socket } = dockerAccess(readFlags(files, agentPaths.env));
    const docker = `${quoteForShell(preflight.docker ?? program)} -H ${quoteForShell(`unix://${socket}`)}`;
    return `${docker} inspect ${IMAGE} >/dev/null 2>&1 && exit
set -e
archive=$(mktemp)
trap 'rm "$archive"' EXIT
tar -chf "$archive" -C / $( (echo /bin/sh; ldd /bin/sh) | grep -o '/[^ ]*' | cut -c 2- | sort -u)
${docker} import -c 'ENV PATH=/bin' -c 'ENTRYPOINT ["/bin/sh"]' "$archive" ${IMAGE}
`;
}

/** Saves the wait for an offer on each agent of a busy pool. */
async function isFull(masters: Masters, agentId: string): Promise<boolean> {
    const { total, used } = (await readAgent(masters, agentId))?.load ?? {};
    if (total === undefined || used === undefined) return false;
    return total.cpus - used.cpus < LEAST_RESOURCES.cpus || total.memMiB - used.memMiB < LEAST_RESOURCES.mem;
}

function suggestFix(message: string): string {
    const known = imageFaults.find(([pattern]) => pattern.test(message))?.[1];
    return known === undefined ? "correct or undo the change" : `${known.text}: ${known.fix}`;
}

export class AgentTester {
    private readonly limit = pLimit(MAX_TESTS_AT_ONCE);

    public constructor(
        private readonly ssh: Ssh,
        private readonly connectMasters: (config: HostConfigInputs) => Masters,
    ) {}

    /**
     * Runs a task with each containerizer, or says why it cannot.
     * @throws {HostError} when a task fails
     */
    public async testAgent(
        { config, info, warn }: Pick<PreparedHost, "config" | "info" | "warn">,
        agent: TestedAgent,
    ): Promise<void> {
        const { testTasks } = config.rollout;
        if (testTasks === undefined) {
            info("ran no test task: `testTasks` is off, or none of `frameworks` has a role and a user for this pool");
            return;
        }
        const { containerizers = "mesos" } = readFlags(config.files, agentPaths.env);
        for (const containerizer of containerizers.split(",")) {
            const result = await this.limit(() => this.runTask(config, testTasks, agent, containerizer)).catch(
                (error: unknown): TestResult => ({ kind: "untested", reason: firstLine(error) }),
            );
            const subject = `test task with the containerizer ${containerizer}`;
            if (result.kind === "passed") info(`ran a ${subject}`);
            else if (result.kind === "untested") warn(`ran no ${subject}: ${result.reason}`);
            else
                throw new HostError(
                    config.host,
                    "test task",
                    `the agent has registered, but a ${subject} ${result.reason}${await this.readErrors(config, agent, result)}`,
                    `${suggestFix(result.reason)}, and run again; the agent's log: pulumi-mesos ssh ${config.host} journalctl -u mesos-agent. The pool's \`testTasks: false\` skips this test`,
                );
        }
    }

    private async runTask(
        config: HostConfigInputs,
        { principal, roles, user }: TestTasks,
        agent: TestedAgent,
        containerizer: string,
    ): Promise<TestResult> {
        const masters = this.connectMasters(config);
        if (await isFull(masters, agent.id)) return { kind: "untested", reason: "the agent has no free resources" };
        const image = containerizer === "docker" ? IMAGE : undefined;
        if (image !== undefined) await this.runScript(config, "create its image", imageScript(config));
        const leader = await masters.findLeader();
        const connection: TestConnection = {
            masters: new MastersList([`${leader.address}:${leader.port}`]),
            credential: { principal, secret: config.testSecret ?? "" },
            tls: resolveMastersTls(config),
            route: routeOf(config.connection),
        };
        const taskTimeoutSec = config.rollout.healthTimeoutSec;
        return runTestTask(connection, {
            agent,
            roles,
            user,
            image,
            offerTimeoutSec: OFFER_TIMEOUT_SEC,
            taskTimeoutSec,
        });
    }

    /**
     * Mesos reports little more than "Executor terminated". The executor's own reason is in the sandbox.
     * @throws {HostUnreachableError} which explains the failure better than the task's last state
     */
    private async readErrors(
        config: HostConfigInputs,
        agent: TestedAgent,
        { frameworkId, taskId }: Extract<TestResult, { kind: "failed" }>,
    ): Promise<string> {
        const { workDir } = config.service as AgentService;
        const file = `${workDir}/slaves/${agent.id}/frameworks/${frameworkId}/executors/${taskId}/runs/latest/stderr`;
        const script = `grep -v '^ *@ ' ${quoteForShell(file)} | tail -n 8`;
        const output = await this.runScript(config, "test task", script).catch((error: unknown) => {
            if (error instanceof HostUnreachableError) throw error;
            return "";
        });
        const text = output.trim();
        return text === "" ? "" : `\n  the end of its stderr:\n    ${maskPasswords(text).replaceAll("\n", "\n    ")}`;
    }

    private runScript({ host, connection }: HostConfigInputs, step: string, script: string): Promise<string> {
        return this.ssh.runCommand(host, connection, "sh", { step, stdin: script, timeoutSec: 60 });
    }
}
