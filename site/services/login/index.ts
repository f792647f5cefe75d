/** Logins for the site's pages: oauth2-proxy on each load balancer. */
import type { BalancedPages } from "../../../programs/discovery/settings";
import type { LoginFile } from "../../../programs/login/settings";
import { FORWARDED } from "../../../programs/pages/settings";
import { renderTemplate } from "../../render/templates";
import type { SiteConfig } from "../../schema";
import type { Alert } from "../monitoring/alerts";
import type { PlanContext } from "../../plan/context";
import { enabledUnit, jsonFile, managedDirectory, managedFile, programFile, unitPath } from "../../plan/files";
import { resolveHosts, resolveMembers } from "../../plan/hosts";
import { makeHostSpec } from "../../plan/makeHostSpec";
import { domainUrl } from "../../plan/pages";
import { HAPROXY_DIR } from "../../plan/paths";
import { secretMark } from "../../plan/secrets";
import { nodeCommand, releaseArtifact, releaseDir } from "../../plan/systems";
import type { HostSpec, SecretPlan } from "../../plan/types";
import { type Placement, readOnly } from "../../ports";
import type { CoreService } from "../service";

type LoginConfig = NonNullable<NonNullable<SiteConfig["pages"]>["login"]>;

const UNIT = "pulumi-mesos-login";
/** It can claim any name towards the pages, as HAProxy can. No other user may reach the sockets between the two. */
const USER = "haproxy";
const CLIENT_SECRET = "login-client-secret";
const COOKIE_SECRET = "login-cookie-secret";

const paths = {
    program: "/usr/local/lib/pulumi-mesos/login.js",
    settings: "/etc/pulumi-mesos/login.json",
    config: "/etc/pulumi-mesos/login.cfg",
    routes: "/etc/pulumi-mesos/login-routes.yaml",
    authorities: "/etc/pulumi-mesos/login-authorities.pem",
    clientSecret: `/etc/pulumi-mesos/${CLIENT_SECRET}`,
    cookieSecret: `/etc/pulumi-mesos/${COOKIE_SECRET}`,
};

/** SELinux lets HAProxy use only the sockets in a folder with its own label. */
export const loginSockets: NonNullable<BalancedPages["login"]> = {
    proxySocket: `${HAPROXY_DIR}/proxy.sock`,
    pagesSocket: `${HAPROXY_DIR}/pages.sock`,
};

const loginSecrets = ({ pages }: SiteConfig): SecretPlan[] =>
    pages?.login === undefined
        ? []
        : [
              { name: CLIENT_SECRET, length: 0, given: true, format: "line" },
              { name: COOKIE_SECRET, length: 32 },
          ];

const loginAlerts: readonly Alert[] = [
    {
        alert: "LoginProxyDown",
        severity: "warning",
        expr: 'up{job="login"} == 0 or (login_proxy_up == 0 and login_issuer_up == 1)',
        summary: "the login proxy on {{ $labels.instance }} is down, so people cannot open the site's pages there",
        runbook: "logins",
    },
    {
        alert: "LoginIssuerDown",
        severity: "warning",
        expr: "login_issuer_up == 0",
        summary:
            "the login proxy on {{ $labels.instance }} cannot use the OpenID Connect issuer; tokens and running work are not affected",
        runbook: "logins",
    },
];

const NOTICE = "# Written by pulumi-mesos from the stack file: changes by hand are undone.\n";

/** oauth2-proxy's "alpha configuration". Only this form can encode each group, and it must then name the issuer and the sockets too. */
function renderRoutes(login: LoginConfig): string {
    const provider = {
        id: "issuer",
        provider: "oidc",
        clientID: login.clientId,
        clientSecretFile: paths.clientSecret,
        caFiles: login.ca === undefined ? [] : [paths.authorities],
        scope: login.scope,
        code_challenge_method: "S256",
        loginURLParameters: [{ name: "approval_prompt", default: ["auto"] }],
        oidcConfig: {
            issuerURL: login.issuer,
            emailClaim: login.nameClaim,
            groupsClaim: login.groupsClaim,
            userIDClaim: "email",
            audienceClaims: ["aud"],
            insecureSkipNonce: false,
        },
    };
    const uri = `unix://${loginSockets.pagesSocket}`;
    // Commas join the groups, and may be in their names. With any password, each group is sent in Base64.
    const groups = { claim: "groups", basicAuthPassword: { value: "none" } };
    const routes = {
        providers: [provider],
        server: { bindAddress: `unix://${loginSockets.proxySocket},mode=0600` },
        upstreamConfig: { upstreams: [{ id: "pages", path: "/", uri, timeout: "70s", proxyWebSockets: false }] },
        injectRequestHeaders: [
            { name: FORWARDED.name, values: [{ claimSource: { claim: "email" } }] },
            { name: FORWARDED.groups, values: [{ claimSource: groups }] },
            // Removes the session, which has all groups once more.
            { name: "Cookie", values: [] },
        ],
    };
    // oauth2-proxy would take a dollar sign for the start of a variable.
    return `${NOTICE}${JSON.stringify(routes, undefined, 2).replaceAll("$", "\\u0024")}\n`;
}

/** In TOML, which writes these values as JSON does. The pages check the groups, so a change of them restarts nothing. */
function renderConfig(login: LoginConfig, url: string): string {
    const { host, hostname } = new URL(url);
    const options = {
        redirect_url: `${url}oauth2/callback`,
        email_domains: ["*"],
        skip_provider_button: true,
        whitelist_domains: [host, `.${host}`],
        cookie_name: "__Secure-site-login",
        cookie_secret_file: paths.cookieSecret,
        cookie_domains: [hostname],
        cookie_samesite: "lax",
        // A refresh need not bring new groups, so a session ends instead, and the issuer starts the next one.
        cookie_expire: `${login.sessionSec}s`,
        session_cookie_minimal: true,
        // Several tabs may log in at once.
        cookie_csrf_per_request: true,
        cookie_csrf_per_request_limit: 10,
        // The address of a callback has the issuer's code.
        request_logging: false,
    };
    const lines = Object.entries(options).map(([name, value]) => `${name} = ${JSON.stringify(value)}\n`);
    return `${NOTICE}${lines.join("")}`;
}

function planLogins({ site, hosts }: PlanContext): HostSpec[] {
    const [login, url, names] = [site.pages?.login, domainUrl(site, ""), site.loadBalancer?.hosts];
    if (login === undefined || url === undefined || names === undefined) return [];
    const { port, issuer, ca, tarball, program = `${releaseDir("oauth2-proxy")}/oauth2-proxy` } = login;
    const settings: LoginFile = {
        port,
        command: [program, `--config=${paths.config}`, `--alpha-config=${paths.routes}`],
        socket: loginSockets.proxySocket,
        issuer,
        caFile: ca && paths.authorities,
    };
    const unit = renderTemplate("program.service", {
        description: "Logins for the site's pages",
        after: "",
        user: USER,
        lowPort: port < 1024,
        command: `${nodeCommand} ${paths.program} ${paths.settings}`,
    });
    const files = {
        [paths.program]: programFile("bin/host/login.js"),
        [paths.settings]: jsonFile(settings),
        [paths.config]: managedFile(renderConfig(login, url)),
        [paths.routes]: managedFile(renderRoutes(login)),
        ...(ca !== undefined && { [paths.authorities]: managedFile(ca) }),
        [paths.clientSecret]: managedFile(secretMark(CLIENT_SECRET), "0600", USER),
        [paths.cookieSecret]: managedFile(secretMark(COOKIE_SECRET), "0600", USER),
        [unitPath(UNIT)]: managedFile(unit),
    };
    const members = resolveMembers(names, hosts);
    return resolveHosts(names, hosts).map((host) =>
        makeHostSpec(host, {
            rollout: { tier: "login", healthTimeoutSec: login.healthTimeoutSec },
            packages: [{ name: "nodejs" }],
            artifacts: tarball && [releaseArtifact("oauth2-proxy", tarball)],
            users: [{ name: USER }],
            directories: {
                "/etc/pulumi-mesos": managedDirectory(),
                "/usr/local/lib/pulumi-mesos": managedDirectory(),
                [HAPROXY_DIR]: managedDirectory(USER),
            },
            files,
            units: { [`${UNIT}.service`]: enabledUnit(Object.keys(files)) },
            service: { kind: "login", port, members },
        }),
    );
}

const placeLogins = ({ pages, loadBalancer }: SiteConfig): Placement[] =>
    pages?.login === undefined || loadBalancer === undefined
        ? []
        : [
              {
                  role: "login",
                  section: ["pages", "login"],
                  hosts: { section: ["loadBalancer"], field: "hosts", list: loadBalancer.hosts },
                  ports: [{ field: "port", value: pages.login.port, audience: "monitors", protection: readOnly }],
              },
          ];

export const loginProxy: CoreService = {
    kind: "login",
    place: placeLogins,
    listSecrets: loginSecrets,
    plan: planLogins,
    alerts: loginAlerts,
    component: { type: "monitoring:LoginProxies", name: "logins" },
};
