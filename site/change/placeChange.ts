/** Changes of where the members of a quorum find each other, and of where a server keeps its data. */
import { parseZooKeeperAddress, type ZooKeeperAddress } from "../../clients/zookeeper/address";
import { type Issue, makeIssue } from "../../common/issue";
import { isDnsName } from "../plan/addresses";
import { masterPaths, zookeeperPaths } from "../plan/paths";
import type { HostSpec, ZooKeeperService } from "../plan/types";
import { logDirOf, memberIdsOf, normalizeDir, peerPortsOf } from "../takeover/runningServer";
import { type Files, readFlags } from "./plannedFlags";

interface Server extends Pick<HostSpec, "host" | "service"> {
    readonly files: Files;
}

/** A field of the stack file before and after. A value is undefined if a preview does not know it, or if its file is missing. */
interface Move {
    readonly path: string;
    readonly from: string | number | undefined;
    readonly to: string | number | undefined;
}

const isMade = ({ from, to }: Move): boolean => from !== undefined && to !== undefined && from !== to;

/** Only the hosts know what a name resolves to. */
const mayBeSameHost = (a: string, b: string): boolean => a === b || isDnsName(a) || isDnsName(b);

function readPeerPorts({ files }: Server): ReturnType<typeof peerPortsOf> {
    const settings = readFlags(files, zookeeperPaths.config);
    return peerPortsOf({ ...settings, myid: memberIdsOf(settings)[0] ?? "" });
}

function listEnsembleMoves(before: Server, after: Server): Move[] {
    const [old, next] = [before.service as ZooKeeperService, after.service as ZooKeeperService];
    const [oldPorts, ports] = [readPeerPorts(before), readPeerPorts(after)];
    return [
        { path: "zookeeper.clientPort", from: old.clientPort, to: next.clientPort },
        { path: "zookeeper.peerPort", from: oldPorts.peerPort, to: ports.peerPort },
        { path: "zookeeper.electionPort", from: oldPorts.electionPort, to: ports.electionPort },
        ...old.members.flatMap(({ name, address: from }) => {
            const to = next.members.find((member) => member.name === name)?.address ?? from;
            return mayBeSameHost(from, to) ? [] : { path: `hosts.${name}.address`, from, to };
        }),
    ];
}

function readEnsemble({ files }: Server): ZooKeeperAddress | undefined {
    try {
        return parseZooKeeperAddress(files[masterPaths.zk]?.content ?? "");
    } catch {
        return undefined;
    }
}

function mayBeSameServer(a: string, b: string): boolean {
    const [hostA = "", portA] = a.split(":");
    const [hostB = "", portB] = b.split(":");
    return portA === portB && mayBeSameHost(hostA, hostB);
}

function listMasterMoves(before: Server, after: Server): Move[] {
    const [old, next] = [readEnsemble(before), readEnsemble(after)];
    if (old === undefined || next === undefined) return [];
    const path = { path: "masters.zkPath", from: old.path, to: next.path };
    if (old.servers.some((a) => next.servers.some((b) => mayBeSameServer(a, b)))) return [path];
    return [path, { path: "zookeeper", from: old.servers.join(), to: next.servers.join() }];
}

/** Changes after which a restarted member and the others, or their clients, no longer find each other. */
function findMeetingMoves(before: Server, after: Server): Move[] {
    if (after.service.kind === "zookeeper") return listEnsembleMoves(before, after).filter(isMade);
    return after.service.kind === "mesosMaster" ? listMasterMoves(before, after).filter(isMade) : [];
}

const describeOutage = ({ service }: Server): string =>
    service.kind === "zookeeper"
        ? "all members restart together, and masters and schedulers have no leader until they reach ZooKeeper again; tasks keep running"
        : "all masters restart together, and agents and frameworks find them only with the new setting; tasks keep running if all agents restart within masters.agentReregisterTimeoutSec";

/** @returns undefined if the members can restart one at a time */
export const describeMoveOutage = (before: Server, after: Server): string | undefined =>
    findMeetingMoves(before, after).length === 0 ? undefined : describeOutage(after);

/** The directory of a member of ZooKeeper, a master or an agent. */
function readDataDir({ service, files }: Server): string | undefined {
    if (service.kind === "mesosMaster" || service.kind === "mesosAgent") return normalizeDir(service.workDir);
    const directory = readFlags(files, zookeeperPaths.config)["dataDir"];
    return directory === undefined ? undefined : normalizeDir(directory);
}

/**
 * Snapshots and transaction logs only work together. ZooKeeper does not start with logs alone, or with either kind in the other's
 * directory (FileTxnSnapLog.java). With snapshots alone, it silently loses the latest changes.
 */
function checkPartialMove(before: Server, after: Server): Issue[] {
    const [from, to] = [readDataDir(before), readDataDir(after)];
    if (before.service.kind !== "zookeeper" || from === undefined || to === undefined) return [];
    const [oldLogs, logs] = [before, after].map(({ files }) => logDirOf(readFlags(files, zookeeperPaths.config)));
    const isReused = [to, logs].some((directory) => directory === from || directory === oldLogs);
    if (!isReused || (from === to && oldLogs === logs)) return [];
    const move =
        oldLogs === logs
            ? { path: "zookeeper.dataDir", from, to }
            : { path: "zookeeper.dataLogDir", from: oldLogs, to: logs };
    return [
        makeIssue("DATA_LEFT_BEHIND", move.path, `${after.host} would not find both its snapshots and its logs`, {
            value: move.to,
            allowed: move.from,
            fix:
                before.service.members.length > 1
                    ? "move dataDir and dataLogDir to unused directories in the same run: each member then copies the data from the others"
                    : "stop the server, and move version-2/log.* into version-2 of dataLogDir, and the other files into version-2 of dataDir",
        }),
    ];
}

/** A member that starts in an empty directory copies the data from the others. A master needs a quorum of them (src/log/recover.cpp). */
function checkDataMove(before: Server, after: Server): Issue[] {
    const { service } = before;
    if (service.kind !== "zookeeper" && service.kind !== "mesosMaster") return [];
    const partial = checkPartialMove(before, after);
    if (partial.length > 0) return partial;
    const path = service.kind === "zookeeper" ? "zookeeper.dataDir" : "masters.workDir";
    const move = { path, from: readDataDir(before), to: readDataDir(after) };
    const needed = service.kind === "zookeeper" ? 1 : service.quorum;
    if (!isMade(move) || service.members.length > needed) return [];
    const hasLogDir = [before, after].some(({ files }) => "dataLogDir" in readFlags(files, zookeeperPaths.config));
    return [
        makeIssue(
            "DATA_LEFT_BEHIND",
            path,
            `${after.host} would start without its data, and too few other members have a copy`,
            {
                value: move.to,
                allowed: move.from,
                fix: `stop the server, and copy its directory with \`cp -a\`${hasLogDir ? "; the files log.* belong in version-2 of dataLogDir, which is dataDir by default" : ""}`,
            },
        ),
    ];
}

/** Only the user who created the masters' nodes may write to them. In another place, the masters create new ones. */
function checkUserChange(before: Server, after: Server): Issue[] {
    if (after.service.kind !== "mesosMaster" || findMeetingMoves(before, after).length > 0) return [];
    const [from, to] = [before, after].map((server) => readEnsemble(server)?.digest?.user);
    const path = "masters.zkUser";
    if (!isMade({ path, from, to })) return [];
    return [
        makeIssue("ZOOKEEPER_USER", path, "the masters would lose access to their nodes in ZooKeeper", {
            value: to,
            allowed: from,
            fix: "give the new user all permissions on masters.zkPath and below (setAcl -R in zkCli.sh), and make a new backup after the change",
        }),
    ];
}

/** The moves that need a confirmation. */
export const checkMoves = (before: Server, after: Server): Issue[] => [
    ...findMeetingMoves(before, after).map(({ path, from, to }) =>
        makeIssue("MOVE_OUTAGE", path, `this change needs an outage: ${describeOutage(after)}`, {
            value: to,
            allowed: String(from),
        }),
    ),
    ...checkDataMove(before, after),
    ...checkUserChange(before, after),
];

type MountedServer = Server & Pick<HostSpec, "mount">;

/** Refuses to mount a volume over the directory of a running server, or to take one from under it. */
export function checkMountMove(before: MountedServer, after: MountedServer): Issue[] {
    const directory = readDataDir(before);
    if (directory === undefined || directory !== readDataDir(after) || before.mount === after.mount) return [];
    if (![before, after].some(({ mount }) => mount !== undefined && `${directory}/`.startsWith(`${mount}/`))) return [];
    return [
        makeIssue(
            "DATA_LEFT_BEHIND",
            `hosts.${after.host}.dataVolume`,
            `${directory} would move to another disk while its server is running, and the data would be left behind`,
            {
                value: after.mount ?? "none",
                allowed: before.mount ?? "a mount point that is not in use",
                fix: "give the server another directory in the same run (`dataDir` or `workDir`), or replace the host by one with a new name",
            },
        ),
    ];
}
