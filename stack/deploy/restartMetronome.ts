/**
 * Restarts Metronome's leader after a run that has made it mistake one job for another (clients/metronome/dependents.ts). The plugin
 * cannot do that: it does not know which change is the run's last.
 */
import { createHash } from "node:crypto";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { findStateFolder } from "../../clients/pulumiProject";
import type { RecordedResource } from "../../clients/pulumiState";
import { type SchedulerClient, schedulerClient } from "../../clients/schedulerHealth";
import { openSsh, type Ssh } from "../../clients/ssh/ssh";
import { type Clock, realClock } from "../../common/clock";
import { firstLine } from "../../common/errors";
import { waitFor } from "../../common/poll";
import { warn } from "../../common/warn";
import { listRecordedServices, type ReachableService } from "../../site/deployed/resources";
import type { SchedulerService } from "../../site/plan/types";
import type { StackLocation } from "../location";

type Server = ReachableService & { readonly service: SchedulerService };

export interface RestartParts {
    readonly client: SchedulerClient;
    readonly ssh: Pick<Ssh, "runCommand">;
    readonly clock: Clock;
}

const POLL_MS = 1000;

/** The file in which the plugin asks for restarts. It outlasts a killed run. */
export const findRestartFile = ({ folder, stack }: Pick<StackLocation, "folder" | "stack">): string =>
    join(findStateFolder(), "restarts", createHash("sha256").update(`${folder} ${stack}`).digest("hex"));

/** `ADDRESS:PORT` and `NAME:PORT`. */
function namesOf({ host, connection, service: { members, port } }: Server): [string, string] {
    const { address } = members.find(({ name }) => name === host) ?? connection;
    return [`${address}:${port}`, `${host}:${port}`];
}

const listUrls = (server: Server): string[] =>
    namesOf(server).map((name) => `${server.service.tls ? "https" : "http"}://${name}`);

/** Waits for a server that names itself: the others go on naming a leader that has just ended. */
async function waitForLeader(servers: readonly Server[], { client, clock }: RestartParts): Promise<Server> {
    const timeoutSec = Math.max(...servers.map(({ rollout }) => rollout.healthTimeoutSec));
    const findLeader = async (): Promise<Server | undefined> => {
        for (const server of servers) {
            const [url = ""] = listUrls(server);
            const health = await client.getHealth({
                kind: "metronome",
                url,
                ca: server.service.tls?.ca,
                route: server.connection,
            });
            if (namesOf(server).includes(health?.leader ?? "")) return server;
        }
        return undefined;
    };
    return waitFor(findLeader, timeoutSec, () => new Error(`Metronome has no leader after ${timeoutSec} s`), {
        clock,
        pauseMs: POLL_MS,
    });
}

async function restartLeader(servers: readonly Server[], parts: RestartParts): Promise<void> {
    const { host, connection, rollout } = await waitForLeader(servers, parts);
    process.stderr.write(`restarting Metronome's leader on ${host}, for the jobs with dependencies; runs continue\n`);
    const options = { step: "restart", stdin: "", timeoutSec: rollout.healthTimeoutSec };
    await parts.ssh.runCommand(host, connection, "systemctl restart metronome.service", options);
    await waitForLeader(servers, parts);
}

/** Never throws. After a failure, the file stays for the next deployment. */
export async function restartMetronomes(
    file: string,
    readResources: () => Promise<readonly RecordedResource[]>,
    parts: RestartParts = { client: schedulerClient, ssh: openSsh, clock: realClock },
): Promise<void> {
    if (!existsSync(file)) return;
    try {
        const services = listRecordedServices(await readResources());
        const all = services.filter((spec): spec is Server => spec.service.kind === "metronome");
        for (const line of new Set(readFileSync(file, "utf8").trim().split("\n"))) {
            // The plugin writes the hosts of URLs: in lower case, and without a default port.
            const hosts = line.split(", ");
            const servers = all.filter((server) => listUrls(server).some((url) => hosts.includes(new URL(url).host)));
            if (servers.length > 0) await restartLeader(servers, parts);
        }
        rmSync(file);
    } catch (error) {
        warn(
            `the restart of Metronome's leader failed, so jobs with dependencies may miss a run: ${firstLine(error)}\n  fix: run up again`,
        );
    }
}
