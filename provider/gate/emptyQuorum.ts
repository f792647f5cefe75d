/**
 * The gate before a start without the cluster's memory: ZooKeeper's data, the masters' registry, a scheduler's framework id, or the
 * site's secrets. The servers would form a new cluster, which runs every app a second time and on empty volumes.
 */
import type { MesosClient } from "../../clients/mesos/client";
import type { FrameworkVolume } from "../../clients/mesos/orphans";
import { formatVolume } from "../../clients/mesos/volumes";
import type { Ssh } from "../../clients/ssh/ssh";
import type { ZooKeeperClient } from "../../clients/zookeeper/client";
import { adviseConsent } from "../../common/consent";
import { HostError } from "../../common/errors";
import { UNKNOWN } from "../../common/json";
import { type Lookup, lookUp } from "../../common/lookup";
import { contentDigest } from "../../common/programMark";
import { isRunFor } from "../../common/runContext";
import type { MasterService, SchedulerService, ZooKeeperService } from "../../site/plan/types";
import { titleInSentence } from "../../site/serviceKinds";
import type { HostConfigInputs } from "../host/config";
import { dataPaths, inspectHost, type Observation } from "../host/inspect";
import { isServing } from "../rollout/order";
import type { PreparedHost, Strategy } from "../rollout/strategy";
import { hasConsent } from "./consent";

type Quorum = ZooKeeperService | MasterService;
type RoleReader = Pick<Strategy, "readRoles">;
type Start = Pick<PreparedHost, "config" | "before" | "warn">;

interface GateClients {
    readonly ssh: Ssh;
    readonly zookeeper: Pick<ZooKeeperClient, "nodeExists">;
    mesos(config: HostConfigInputs): Pick<MesosClient, "listFrameworks">;
}

interface Objection {
    readonly reason: string;
    readonly fix: string;
    /** False if it rests on a question that went unanswered. */
    readonly isCertain: boolean;
}

const restoreFix = (flags: string): string => `pulumi-mesos restore ${flags} (docs/runbooks/rescue.md)`;

const startOver = (cluster: string, thing: string): string =>
    `to start over without the data, ${adviseConsent(cluster, "empty", thing)}`;

const quorumOf = ({ service }: HostConfigInputs): Quorum | undefined =>
    service.kind === "zookeeper" || service.kind === "mesosMaster" ? service : undefined;

const quorumSize = (quorum: Quorum): number =>
    quorum.kind === "mesosMaster" ? quorum.quorum : Math.floor(quorum.members.length / 2) + 1;

/** The data volume of a replaced machine is mounted only when its first service is installed. */
function hasData(config: HostConfigInputs, { present, volume }: Observation): boolean {
    const mount = volume?.state === "formatted" ? config.volume?.mount : undefined;
    return (
        present.length > 0 || (mount !== undefined && dataPaths(config).some((path) => path.startsWith(`${mount}/`)))
    );
}

/** @param data whether each member has any, by name */
function judgeMembers(quorum: Quorum, data: ReadonlyMap<string, Lookup<boolean>>): Objection | undefined {
    const select = (value: boolean): string[] =>
        [...data].flatMap(([name, found]) => (found.kind === "known" && found.value === value ? name : []));
    const [holders, empty] = [select(true), select(false)];
    const isCertain = empty.length >= quorumSize(quorum);
    const [survivor] = holders;
    if (survivor !== undefined && !isCertain) return undefined;
    const subject = quorum.kind === "zookeeper" ? "ZooKeeper's data" : "the masters' registry";
    const unknown = [...data.values()].flatMap((found) => (found.kind === "unknown" ? found.reason : []));
    const restore = restoreFix(survivor === undefined ? "-i KEYFILE" : `--survivor ${survivor}`);
    return {
        reason: [
            `${subject} is missing on ${empty.join(", ")}, and no quorum serves it: an empty cluster could take the place of this one`,
            ...unknown.map((reason) => `not checked: ${reason}`),
        ].join("\n  "),
        fix: isCertain ? restore : `start the other members first; if their data is lost too, ${restore}`,
        isCertain,
    };
}

/** One for each tier. */
export class EmptyQuorumGate {
    /** The members that the program declares in this run, changed or not. */
    private readonly declared = new Map<string, HostConfigInputs>();

    public constructor(private readonly clients: GateClients) {}

    public noteDeclared(config: HostConfigInputs): void {
        if (quorumOf(config) !== undefined) this.declared.set(config.host, config);
    }

    /** Runs before the first host of a batch is changed. @throws {HostError} when none of them may start */
    public async check(batch: readonly PreparedHost[], strategy: RoleReader): Promise<void> {
        const lost = findLostSecrets(batch);
        if (lost !== undefined) throw lost;
        const starting = batch.filter(({ restarts }) => restarts);
        const start = starting.find(({ config }) => config.established === true) ?? starting[0];
        if (start === undefined) return;
        const inspected = new Map(batch.map(({ host, config, seen }) => [host, hasData(config, seen)]));
        if (starting.every(({ host }) => inspected.get(host))) return;
        const objection = await this.findObjection(start, strategy, inspected);
        if (objection !== undefined) this.refuse(start, objection);
    }

    /** The same rules for a preview, which may have no way to the site: it refuses only what it has seen. */
    public async preview(start: Start, strategy: RoleReader): Promise<void> {
        if (start.config.established !== true) return;
        const found = await lookUp(this.findObjection(start, strategy, new Map()));
        if (found.kind === "known" && found.value?.isCertain === true) this.refuse(start, found.value);
    }

    private refuse({ config, warn }: Start, { reason, fix }: Objection): void {
        // The schedulers keep their state in ZooKeeper, so they start over with it.
        const thing = quorumOf(config) === undefined ? config.rollout.tier : "cluster";
        if (!hasConsent(config, "empty", thing) && !hasConsent(config, "empty", "cluster"))
            throw new HostError(config.host, "not started", reason, `${fix}; ${startOver(config.cluster, thing)}`);
        warn(`starts with your consent, although ${reason}`);
    }

    /** @param inspected whether hosts have data, as far as that is known already */
    private async findObjection(
        { config, before = config }: Start,
        strategy: RoleReader,
        inspected: ReadonlyMap<string, boolean>,
    ): Promise<Objection | undefined> {
        const listServing = async (): Promise<string[]> =>
            [...(await strategy.readRoles([before]))].flatMap(([name, role]) => (isServing(role) ? name : []));
        if ("frameworkName" in config.service) {
            // A restore keeps the schedulers away from Mesos until it has given them their ids.
            if (isRunFor("repair") || (await listServing()).length > 0) return undefined;
            return this.judgeScheduler(config, config.service);
        }
        const quorum = quorumOf(config);
        if (quorum === undefined || config.established !== true) return undefined;
        const serving = await listServing();
        const isServed = serving.length >= quorumSize(quorumOf(before) ?? quorum);
        // A member copies the data of the others. A single one has nobody to copy from when its folder changes.
        if (isServed && serving.length > 1) return undefined;
        const ask = async ({ name }: { readonly name: string }): Promise<[string, Lookup<boolean>]> => {
            const value = inspected.get(name);
            return [name, value === undefined ? await this.lookForData(name) : { kind: "known", value }];
        };
        return judgeMembers(quorum, new Map(await Promise.all(quorum.members.map(ask))));
    }

    private async lookForData(host: string): Promise<Lookup<boolean>> {
        const member = this.declared.get(host);
        if (member === undefined) return { kind: "unknown", reason: `${host}: it is not part of this run` };
        if (JSON.stringify([member.connection, member.machine]).includes(UNKNOWN))
            return { kind: "unknown", reason: `${host}: its machine does not exist yet` };
        const bare = { ...member, files: {}, units: {}, packages: [], artifacts: [] };
        return lookUp(inspectHost(this.clients.ssh, bare, "look for data").then((seen) => hasData(member, seen)));
    }

    private async judgeScheduler(config: HostConfigInputs, service: SchedulerService): Promise<Objection | undefined> {
        const { kind, frameworkName, zookeeper } = service;
        const title = titleInSentence(kind);
        // These two store their work. The other frameworks lose nothing unless they have tasks.
        const hasWork = config.established === true && (kind === "marathon" || kind === "metronome");
        const frameworks = hasWork ? [] : await this.clients.mesos(config).listFrameworks();
        const running = frameworks.find(({ name, tasks }) => name === frameworkName && tasks > 0);
        if (!hasWork && running === undefined) return undefined;
        const isKept = await lookUp(
            this.clients.zookeeper.nodeExists(zookeeper.servers, zookeeper.path, config.connection),
        );
        if (isKept.kind === "unknown") {
            const reason = `could not check whether ZooKeeper still has the framework id of ${title}: ${isKept.reason}`;
            return { reason, fix: "bring the ensemble back, then run again", isCertain: false };
        }
        if (isKept.value) return undefined;
        const tasks = running === undefined ? "" : `, while ${running.tasks} tasks of ${running.id} are still running`;
        return {
            reason: `the framework id of ${title} is lost${tasks}: ZooKeeper has no ${zookeeper.path}. It would register as a new framework and run everything twice`,
            fix: restoreFix(`-i KEYFILE --replace ${config.cluster}`),
            isCertain: true,
        };
    }
}

/**
 * systemd starts emptied servers without asking the gate. Their Marathon lacks all apps, and would create them on new volumes.
 *
 * @param frameworkId of the running Marathon
 * @param orphaned ids of the frameworks without a scheduler
 * @returns why the app or pod must not be created; undefined if it may
 */
export function explainOrphanedVolumes(
    { id, cluster, frameworkId }: { readonly id: string; readonly cluster: string; readonly frameworkId: string },
    volumes: readonly FrameworkVolume[],
    orphaned: readonly string[],
): string | undefined {
    const own = volumes.filter(({ app }) => app === id);
    const old = own.filter((volume) => orphaned.includes(volume.frameworkId));
    if (old.length === 0 || own.some((volume) => volume.frameworkId === frameworkId)) return undefined;
    return [
        `${id} would start on empty volumes: Marathon has a new framework id, and cannot use the volumes of its old id`,
        ...old.map(formatVolume),
        `fix: ${restoreFix(`-i KEYFILE --replace ${cluster}`)}; ${startOver(cluster, id)}`,
    ].join("\n  ");
}

/** The generated secrets and the keys in a text. A block of PEM counts only as a whole, because unrelated ones have parts in common. */
const findSecrets = (text: string): string[] =>
    text.match(/-----BEGIN [^]*?-----END|(?=[A-Za-z]*\d)[A-Za-z0-9]{24,}/g) ?? [];

/**
 * Whether a host runs the planned service with the stack's secrets or with others. With "none" it does not run the service: something
 * similar that was set up by hand has another unit file.
 */
export function classifySecrets({ files, units }: HostConfigInputs, seen: Observation): "same" | "different" | "none" {
    const isPlanned = (path: string): boolean => seen.files[path]?.sha256 === contentDigest(files[path]?.content ?? "");
    const matches = Object.entries(files).flatMap(([path, { content, mode }]) => {
        const secrets = ["0600", "0640"].includes(mode) ? findSecrets(content) : [];
        if (secrets.length === 0 || !seen.files[path]) return [];
        const live = Buffer.from(seen.contents[path] ?? "", "base64").toString();
        return [isPlanned(path) || secrets.some((secret) => live.includes(secret))];
    });
    if (matches.includes(true)) return "same";
    const isRunning = Object.keys(units).some(
        (name) => seen.units[name]?.active === true && isPlanned(`/etc/systemd/system/${name}`),
    );
    return isRunning && matches.length > 0 ? "different" : "none";
}

/**
 * Detects a running site whose Pulumi state was lost: all members are new to the stack, which has generated other secrets. A rollout
 * would change them host by host while nobody knows the old ones, and masters, agents and frameworks would lose each other.
 */
export function findLostSecrets(
    members: readonly Pick<PreparedHost, "config" | "before" | "seen">[],
): HostError | undefined {
    const first = members[0]?.config;
    if (first === undefined || quorumOf(first) === undefined) return undefined;
    if (members.some(({ before, config }) => before !== undefined || hasConsent(config, "secrets", "cluster")))
        return undefined;
    const secrets = members.map(({ config, seen }) => classifySecrets(config, seen));
    if (!secrets.includes("different") || secrets.includes("same")) return undefined;
    return new HostError(
        first.host,
        "preflight",
        "this site runs with secrets that are not in the stack's state: was Pulumi's state lost? Nothing was changed here",
        `pulumi-mesos adopt -s STACK; or, to regenerate all secrets and lose the running work, ${adviseConsent(first.cluster, "secrets", "cluster")}`,
    );
}
