/** The team's public keys on one host. */
import { loginUser } from "../../clients/ssh/arguments";
import type { Connection } from "../../clients/ssh/connection";
import { fingerprintOf } from "../../clients/ssh/knownHosts";
import { findLoginKey, type Ssh } from "../../clients/ssh/ssh";
import { HostError } from "../../common/errors";
import { runOnHost, toPython } from "./library";

const STEP = "SSH keys";

/** `TYPE BASE64`, by the name of the owner. */
export type Keys = Readonly<Record<string, string>>;

export interface KeyHost {
    readonly connection: Connection;
    /** Nova's id. @default - a registered host */
    readonly instance?: string;
    /** It is not contacted. @default false */
    readonly offline?: boolean;
}

export interface DeclaredKeys {
    readonly keys: Keys;
    /** They are removed whoever has added them. @default - none */
    readonly revoked?: Keys;
}

interface KeyRequest extends DeclaredKeys {
    /** The keys that the site gave to cloud-init are removed too, unless they are among `keys`. */
    readonly ownsFirstKeys: boolean;
    readonly isDryRun: boolean;
}

interface RemovedKey {
    readonly name: string;
    readonly key: string;
    /** Another line still lets it in. */
    readonly isAdmitted: boolean;
}

export interface KeyChanges {
    readonly file: string;
    /** Names. */
    readonly added: readonly string[];
    readonly removed: readonly RemovedKey[];
    /** Keys that the site has removed at any time, but that somebody else's line still admits. */
    readonly lingering: readonly { readonly name: string; readonly file: string }[];
}

/** Every method throws a {@link HostError} when the host cannot be reached or changed. */
export class AuthorizedKeysFile {
    public constructor(
        private readonly ssh: Ssh,
        private readonly cluster: string,
        public readonly host: string,
        private readonly target: KeyHost,
    ) {}

    private async send({ keys, revoked = {}, ownsFirstKeys, isDryRun }: KeyRequest): Promise<KeyChanges> {
        const { connection } = this.target;
        const request = { keys, revoked, ownsFirstKeys, isDryRun, cluster: this.cluster, user: loginUser(connection) };
        const code = `answer_keys(${toPython(request)})`;
        const options = { modules: ["host_keys"], code, step: STEP, timeoutSec: 60 } as const;
        const answer = (await runOnHost(this.ssh, this.host, connection, options)) as KeyChanges | { fault: string };
        if ("fault" in answer) throw new HostError(this.host, STEP, answer.fault);
        return answer;
    }

    /** The key with which this run logs in, if the changes would lock it out. */
    private async findOwnKey({ removed }: KeyChanges): Promise<RemovedKey | undefined> {
        const lost = removed.filter(({ isAdmitted }) => !isAdmitted);
        if (lost.length === 0) return undefined;
        const fingerprint = await findLoginKey(this.host, this.target.connection, STEP);
        return lost.find(({ key }) => fingerprintOf(key).split(" ")[0] === fingerprint);
    }

    public compare(declared: DeclaredKeys): Promise<KeyChanges> {
        return this.send({ ...declared, ownsFirstKeys: this.target.instance !== undefined, isDryRun: true });
    }

    public async findRefusal(changes: KeyChanges): Promise<HostError | undefined> {
        const own = await this.findOwnKey(changes);
        if (own === undefined) return undefined;
        return new HostError(
            this.host,
            STEP,
            `this run logs in with the key of ${own.name}, ${fingerprintOf(own.key)}, and would lock itself out by removing it`,
            "keep the key in ssh.authorizedKeys for now, and remove it in a run that logs in with another declared key",
        );
    }

    public async update(declared: DeclaredKeys): Promise<KeyChanges> {
        const changes = await this.compare(declared);
        if (changes.added.length + changes.removed.length === 0) return changes;
        const refusal = await this.findRefusal(changes);
        if (refusal !== undefined) throw refusal;
        return this.send({ ...declared, ownsFirstKeys: this.target.instance !== undefined, isDryRun: false });
    }

    /** Removes the keys that `update` has added. @returns the name of the run's own key, if that has to stay */
    public async clear(): Promise<string | undefined> {
        const own = await this.findOwnKey(await this.send({ keys: {}, ownsFirstKeys: false, isDryRun: true }));
        await this.send({ keys: own ? { [own.name]: own.key } : {}, ownsFirstKeys: false, isDryRun: false });
        return own?.name;
    }
}
