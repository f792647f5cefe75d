/** The ensemble of simulated hosts: who serves and leads by the lists of members that each has loaded, and nodes with their ACLs. */
import type { Socket } from "node:net";
import { basename, dirname } from "node:path/posix";
import { type Acl, digestId, OPEN_ACL } from "../../../clients/zookeeper/acl";
import { ERROR_CODE } from "../../../clients/zookeeper/errors";
import { FrameDecoder, type JuteReader, JuteWriter } from "../../../clients/zookeeper/wire";
import { zookeeperPaths } from "../../../site/plan/paths";
import { type Process, readSetting, type SimulatedHost } from "./host";

const OPERATION = { create: 1, delete: 2, exists: 3, getAcl: 6, setAcl: 7, getChildren: 8, authenticate: 100 };
const ADMIN = 16;

const listMembers = (host: SimulatedHost): string[] =>
    readSetting(host.findProcess("zookeeper"), zookeeperPaths.config).match(/(?<=^server\.\d+=)[^:]+/gm) ?? [];

const readAcl = (request: JuteReader): Acl[] =>
    request.readList(() => ({ perms: request.readInt(), scheme: request.readText(), id: request.readText() }));

export class SimulatedZooKeeper {
    /** Each with those that follow it. There are two if the members' lists allow two quorums. */
    public leaders = new Map<SimulatedHost, readonly SimulatedHost[]>();
    private readonly nodes = new Map<string, readonly Acl[]>(
        ["/", "/zookeeper", "/zookeeper/config", "/zookeeper/quota"].map((path) => [path, OPEN_ACL]),
    );
    private leading = new Set<Process | undefined>();

    /** A leader stays while it has a quorum. Otherwise the member with the highest id wins. */
    public elect(hosts: readonly SimulatedHost[]): void {
        let free = hosts.filter((host) => host.findProcess("zookeeper"));
        const hasLed = (host: SimulatedHost): number => Number(this.leading.has(host.findProcess("zookeeper")));
        const knows = (host: SimulatedHost, other: SimulatedHost): boolean => listMembers(host).includes(other.address);
        this.leaders = new Map();
        for (const candidate of free.toReversed().sort((a, b) => hasLed(b) - hasLed(a))) {
            const voters = free.filter((host) => knows(candidate, host) && knows(host, candidate));
            if (!voters.includes(candidate) || voters.length <= listMembers(candidate).length / 2) continue;
            this.leaders.set(candidate, voters);
            free = free.filter((host) => !voters.includes(host));
        }
        // A new member follows a leader that does not list it yet, without a vote.
        for (const [leader, voters] of this.leaders)
            this.leaders.set(leader, [...voters, ...free.filter((host) => knows(host, leader))]);
        this.leading = new Set([...this.leaders.keys()].map((host) => host.findProcess("zookeeper")));
    }

    public serves(host: SimulatedHost): boolean {
        return [...this.leaders.values()].flat().includes(host);
    }

    /** Whether a client with this `zk://` URL gets a session. */
    public isReachedBy(url: string): boolean {
        return [...this.leaders.values()].flat().some(({ address }) => url.includes(`${address}:`));
    }

    /**
     * A server opens its node, and creates it if it is missing.
     * @returns whether the login in its `zk://` URL is accepted
     */
    public admits(url: string): boolean {
        const [, user = "", password = "", path = ""] = /zk:\/\/([^:]+):([^@]+)@[^/]+(\/[\w/-]+)/.exec(url) ?? [];
        if (!this.isReachedBy(url)) return false;
        const id = digestId({ user, password });
        for (let node = path; !this.nodes.has(node); node = dirname(node))
            this.nodes.set(node, [
                { perms: 1, scheme: "world", id: "anyone" },
                { perms: 31, scheme: "digest", id },
            ]);
        return this.allows(path, [id]);
    }

    private allows(path: string, logins: readonly string[]): boolean {
        const isGranted = ({ perms, scheme, id }: Acl): boolean =>
            (perms & ADMIN) !== 0 && (scheme === "world" || logins.includes(id));
        return this.nodes.get(path)?.some(isGranted) === true;
    }

    private answerWord(host: SimulatedHost): string {
        if (!this.serves(host)) return "This ZooKeeper instance is not currently serving requests\n";
        const voters = this.leaders.get(host);
        return voters ? `Mode: leader\nzk_synced_followers\t${voters.length - 1}\n` : "Mode: follower\n";
    }

    /** @returns the answer, or the code of an error */
    private perform(operation: number, request: JuteReader, logins: string[]): JuteWriter | number {
        const answer = new JuteWriter();
        if (operation === OPERATION.authenticate) {
            request.skipBytes(4).readText();
            const [user = "", password = ""] = request.readText().split(":");
            logins.push(digestId({ user, password }));
        }
        if (operation < OPERATION.create || operation > OPERATION.getChildren) return answer;
        const path = request.readText();
        const acl = this.nodes.get(path);
        const expand = (given: readonly Acl[]): Acl[] =>
            given.flatMap((one) =>
                one.scheme === "auth" ? logins.map((id) => ({ ...one, scheme: "digest", id })) : one,
            );
        if (operation === OPERATION.create) {
            if (acl !== undefined) return ERROR_CODE.nodeExists;
            request.readBuffer();
            this.nodes.set(path, expand(readAcl(request)));
            return answer.writeText(path);
        }
        if (acl === undefined) return ERROR_CODE.noNode;
        if (operation === OPERATION.getAcl)
            return answer.writeList(acl, ({ perms, scheme, id }) =>
                answer.writeInt(perms).writeText(scheme).writeText(id),
            );
        if (operation === OPERATION.getChildren) {
            const children = [...this.nodes.keys()].filter((node) => node !== "/" && dirname(node) === path);
            return answer.writeList(children, (node) => answer.writeText(basename(node)));
        }
        if (operation === OPERATION.delete) this.nodes.delete(path);
        if (operation !== OPERATION.setAcl) return answer;
        if (!this.allows(path, logins)) return ERROR_CODE.noAuth;
        this.nodes.set(path, expand(readAcl(request)));
        return answer;
    }

    public serve(host: SimulatedHost, socket: Socket): void {
        const decoder = new FrameDecoder();
        const logins: string[] = [];
        let hasSession = false;
        socket.on("data", (chunk: Buffer) => {
            if (!hasSession && /^[a-z]{4}$/.test(chunk.toString())) return void socket.end(this.answerWord(host));
            if (!this.serves(host)) return void socket.destroy();
            for (const request of decoder.decodeChunk(chunk)) {
                const answer = new JuteWriter();
                if (hasSession) {
                    const xid = request.readInt();
                    const result = this.perform(request.readInt(), request, logins);
                    answer.writeInt(xid).writeLong(0n);
                    if (typeof result === "number") answer.writeInt(result);
                    else answer.writeInt(0).append(result);
                } else answer.writeInt(0).writeInt(30_000).writeLong(1n).writeBuffer(Buffer.alloc(16));
                hasSession = true;
                socket.write(answer.toFrame());
            }
        });
    }
}
