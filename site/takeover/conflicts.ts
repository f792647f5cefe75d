/** Compares a running server with the plan of the service that would take its place. */
import { createHash } from "node:crypto";
import { classifyAgentChange } from "../change/agentChange";
import { type Files, readFlags } from "../change/plannedFlags";
import { agentPaths, masterPaths, zookeeperPaths } from "../plan/paths";
import type { AgentService, MasterService } from "../plan/types";
import {
    type TakeoverService,
    dataDirOf,
    explainUndeclarable,
    isOn,
    logDirOf,
    memberIdsOf,
    normalizeDir,
    peerPortsOf,
    portOf,
    recoverySettings,
    registeredService,
    requiresAgents,
    requiresFrameworks,
    type RunningServer,
    zkPathOf,
} from "./runningServer";

type Settings = Readonly<Record<string, string | number | undefined>>;

export const plannedPort = (service: TakeoverService): number =>
    service.kind === "zookeeper" ? service.clientPort : service.port;

const plannedDir = (service: TakeoverService, files: Files): string =>
    normalizeDir(
        service.kind === "zookeeper" ? (readFlags(files, zookeeperPaths.config)["dataDir"] ?? "") : service.workDir,
    );

/** A server with another port and other data belongs to another cluster. */
export const isSameServer = (server: RunningServer, service: TakeoverService, files: Files): boolean =>
    server.kind === service.kind &&
    (portOf(server) === plannedPort(service) || dataDirOf(server) === plannedDir(service, files));

const compareSettings = (running: Settings, planned: Settings): string[] =>
    Object.entries(running)
        .filter(([name, value]) => value !== undefined && String(value) !== String(planned[name]))
        .map(([name, value]) => `its ${name} is ${String(value)}, not ${String(planned[name] ?? "unset")}`);

function zookeeperSettings(flags: RunningServer["flags"]): Settings {
    const ids = memberIdsOf(flags);
    return {
        dataLogDir: logDirOf(flags),
        "list of member ids": ids.length > 1 ? ids.join(",") : "empty",
        ...(ids.length > 1 && { id: flags["myid"], ...peerPortsOf(flags) }),
    };
}

function compareZooKeeper({ flags }: RunningServer, files: Files): string[] {
    const planned = readFlags(files, zookeeperPaths.config);
    const myid = files[`${planned["dataDir"] ?? ""}/myid`]?.content.trim() ?? "";
    return compareSettings(zookeeperSettings(flags), zookeeperSettings({ ...planned, myid }));
}

function compareMaster(server: RunningServer, { quorum }: MasterService, files: Files): string[] {
    const { flags } = server;
    const planned = readFlags(files, masterPaths.env);
    const conflicts = compareSettings(
        { quorum: flags["quorum"], zkPath: zkPathOf(flags["zk"]) ?? "unset" },
        { quorum, zkPath: zkPathOf(files[masterPaths.zk]?.content) },
    );
    const login = (files[masterPaths.zk]?.content ?? "").replace(/@[^@]*$/, "");
    if (server.loginDigest && server.loginDigest !== createHash("sha256").update(login).digest("hex"))
        conflicts.push(
            `another login owns its nodes in ZooKeeper: masters.zkUser must be ${server.loginUser ?? "its user"}, and the secret zookeeper-digest its password`,
        );
    if (flags["domain"] !== undefined && planned["domain"] === undefined)
        conflicts.push("it has a fault domain: set domain.region");
    for (const [clients, isRequired] of Object.entries({
        agents: requiresAgents(server),
        frameworks: requiresFrameworks(server),
    }))
        if (!isRequired && isOn(planned[`authenticate_${clients}`]))
            conflicts.push(
                `its ${clients} have no credentials yet: set authentication.${clients}: offered for the first up`,
            );
    return conflicts;
}

function compareRegistration({ registration }: RunningServer, service: AgentService): readonly string[] {
    if (!registration) return [];
    const undeclarable = explainUndeclarable(registration);
    if (undeclarable !== undefined) return [`${undeclarable}, which a pool cannot declare`];
    const { kind, reasons } = classifyAgentChange({ ...service, ...registeredService(registration) }, service);
    return kind === "none" || kind === "inPlace" ? [] : reasons;
}

function compareAgent(server: RunningServer, service: AgentService, files: Files): string[] {
    const { flags, hasExecutors } = server;
    const conflicts = [
        ...compareRegistration(server, service),
        ...compareSettings(
            { zkPath: zkPathOf(flags["master"]) },
            { zkPath: zkPathOf(files[agentPaths.master]?.content) },
        ),
    ];
    if (hasExecutors !== true) return conflicts;
    const planned = readFlags(files, agentPaths.env);
    conflicts.push(...compareSettings(recoverySettings(flags), recoverySettings(planned)));
    for (const name of (flags["containerizers"] ?? "mesos").split(","))
        if (planned["containerizers"]?.includes(name) !== true)
            conflicts.push(`its tasks may be running in the containerizer ${name}, which the pool does not enable`);
    // Tokens that they have are signed with another key.
    if (isOn(planned["authenticate_http_executors"]))
        conflicts.push(
            "its executors have no token of this site: set authentication.executors: false until the agents can be drained",
        );
    return conflicts;
}

/** Why the planned service would lose the server's data, tasks or clients; one line each. */
export function findConflicts(server: RunningServer, service: TakeoverService, files: Files): string[] {
    const conflicts = compareSettings(
        { port: portOf(server), "data directory": dataDirOf(server) },
        { port: plannedPort(service), "data directory": plannedDir(service, files) },
    );
    if (server.supervisor !== undefined)
        conflicts.push(`${server.supervisor} would restart the server: stop the server in that supervisor first`);
    if (server.hasTls) conflicts.push("it uses TLS with certificates of another authority: turn TLS off first");
    else if (service.tlsMode !== undefined)
        conflicts.push("it does not use TLS: write `tls: false`, and turn TLS on after the takeover");
    switch (service.kind) {
        case "zookeeper":
            return [...conflicts, ...compareZooKeeper(server, files)];
        case "mesosMaster":
            return [...conflicts, ...compareMaster(server, service, files)];
        case "mesosAgent":
            return [...conflicts, ...compareAgent(server, service, files)];
    }
}
