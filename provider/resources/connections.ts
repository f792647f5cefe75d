/** One connection per server for all resources: they share its bundled reads, its event stream and its limits. */
import { readFileSync } from "node:fs";
import pLimit from "p-limit";
import { resolveLocalPath } from "../../clients/localPath";
import type { Endpoint, HttpTimeouts } from "../../clients/http/group";
import { askBalancers as askRealBalancers } from "../../clients/marathon/serving";
import type { LockPatience } from "../../clients/marathon/changes";
import { MarathonClient } from "../../clients/marathon/client";
import { DeploymentWatch } from "../../clients/marathon/deploymentWatch";
import { HttpMesosClient, type OperatorApi } from "../../clients/mesos/client";
import { changeInTurn } from "../../clients/mesos/maintenance";
import type { Agent } from "../../clients/mesos/operator";
import { MetronomeClient } from "../../clients/metronome/client";
import { formatCommand } from "../../common/commandText";
import { UserError } from "../../common/errors";
import { omitUndefined } from "../../common/json";
import { SharedReads } from "../../common/sharedReads";
import type { Path, Properties } from "../wire";
import { readLiveAgents } from "./liveAgents";
import { type MarathonConnection, type MarathonDependencies, parseServer, type ServerInputs } from "./marathonServer";
import { type MastersInputs, mastersOf, type OperatorDependencies } from "./mesosOperator";
import type { MetronomeDependencies } from "./metronome";
import { MetronomePreview } from "./metronomePreview";

/** Our deployments at a time. Marathon allows 100 by default, and others deploy as well. */
const MAX_DEPLOYMENTS = 60;
const RUN_TIMEOUT_MS = 600_000;
/** A preview works without the masters and Metronome, so it does not wait long for them. */
const AGENTS_TIMEOUT_MS = 5000;
const JOBS_TIMEOUT_MS = 5000;
const PROBE_TIMEOUT_MS = 5000;

export interface Timeouts {
    readonly http?: HttpTimeouts;
    readonly locks?: LockPatience;
    readonly pollMs?: number;
    readonly restMs?: number;
    readonly runTimeoutMs?: number;
}

export type ServerName = "marathon" | "metronome" | "masters";

/** What `pulumi config set mesos:NAME` has set: for imports, which have no inputs of their own. */
export type PluginConfig = Readonly<Record<string, string>>;

export function readPluginConfig(config: Properties): PluginConfig {
    return Object.fromEntries(
        Object.entries(config).filter((entry): entry is [string, string] => typeof entry[1] === "string"),
    );
}

/** The value of a key, created when it is first needed. */
export function getOrCreate<T>(values: Map<string, T>, key: string, create: () => T): T {
    const value = values.get(key) ?? create();
    values.set(key, value);
    return value;
}

/** @throws {UserError} when the file cannot be read */
function readCertificates(file: string): string {
    try {
        return readFileSync(resolveLocalPath(file), "utf8");
    } catch (error) {
        throw new UserError(`certificates of authorities cannot be read: ${(error as Error).message}`);
    }
}

/** Without a declared bastion, the user's SSH configuration decides. */
const addRoute = (endpoint: Endpoint): Endpoint => ({ ...endpoint, route: endpoint.route ?? {} });

/** Inputs that say where a server is, and the paths of the secrets in them. */
export interface ConfiguredInputs {
    readonly inputs: Properties;
    readonly secrets: readonly Path[];
}

export type Dependencies = MarathonDependencies & MetronomeDependencies & OperatorDependencies;

export class Connections implements Dependencies {
    public readonly runTimeoutMs: number;
    private config: PluginConfig = {};
    private readonly marathons = new Map<string, MarathonConnection>();
    private readonly metronomes = new Map<string, MetronomeClient>();
    private readonly metronomePreviews = new Map<string, MetronomePreview>();
    private readonly operators = new Map<string, OperatorApi>();
    private readonly probes = new SharedReads<boolean>();
    private readonly liveAgents = new Map<string, Promise<readonly Agent[] | undefined>>();

    public constructor(
        private readonly timeouts: Timeouts = {},
        public readonly askBalancers = askRealBalancers,
    ) {
        this.runTimeoutMs = timeouts.runTimeoutMs ?? RUN_TIMEOUT_MS;
    }

    public configure(config: PluginConfig): void {
        this.config = config;
    }

    /** The environment comes first, because an import uses the configuration of the last up. */
    private readSetting(name: string): string | undefined {
        const variable = `PULUMI_MESOS_${name.replace(/(?=[A-Z])/, "_").toUpperCase()}`;
        return process.env[variable] ?? this.config[name];
    }

    private configuredEndpoint(name: ServerName): Endpoint {
        const urls = this.readSetting(name);
        if (urls === undefined)
            throw new UserError(
                `the plugin does not know where ${name === "masters" ? "the masters are" : `${name} is`}\n  fix: ${formatCommand("config set")} mesos:${name} http://HOST:PORT, and up; or PULUMI_MESOS_${name.toUpperCase()}=http://HOST:PORT in the environment`,
            );
        const [username = "", ...password] = (this.readSetting(`${name}Credentials`) ?? "").split(":");
        const caFile = this.readSetting(`${name}Ca`);
        return {
            urls: urls.split(",").map((url) => url.trim()),
            username: username === "" ? undefined : username,
            password: username === "" ? undefined : password.join(":"),
            ca: caFile === undefined ? undefined : readCertificates(caFile),
        };
    }

    /** The configured server of an import, as a program would declare it: from then on it is in the state. */
    public configuredInputs(name: ServerName): ConfiguredInputs {
        if (name === "masters") {
            const { masters, operator, tls } = this.resolveMasters(undefined);
            const inputs = omitUndefined({
                masters: masters.map((master) => ({ ...master })),
                operator: operator && { ...operator },
                tls: tls && { ...tls },
            });
            return { inputs, secrets: [["operator", "secret"]] };
        }
        const { urls, username, password, ca } = this.configuredEndpoint(name);
        const server = omitUndefined({ urls: [...urls], username, password, ca });
        return { inputs: { server }, secrets: [["server", "password"]] };
    }

    public connectMarathon(server: ServerInputs | undefined): MarathonConnection {
        const endpoint = addRoute(server ?? this.configuredEndpoint("marathon"));
        const { http, locks, pollMs, restMs } = this.timeouts;
        const key = JSON.stringify([endpoint.urls, endpoint.username, endpoint.password, endpoint.ca, endpoint.route]);
        return getOrCreate(this.marathons, key, () => {
            const client = new MarathonClient(endpoint, http, locks);
            return {
                client,
                watch: new DeploymentWatch(client, pollMs, restMs),
                limitDeployments: pLimit(MAX_DEPLOYMENTS),
            };
        });
    }

    public connectMetronome(server: Endpoint | undefined): MetronomeClient {
        const endpoint = addRoute(server ?? this.configuredEndpoint("metronome"));
        return getOrCreate(
            this.metronomes,
            JSON.stringify(endpoint),
            () => new MetronomeClient(endpoint, this.timeouts.http),
        );
    }

    public previewMetronome(server: Endpoint | undefined): MetronomePreview {
        const listJobs = async () => this.connectMetronome(server).tryListJobs(JOBS_TIMEOUT_MS);
        return getOrCreate(this.metronomePreviews, JSON.stringify(server ?? {}), () => new MetronomePreview(listJobs));
    }

    private resolveMasters(inputs: MastersInputs | undefined): MastersInputs {
        if (inputs !== undefined) return inputs;
        const { urls, username, password = "", ca } = this.configuredEndpoint("masters");
        const isSecure = urls.some((url) => url.startsWith("https:"));
        if (isSecure && ca === undefined)
            throw new UserError(
                `the authority that has signed the masters' certificates is not configured\n  fix: ${formatCommand("config set")} mesos:mastersCa FILE, its certificates as PEM; or PULUMI_MESOS_MASTERS_CA=FILE in the environment`,
            );
        return {
            masters: urls.map((url) => {
                const { hostname, port } = new URL(url);
                return { name: hostname, address: hostname, port: Number(port === "" ? 5050 : port) };
            }),
            operator: username === undefined ? undefined : { principal: username, secret: password },
            tls: isSecure && ca !== undefined ? { mode: "required", ca } : undefined,
        };
    }

    public readonly connectMasters = (inputs: MastersInputs | undefined): OperatorApi => {
        const { masters, operator, connection: route = {}, tls } = this.resolveMasters(inputs);
        const key = JSON.stringify([masters, operator, tls, route]);
        return getOrCreate(this.operators, key, () => new HttpMesosClient(masters, operator, { route, tls }));
    };

    /** Whether a server answers now, and accepts the login. It does not wait for a leader. @param access inputs of a resource */
    public isServing(name: ServerName, access: Properties): Promise<boolean> {
        const [server, masters] = [parseServer(access["server"]), mastersOf(access)];
        const probe = async (): Promise<boolean> => {
            if (name === "metronome") return this.connectMetronome(server).isServing(PROBE_TIMEOUT_MS);
            const answer =
                name === "marathon"
                    ? this.connectMarathon(server).client.http.tryGet("/v2/info", PROBE_TIMEOUT_MS)
                    : this.connectMasters(masters).callOperatorApi("GET_VERSION", {});
            return (await answer) !== undefined;
        };
        return this.probes.read(JSON.stringify([name, server, masters]), () => probe().catch(() => false));
    }

    public readLiveAgents(inputs: MastersInputs): Promise<readonly Agent[] | undefined> {
        return getOrCreate(this.liveAgents, JSON.stringify(inputs.masters), () =>
            readLiveAgents(this.connectMasters(inputs), AGENTS_TIMEOUT_MS),
        );
    }

    public readonly runExclusively = <T>(inputs: MastersInputs | undefined, work: () => Promise<T>): Promise<T> =>
        changeInTurn(this.resolveMasters(inputs).masters, work);
}
