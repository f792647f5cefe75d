/**
 * Finds the credentials of an OpenStack project in clouds.yaml or in variables `OS_*`.
 *
 * The rules are those of openstacksdk. Where the OpenStack plugin for Pulumi (gophercloud) has others, its rules decide which project is
 * meant, because it creates the machines: a variable counts only where clouds.yaml has no value.
 */
import { UserError } from "../../common/errors";
import { asObject, asString, type JsonObject } from "../../common/json";
import { currentEnvironment, type Environment, findDefaultRegion, readCloud } from "./cloudFiles";

/** A project in a region, without secrets, so that it can be in the state. */
export interface CloudRef {
    readonly cloud?: string;
    readonly authUrl?: string;
    readonly tenant?: string;
    /** Empty for a site that was deployed without one: neither `OS_REGION_NAME` nor `regions` applies to it. */
    readonly region?: string;
}

/** Contains secrets: never log it, nor return it to the engine. */
export interface CloudSettings {
    readonly authUrl: string;
    /** Body of Keystone's `POST /v3/auth/tokens`. */
    readonly request: unknown;
    readonly region?: string;
    readonly endpointType: string;
    readonly caFile?: string;
    /** Client certificate and key, PEM files. */
    readonly certFile?: string;
    readonly keyFile?: string;
    /** Whether to verify certificates. */
    readonly verify: boolean;
    /** The project that the OpenStack plugin uses. @default - the one of `request` */
    readonly pluginProject?: PluginProject;
    /** What to add to the message if Keystone refuses the login. @default - nothing */
    readonly loginAdvice?: string;
}

/** The plugin prefers an id to a name. */
export interface PluginProject {
    readonly id?: string;
    readonly name?: string;
    /** What names the project. */
    readonly cause: string;
    readonly fix: string;
}

/** Settings in the `auth` of clouds.yaml, each with the variables that replace a missing one; the last variable wins. */
const AUTH_SETTINGS: Readonly<Record<string, readonly string[]>> = {
    auth_url: ["OS_AUTH_URL"],
    username: ["OS_USERNAME"],
    user_id: ["OS_USER_ID"],
    password: ["OS_PASSWORD"],
    token: ["OS_TOKEN", "OS_AUTH_TOKEN"],
    project_id: ["OS_TENANT_ID", "OS_PROJECT_ID"],
    project_name: ["OS_TENANT_NAME", "OS_PROJECT_NAME"],
    domain_id: ["OS_DOMAIN_ID"],
    domain_name: ["OS_DOMAIN_NAME"],
    default_domain: ["OS_DEFAULT_DOMAIN"],
    user_domain_id: ["OS_USER_DOMAIN_ID"],
    user_domain_name: ["OS_USER_DOMAIN_NAME"],
    project_domain_id: ["OS_PROJECT_DOMAIN_ID"],
    project_domain_name: ["OS_PROJECT_DOMAIN_NAME"],
    application_credential_id: ["OS_APPLICATION_CREDENTIAL_ID"],
    application_credential_name: ["OS_APPLICATION_CREDENTIAL_NAME"],
    application_credential_secret: ["OS_APPLICATION_CREDENTIAL_SECRET"],
    trust_id: ["OS_TRUST_ID"],
};

/** Older names of settings in clouds.yaml. */
const ALIASES: Readonly<Record<string, readonly string[]>> = {
    project_id: ["tenant_id"],
    project_name: ["tenant_name"],
    token: ["auth_token"],
};

type Auth = Readonly<Partial<Record<string, string>>>;

/** @returns undefined for a missing or empty value */
function textOrUndefined(value: unknown): string | undefined {
    return typeof value === "string" && value !== "" ? value : undefined;
}

/** openstacksdk also accepts these settings beside `auth`, where they win. */
function readAuth(cloud: JsonObject): Auth {
    const auth = asObject(cloud["auth"]);
    const read = (name: string): string | undefined =>
        [name, ...(ALIASES[name] ?? [])]
            .flatMap((key) => [cloud[key], cloud[key.replaceAll("_", "-")], auth[key], auth[key.replaceAll("_", "-")]])
            .map(textOrUndefined)
            .find((value) => value !== undefined);
    return Object.fromEntries(Object.keys(AUTH_SETTINGS).map((name) => [name, read(name)]));
}

const readVariable = (env: Environment["env"], names: readonly string[]): string | undefined =>
    names.findLast((name) => env[name]);

function fillFromVariables(auth: Auth, env: Environment["env"]): Auth {
    const filled = Object.entries(AUTH_SETTINGS).map(([name, variables]) => {
        const variable = readVariable(env, variables);
        return [name, auth[name] ?? (variable && env[variable])];
    });
    return Object.fromEntries(filled) as Auth;
}

function formatDomain(auth: Auth, owner: "user" | "project"): object {
    const id = auth[`${owner}_domain_id`];
    const name = auth[`${owner}_domain_name`];
    if (id !== undefined) return { id };
    if (name !== undefined) return { name };
    if (auth["domain_id"] !== undefined) return { id: auth["domain_id"] };
    if (auth["domain_name"] !== undefined) return { name: auth["domain_name"] };
    return { id: auth["default_domain"] ?? "default" };
}

/** A user or a project, by its id or by its name and domain. */
function formatOwner(auth: Auth, owner: "user" | "project", name: string | undefined): object {
    const id = auth[`${owner}_id`];
    return id === undefined ? { name, domain: formatDomain(auth, owner) } : { id };
}

function formatScope(auth: Auth): object {
    const { trust_id: trust, project_id: id, project_name: name } = auth;
    // The trust names the project.
    if (trust !== undefined) return { "OS-TRUST:trust": { id: trust } };
    return id === undefined && name === undefined ? {} : { project: formatOwner(auth, "project", name) };
}

function formatAuthRequest(auth: Auth): unknown {
    const { password, token, application_credential_id: id, application_credential_secret: secret } = auth;
    if (secret !== undefined) {
        const credential =
            id === undefined
                ? { name: auth["application_credential_name"], user: formatOwner(auth, "user", auth["username"]) }
                : { id };
        const identity = { methods: ["application_credential"], application_credential: { ...credential, secret } };
        // No scope: the credential belongs to one project.
        return { auth: { identity } };
    }
    const scope = formatScope(auth);
    if (token !== undefined) return { auth: { identity: { methods: ["token"], token: { id: token } }, scope } };
    const user = { ...formatOwner(auth, "user", auth["username"]), password };
    return { auth: { identity: { methods: ["password"], password: { user } }, scope } };
}

/**
 * The plugin reads clouds.yaml itself if the stack file or `OS_CLOUD` names a cloud. Then it ignores the project's name in the stack file,
 * and an id in a variable takes precedence over a name in clouds.yaml.
 */
function findPluginProject({ cloud: declared }: CloudRef, environment: Environment): PluginProject | undefined {
    const { env } = environment;
    const name = declared ?? env["OS_CLOUD"];
    if (!name) return undefined;
    const ofVariable = declared === undefined ? { cause: `OS_CLOUD is ${name}`, fix: "unset OS_CLOUD" } : undefined;
    let auth: Auth;
    try {
        auth = readAuth(readCloud(name, undefined, environment));
    } catch (error) {
        if (ofVariable !== undefined) return ofVariable;
        throw error;
    }
    // These belong to one project.
    if (fillFromVariables(auth, env)["application_credential_secret"] !== undefined) return undefined;
    const { project_id: id, project_name: projectName } = auth;
    const variable = readVariable(env, AUTH_SETTINGS["project_id"] ?? []);
    if (id === undefined && variable !== undefined)
        return { id: env[variable], cause: `${variable} is ${env[variable]}`, fix: `unset ${variable}` };
    const ofCloud = {
        cause: `clouds.yaml names it for the cloud ${name}`,
        fix: "add a cloud with the right project_name to clouds.yaml, and name that cloud in the stack file",
    };
    return { id, name: projectName ?? fillFromVariables(auth, env)["project_name"], ...(ofVariable ?? ofCloud) };
}

export interface DomainUse {
    /** The login names a user or a project, but not its domain. */
    readonly needsDefault: boolean;
    /** gophercloud refuses a password with both a user's id and a domain. */
    readonly refusesDefault: boolean;
}

/**
 * How `OS_DEFAULT_DOMAIN` affects the OpenStack plugin's login to a cloud of clouds.yaml. Without that variable, it has no default
 * domain (`setDomainIfNeeded` in gophercloud's clientconfig).
 * @throws {UserError} when there is no such cloud
 */
export function findDomainUse(name: string, region: string | undefined, environment: Environment): DomainUse {
    const auth = fillFromVariables(readAuth(readCloud(name, region, environment)), environment.env);
    const has = (...settings: readonly string[]): boolean => settings.some((setting) => auth[setting] !== undefined);
    if (has("domain_id", "domain_name", "default_domain")) return { needsDefault: false, refusesDefault: false };
    const isUserLogin = !has("token", "application_credential_id");
    const userNeeds = isUserLogin && has("username") && !has("user_domain_id", "user_domain_name");
    const projectNeeds =
        has("project_name") &&
        !has("project_id", "project_domain_id", "project_domain_name", "application_credential_secret");
    return {
        needsDefault: userNeeds || projectNeeds,
        refusesDefault: isUserLogin && has("user_id") && has("password"),
    };
}

/** The values of `auth_type` that gophercloud implements. */
const SUPPORTED_AUTH_TYPE = /^(v[23])?(password|token|applicationcredential)$/;

/**
 * Kerberos, OpenID Connect and other logins need a client that has them, which can issue a token. The advice is one line, because a
 * preview shows no more.
 */
function adviseToken(cloud: JsonObject, auth: Auth, env: Environment["env"]): string | undefined {
    const declared = textOrUndefined(cloud["auth_type"]);
    const type = declared ?? textOrUndefined(env["OS_AUTH_TYPE"]);
    if (type === undefined || SUPPORTED_AUTH_TYPE.test(type)) return undefined;
    const setting = declared === undefined ? `OS_AUTH_TYPE=${type}` : `auth_type ${type} in clouds.yaml`;
    const need = auth["token"] === undefined ? "a token" : "a token that has not expired";
    return `${setting} needs ${need}: export OS_TOKEN="$(openstack token issue -f value -c id)"`;
}

/** Keystone's URL with its version. */
const formatAuthUrl = (url: string): string => `${url.replace(/\/+$/, "").replace(/\/v3$/, "")}/v3`;

/**
 * A shell keeps the carriage returns of an openrc file in the values. Removing them here would not help the OpenStack plugin, and the
 * shell may have skipped other lines.
 *
 * @param used values that the login needs
 */
function refuseCarriageReturns(used: readonly unknown[], env: Environment["env"]): void {
    const names = Object.keys(env).filter((name) => name.startsWith("OS_") && env[name]?.endsWith("\r"));
    if (names.some((name) => used.includes(env[name])))
        throw new UserError(
            `there is a carriage return at the end of ${names.sort().join(", ")}: the openrc file has Windows line ends\n  fix: tr -d '\\r' <FILE >openrc.sh, and source that in a new shell`,
        );
}

/** @throws {UserError} when something is missing; the message never contains a secret */
export function readCloudSettings(ref: CloudRef, environment = currentEnvironment()): CloudSettings {
    const { env } = environment;
    const cloudName = ref.cloud ?? (ref.authUrl === undefined ? env["OS_CLOUD"] || undefined : undefined);
    const requestedRegion = textOrUndefined(ref.region ?? env["OS_REGION_NAME"]);
    refuseCarriageReturns([cloudName, requestedRegion], env);
    const cloud = cloudName === undefined ? {} : readCloud(cloudName, requestedRegion, environment);
    const declared = readAuth(cloud);
    // The name of the project, in the stack file or in clouds.yaml, says more than an id that the shell still has.
    const projectName = ref.tenant ?? declared["project_name"];
    const filled = fillFromVariables(declared, env);
    const auth: Auth =
        projectName === undefined
            ? filled
            : {
                  ...filled,
                  project_name: projectName,
                  project_id: ref.tenant === undefined ? declared["project_id"] : undefined,
              };
    const authUrl = ref.authUrl ?? auth["auth_url"];
    refuseCarriageReturns(Object.values({ ...auth, auth_url: authUrl }), env);
    if (authUrl === undefined)
        throw new UserError("the address of Keystone is missing: set auth_url in clouds.yaml, or OS_AUTH_URL");
    // A password is tried whatever `auth_type` says, as the OpenStack plugin does.
    const loginAdvice = adviseToken(cloud, auth, env);
    if ((auth["password"] ?? auth["application_credential_secret"] ?? auth["token"]) === undefined)
        throw new UserError(loginAdvice ?? "there are no credentials, neither in clouds.yaml nor in variables OS_*");
    const endpointType = cloud["interface"] ?? cloud["endpoint_type"] ?? env["OS_INTERFACE"] ?? env["OS_ENDPOINT_TYPE"];
    return {
        authUrl: formatAuthUrl(authUrl),
        request: formatAuthRequest(auth),
        region:
            requestedRegion ?? (ref.region === "" ? textOrUndefined(cloud["region_name"]) : findDefaultRegion(cloud)),
        endpointType: (textOrUndefined(endpointType) ?? "public").replace(/URL$/, ""),
        caFile: textOrUndefined(cloud["cacert"] ?? env["OS_CACERT"]),
        certFile: textOrUndefined(cloud["cert"] ?? env["OS_CERT"]),
        keyFile: textOrUndefined(cloud["key"] ?? env["OS_KEY"]),
        verify:
            cloud["verify"] === undefined
                ? !/^(1|true|yes)$/i.test(env["OS_INSECURE"] ?? "")
                : !/^(false|no?|off)$/i.test(asString(cloud["verify"])),
        pluginProject: findPluginProject(ref, environment),
        loginAdvice,
    };
}
