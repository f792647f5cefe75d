/**
 * Takes the lead from the members that a run removes. The engine deletes them last, and until then they have the old settings and
 * passwords, while the rest of the site no longer knows them.
 */
import type { Ssh } from "../../clients/ssh/ssh";
import type { Clock } from "../../common/clock";
import { quoteForShell } from "../../common/formats/shell";
import { pollUntil } from "../../common/poll";
import type { HostConfigInputs, LeavingMember } from "../host/config";
import { isServing, type Role } from "./order";
import type { PreparedHost } from "./strategy";

const RESTART_SEC = 120;
/** For the election, and for the restarted members' return. */
const ELECTION_SEC = 45;
/** A member that is back before the election has ended can win it again. */
const MAX_RESTARTS = 3;

type Roles = ReadonlyMap<string, Role>;

/** As in `QuorumService`. */
interface Quorum {
    readRoles(before: HostConfigInputs, after: HostConfigInputs): Promise<Roles>;
    quorumSize(config: HostConfigInputs): number;
}

const countServing = (roles: Roles): number => [...roles.values()].filter(isServing).length;

export function restartMember(
    ssh: Pick<Ssh, "runCommand">,
    { host, connection, units }: LeavingMember,
): Promise<string> {
    const options = { step: "give up the lead", stdin: "", timeoutSec: RESTART_SEC };
    return ssh.runCommand(host, connection, `systemctl try-restart ${units.map(quoteForShell).join(" ")}`, options);
}

export class LeavingLeader {
    private handOver: Promise<void> | undefined;

    public constructor(
        private readonly service: Quorum,
        private readonly ssh: Pick<Ssh, "runCommand">,
        private readonly clock: Clock,
    ) {}

    /**
     * Does nothing unless a leaving member leads, and the others have a quorum.
     *
     * @throws {HostError} when it cannot be restarted
     */
    public passLead(host: PreparedHost): Promise<void> {
        // The hosts of a wave ask at the same time.
        return (this.handOver ??= this.restartLeaving(host).finally(() => (this.handOver = undefined)));
    }

    /** A restart, unlike a stop, leaves nothing to undo if the change is taken back. */
    private async restartLeaving(member: PreparedHost, restartsLeft = MAX_RESTARTS): Promise<void> {
        const { config, info } = member;
        const { leaving = [] } = config;
        const [first] = leaving;
        if (first === undefined || restartsLeft === 0) return;
        const former = { ...config, service: first.service };
        const readRoles = (): Promise<Roles> => this.service.readRoles(former, config);
        const roles = await readRoles();
        const leader = leaving.find(({ host }) => roles.get(host) === "leader");
        if (leader === undefined) return;
        const quorum = Math.max(this.service.quorumSize(former), this.service.quorumSize(config));
        // One that is left running may be the next leader.
        const all = leaving.filter(({ host }) => isServing(roles.get(host)));
        const restarted = [all, [leader]].find(({ length }) => countServing(roles) - length >= quorum);
        if (restarted === undefined) return;
        info(
            `restarts ${restarted.map(({ host }) => host).join(", ")}, so that one of the remaining members becomes the leader`,
        );
        await Promise.all(restarted.map((one) => restartMember(this.ssh, one)));
        const isSettled = (now: Roles): boolean =>
            [...now.values()].includes("leader") && countServing(now) >= countServing(roles);
        await pollUntil(ELECTION_SEC, readRoles, isSettled, { clock: this.clock });
        await this.restartLeaving(member, restartsLeft - 1);
    }
}
