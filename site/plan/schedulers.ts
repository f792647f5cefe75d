/** Plans the hosts of Marathon and Metronome. */
import { renderSwitches } from "../../clients/marathon/flags";
import { threadOptions } from "../../definitions/metronome/versions";
import { quoteUnitArgument } from "../../common/formats/systemd";
import { renderTemplate } from "../render/templates";
import type { SiteConfig } from "../schema";
import { isDnsName } from "./addresses";
import { certificateKeySecrets, serverCertificate, trustedAuthorities } from "./certificates";
import type { InstanceContext, PlanContext } from "./context";
import { enabledUnit, environmentFile, type Flags, managedDirectory, managedFile } from "./files";
import { type Host, resolveHosts, resolveMembers, sampleAgentNames } from "./hosts";
import { addressLauncher, launcherPath, maskingLauncher } from "./launchers";
import { makeHostSpec } from "./makeHostSpec";
import { withMarathonDefaults } from "./marathonDefaults";
import { tlsEnvironment, tlsFiles } from "./mesosTls";
import { tlsPaths } from "./paths";
import { principalSecret } from "./principals";
import { javaVariables, marathonCommand, schedulerInstall, schedulerProgram } from "./schedulerInstall";
import { secretMark, secretsIn } from "./secrets";
import type {
    ManagedFile,
    QuorumMember,
    SchedulerPlan,
    SchedulerService,
    SecretPlan,
    ServerPlan,
    SitePlan,
} from "./types";
import { zookeeperUrl } from "./zookeeper";

/** Schedulers that are configured by environment variables. The site's own frameworks have a settings file. */
type Kind = "marathon" | "metronome";
type MarathonConfig = NonNullable<SiteConfig["marathon"]>;
type MetronomeConfig = NonNullable<SiteConfig["metronome"]>;
/** Settings that both have. */
type SchedulerConfig = Pick<MarathonConfig, keyof MetronomeConfig & keyof MarathonConfig>;

const titles: Readonly<Record<Kind, string>> = { marathon: "Marathon", metronome: "Metronome" };

// The kind is also the name of the user in ZooKeeper and of Marathon's API.
const zookeeperSecret = (kind: Kind): string => `${kind}-zookeeper`;
const httpSecret = (kind: Kind): string => `${kind}-http`;
const keystoreSecret = (kind: Kind): string => `${kind}-keystore`;

/** Schedulers that the site itself runs. */
function managedSchedulers({ marathon, metronome }: SiteConfig): [Kind, SchedulerConfig][] {
    const all: [Kind, SchedulerConfig | undefined][] = [
        ["marathon", marathon],
        ["metronome", metronome],
    ];
    return all.flatMap(([kind, config]): [Kind, SchedulerConfig][] =>
        config?.members === undefined ? [] : [[kind, config]],
    );
}

const hasLogin = (kind: Kind, { marathon }: SiteConfig): boolean =>
    kind === "marathon" && marathon?.authentication === true;

export function schedulerSecrets(site: SiteConfig): SecretPlan[] {
    return managedSchedulers(site).flatMap(([kind, { tls }]) => [
        { name: zookeeperSecret(kind), length: 32 },
        ...(tls ? [{ name: keystoreSecret(kind), length: 32 }] : []),
        ...certificateKeySecrets(tls),
        ...(hasLogin(kind, site) ? [{ name: httpSecret(kind), length: 32 }] : []),
    ]);
}

/** The role that a scheduler registers with. @default - the first role of its principal */
export function schedulerRole(site: SiteConfig, config: Pick<SchedulerConfig, "role" | "principal">): string {
    return config.role ?? site.frameworks[config.principal]?.roles[0] ?? "*";
}

/** The user of tasks that name none. @default - the first user of the scheduler's principal */
export function schedulerUser(site: SiteConfig, config: Pick<SchedulerConfig, "user" | "principal">): string {
    return config.user ?? site.frameworks[config.principal]?.users[0] ?? "root";
}

export const schedulerPaths = (kind: Kind) => ({
    dir: `/etc/${kind}`,
    env: `/etc/${kind}/${kind}.env`,
    secrets: `/etc/${kind}/${kind}-secrets.env`,
    secret: `/etc/${kind}/mesos-secret`,
    certificate: `/etc/${kind}/tls-certificate.pem`,
    key: `/etc/${kind}/tls-key.pem`,
    authorities: `/etc/${kind}/tls-authorities.pem`,
    // For connections to Mesos. The files above are for the scheduler's own API.
    mesosTls: tlsPaths(`/etc/${kind}/mesos-`),
    // Java needs a keystore. It is created in memory when the service starts, readable by its user only.
    keystoreMaker: `/etc/${kind}/make-keystore`,
    keystore: `/run/${kind}/keystore.p12`,
    unit: `/etc/systemd/system/${kind}.service`,
});

function stateUrl(kind: Kind, config: SchedulerConfig, servers: readonly string[]): string {
    return zookeeperUrl(servers, config.zkPath, `${kind}:${secretMark(zookeeperSecret(kind))}@`);
}

const apiUrl = ({ tls, port }: SchedulerConfig, address: string): string =>
    `${tls === undefined ? "http" : "https"}://${address}:${port}`;

/** Marathon serves HTTPS if it has a keystore. Only without HTTP does the leader announce its HTTPS address. */
function marathonPorts({ tls, port }: MarathonConfig): Flags {
    if (tls === undefined) return { http_port: port };
    return {
        disable_http: "",
        https_port: port,
        ssl_keystore_path: schedulerPaths("marathon").keystore,
        ssl_keystore_password: secretMark(keystoreSecret("marathon")),
    };
}

/** Settings of the Play framework, in which a port that is not a number disables the protocol. */
function metronomePorts({ tls, port }: MetronomeConfig): Flags {
    if (tls === undefined) return { play_server_http_port: port };
    return {
        play_server_http_port: "disabled",
        play_server_https_port: port,
        play_server_https_keystore_path: schedulerPaths("metronome").keystore,
        play_server_https_keystore_type: "PKCS12",
        play_server_https_keystore_password: secretMark(keystoreSecret("metronome")),
    };
}

/** Marathon's flags. It reads MARATHON_NAME for --name; an empty value sets a boolean. */
export function marathonSettings(config: MarathonConfig, { site, address, servers }: InstanceContext): Flags {
    const { authentication, features = [] } = config;
    return {
        ...renderSwitches(config.settings),
        master: zookeeperUrl(servers, site.masters.zkPath),
        zk: stateUrl("marathon", config, servers),
        hostname: address,
        ...marathonPorts(config),
        framework_name: config.frameworkName,
        failover_timeout: config.failoverTimeoutSec,
        mesos_role: schedulerRole(site, config),
        mesos_user: schedulerUser(site, config),
        mesos_authentication: "",
        mesos_authentication_principal: config.principal,
        mesos_authentication_secret_file: schedulerPaths("marathon").secret,
        http_credentials: authentication ? `marathon:${secretMark(httpSecret("marathon"))}` : undefined,
        enable_features: features.length === 0 ? undefined : features.join(","),
        default_network_name: config.defaultNetworkName,
    };
}

/** Metronome's environment variables without the prefix METRONOME_. */
export function metronomeSettings(config: MetronomeConfig, { site, address, servers }: InstanceContext): Flags {
    return {
        ...config.settings,
        mesos_master_url: zookeeperUrl(servers, site.masters.zkPath),
        zk_url: stateUrl("metronome", config, servers),
        leader_election_hostname: address,
        web_ui_url: apiUrl(config, address),
        ...metronomePorts(config),
        framework_name: config.frameworkName,
        mesos_role: schedulerRole(site, config),
        mesos_user: schedulerUser(site, config),
        mesos_authentication_enabled: true,
        mesos_authentication_principal: config.principal,
        mesos_authentication_secret_file: schedulerPaths("metronome").secret,
    };
}

function instanceSettings(kind: Kind, instance: InstanceContext): Flags {
    const { marathon, metronome } = instance.site;
    if (kind === "marathon") return marathon ? marathonSettings(withMarathonDefaults(marathon), instance) : {};
    return metronome ? metronomeSettings(metronome, instance) : {};
}

/** Part of the service's description that is the same for all schedulers and frameworks. */
export function schedulerService(
    kind: SchedulerService["kind"],
    config: Pick<SchedulerConfig, "port" | "frameworkName" | "principal" | "user" | "zkPath">,
    { site, servers, masters }: PlanContext,
    members: readonly QuorumMember[],
): SchedulerService {
    return {
        kind,
        port: config.port,
        members,
        masters,
        frameworkName: config.frameworkName,
        principal: config.principal,
        user: schedulerUser(site, config),
        zookeeper: { servers, path: config.zkPath },
    };
}

/** What a server's keystore is made of, and the program that makes it. */
function keystoreFiles(kind: Kind, { tls, systemUser }: SchedulerConfig, host: string): Record<string, ManagedFile> {
    if (tls === undefined) return {};
    const paths = schedulerPaths(kind);
    const { certificate, key, ca } = serverCertificate(kind, tls, host);
    const password = kind === "marathon" ? "SSL_KEYSTORE_PASSWORD" : "PLAY_SERVER_HTTPS_KEYSTORE_PASSWORD";
    const values = { ...paths, kind, trusts: ca !== undefined, password: `${kind.toUpperCase()}_${password}` };
    return {
        [paths.certificate]: managedFile(certificate),
        [paths.key]: managedFile(key, "0600", systemUser),
        [paths.keystoreMaker]: managedFile(renderTemplate("make-keystore", values), "0755"),
        ...(ca !== undefined && { [paths.authorities]: managedFile(ca) }),
    };
}

/** Both are started by scripts that read JAVA_OPTS (sbt-native-packager). */
function javaOptions(kind: Kind, config: SchedulerConfig): string | undefined {
    const { heapMiB, tarball, image, packageFile } = config;
    const source = (tarball ?? image ?? packageFile)?.source ?? config.package.version ?? "";
    const options = [...(kind === "metronome" ? threadOptions(source) : []), ...config.javaOptions];
    const all = heapMiB === undefined ? options : [`-Xmx${heapMiB}m`, ...options];
    return all.length === 0 ? undefined : all.join(" ");
}

/** Environment files. Secrets are in a file of their own, because a preview hides every file that contains one. */
function environmentFiles(
    kind: Kind,
    config: SchedulerConfig,
    { site, servers }: PlanContext,
    host: Host,
): Record<string, ManagedFile> {
    const { address } = host;
    const paths = schedulerPaths(kind);
    const settings = Object.entries(instanceSettings(kind, { site, address, servers }));
    const isSecret = ([, value]: (typeof settings)[number]): boolean => secretsIn(String(value)).length > 0;
    const plain = Object.fromEntries(settings.filter((setting) => !isSecret(setting)));
    const secret = Object.fromEntries(settings.filter(isSecret));
    const variables = {
        // The masters connect back to Mesos' library, which would otherwise choose a random port.
        LIBPROCESS_IP: address,
        LIBPROCESS_ADVERTISE_IP: address,
        LIBPROCESS_PORT: config.libprocessPort,
        JAVA_OPTS: javaOptions(kind, config),
        ...javaVariables(kind, config, site, host),
        ...tlsEnvironment(site, paths.mesosTls),
    };
    const program = schedulerProgram(kind, config) ?? titles[kind];
    return {
        [paths.env]: environmentFile(program, kind, plain, variables),
        [paths.secrets]: environmentFile(program, kind, secret),
    };
}

function planScheduler(context: PlanContext, kind: Kind, config: SchedulerConfig): SchedulerPlan {
    const { site, hosts } = context;
    const members = resolveMembers(config.members ?? [], hosts);
    const paths = schedulerPaths(kind);
    const launcher = maskingLauncher(
        kind,
        config.systemUser,
        [
            principalSecret(config.principal),
            zookeeperSecret(kind),
            ...(config.tls ? [keystoreSecret(kind)] : []),
            ...(hasLogin(kind, site) ? [httpSecret(kind)] : []),
        ],
        config.logDefinitions !== true,
    );
    const program = schedulerProgram(kind, config);
    const unitFiles = ({ address }: Host): Record<string, ManagedFile> => {
        const needsAddress = isDnsName(address) && config.mesosDriver !== "http";
        const resolver = needsAddress ? addressLauncher(kind, ["LIBPROCESS_IP", "LIBPROCESS_ADVERTISE_IP"]) : {};
        const unit = renderTemplate("scheduler.service", {
            ...config,
            launch: [launcherPath(kind), ...Object.keys(resolver)].join(" "),
            command: program === undefined ? marathonCommand : quoteUnitArgument(program),
            title: titles[kind],
            environmentFiles: [paths.env, paths.secrets],
            kind,
            before: config.tls && paths.keystoreMaker,
        });
        return { ...resolver, [paths.unit]: managedFile(unit) };
    };
    const secretFile = {
        // Read as it is: a newline would become part of the secret.
        [paths.secret]: managedFile(secretMark(principalSecret(config.principal)), "0600", config.systemUser),
    };
    // Marathon's own HTTP and TCP health checks connect to an agent by its registered name.
    const names = kind === "marathon" ? sampleAgentNames(site, hosts) : undefined;
    const ca = trustedAuthorities(config.tls);
    const service = { ...schedulerService(kind, config, context, members), tls: config.tls && { ca } };
    return {
        kind,
        urls: members.map(({ address }) => apiUrl(config, address)),
        ca,
        stateOwner: { user: kind, secret: zookeeperSecret(kind) },
        login: hasLogin(kind, site) ? { user: kind, secret: httpSecret(kind) } : undefined,
        members: resolveHosts(config.members ?? [], hosts).map((host) => {
            const install = schedulerInstall(kind, config, context, host);
            const files = {
                ...environmentFiles(kind, config, context, host),
                ...keystoreFiles(kind, config, host.name),
                ...tlsFiles(site, host.name, paths.mesosTls, config.systemUser),
                ...secretFile,
                ...unitFiles(host),
                ...launcher.files,
            };
            return makeHostSpec(host, {
                rollout: { tier: kind, healthTimeoutSec: config.healthTimeoutSec },
                preflight: { unsupported: install.unsupported, names },
                packages: [...install.packages, ...(config.tls ? [{ name: "openssl" }] : [])],
                artifacts: install.artifacts,
                repositoryKey: install.repositoryKey,
                users: [{ name: config.systemUser }],
                directories: { [paths.dir]: managedDirectory(), ...launcher.directories },
                files: { ...files, ...install.files },
                units: { [`${kind}.service`]: enabledUnit(Object.keys(files)) },
                service,
            });
        }),
    };
}

export function planSchedulers(context: PlanContext): SchedulerPlan[] {
    return managedSchedulers(context.site).map(([kind, config]) => planScheduler(context, kind, config));
}

/** How to connect to Marathon or Metronome, whether the site runs it or uses an existing one. */
export function schedulerServer(kind: Kind, site: SiteConfig, plan: Pick<SitePlan, "schedulers">): ServerPlan {
    const managed = plan.schedulers.find((scheduler) => scheduler.kind === kind);
    if (managed !== undefined) {
        const { urls, ca, login } = managed;
        return { urls, ca, user: login?.user, passwordSecret: login?.secret };
    }
    const { urls = [], ca, user, passwordSecret } = site[kind]?.existing ?? {};
    return { urls, ca, user, passwordSecret };
}
