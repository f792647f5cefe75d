/** The labels of marathon-lb: how an app wants to be served. The load balancer and `check` both read them here. */
import { findNearest } from "../../common/nearest";
import { type LabelFinding, LabelReader, type Labels, portLabel } from "./labelReader";
import type { LabelledApp } from "./ports";
import { readRestrictions, type Restrictions } from "./restrictions";
import { DEPLOYMENT_LABELS, judgeUnsupported, UNSUPPORTED_LABELS } from "./unsupported";

export { type LabelFinding, portLabel } from "./labelReader";

/** The value of the label PORT for an app that is served by its host names only. marathon-lb has nothing like it. */
export const NO_PORT = "none";

/** Not a label of marathon-lb either. The site's own workloads set it for tasks to which they give a certificate. */
export const BACKEND_TLS = "BACKEND_TLS";
/** The name in that certificate. No DNS has it (RFC 6761), so its holder cannot pose as any other server. */
export const taskCertificateName = (hostName: string): string => `${hostName.toLowerCase()}.task.invalid`;

export interface BalancedPort extends Restrictions {
    readonly index: number;
    readonly mode: "http" | "tcp";
    /** On the load balancer; undefined if there is none, or Marathon has not assigned it yet. */
    readonly port: number | undefined;
    /** In lower case. */
    readonly hosts: readonly string[];
    /** Served at the host names, without a final slash; an empty one stands for all paths. */
    readonly paths: readonly string[];
    readonly ignoresPathCase: boolean;
    /** Removed from the start of each request's path; without a final slash. @default - none */
    readonly strippedPath?: string;
    readonly balance: string;
    readonly isSticky: boolean;
    readonly usesHsts: boolean;
    /** The tasks speak TLS, with a certificate of the site's authority for this name. @default - plain text */
    readonly taskName?: string | undefined;
}

/** What the meaning of labels depends on. */
export interface BalancerFacts {
    readonly group: string;
    /** Names of its certificates; empty if it has no TLS. */
    readonly certificates: readonly string[];
    /** It belongs to the site's own pages. @default - none */
    readonly pagesDomain?: string | undefined;
    /** Some tasks have a certificate of the site's authority, and it can verify them. @default false */
    readonly verifiesTasks?: boolean;
}

export const isWithinDomain = (host: string, domain: string): boolean => `.${host}`.endsWith(`.${domain}`);

/** The group of load balancers that serve all others. */
export const ALL_GROUPS = "*";
const STRIPPED_PATH = "HTTP_BACKEND_PROXYPASS_PATH";
const URL_PATH = /^\/[\w./~%@:+=-]*$/;

export const SUPPORTED_LABELS = [
    ...["GROUP", "ENABLED", "VHOST", "PATH", "PORT", "MODE", "BALANCE", "STICKY", "USE_HSTS"],
    ...["AUTH", "BACKEND_NETWORK_ALLOWED_ACL", "SSL_CERT", "REDIRECT_TO_HTTPS", STRIPPED_PATH],
];
const PORT_LABELS = [...SUPPORTED_LABELS, BACKEND_TLS, ...UNSUPPORTED_LABELS];
const APP_GROUP = "HAPROXY_GROUP";

const BALANCES = ["roundrobin", "static-rr", "leastconn", "source", "first", "random"];
const HTTP_BALANCE = /^(uri|url_param [\w.-]+|hdr\([\w-]+\))$/;

const splitList = (text: string | undefined, separator: RegExp): string[] => [
    ...new Set((text ?? "").trim().split(separator).filter(Boolean)),
];

const listBalancerLabels = (labels: Labels): string[] => Object.keys(labels).filter((name) => /^HAPROXY_/i.test(name));

/** A port's own label replaces that of the app. */
const groupsOf = (labels: Labels, index: number): string[] =>
    splitList(labels[portLabel(index, "GROUP")] ?? labels[APP_GROUP], /\s*,\s*/);

/** The groups of load balancers that serve any port of an app. */
export const listGroups = ({ labels, servicePorts }: LabelledApp): string[] => [
    ...new Set(servicePorts.flatMap((_, index) => groupsOf(labels, index))),
];

/**
 * marathon-lb compares the whole header Host, so apps list a name again with its port. These load balancers leave the port out. A name
 * that is listed only with a port is not served, as it could take the requests of another app.
 */
function readHosts(reader: LabelReader): string[] {
    const names = splitList(reader.text("VHOST")?.toLowerCase(), /[\s,]+/);
    const hosts = names.filter((name) => !name.includes(":"));
    const bare = [...new Set(names.map((name) => name.replace(/:\d{1,5}$/, "")))];
    if (!bare.every((host) => /^[a-z0-9]([\w.-]*[a-z0-9])?$/.test(host))) {
        reader.reject("VHOST", "this is not a list of host names", { allowed: "e.g. example.org,www.example.org" });
        return names;
    }
    if (bare.length > hosts.length)
        reader.add("ignored", "VHOST", "a name with a port has no effect", {
            fix: `write "${bare.join()}", which matches on every port`,
        });
    return hosts;
}

function readPaths(reader: LabelReader, hasHostNames: boolean): Pick<BalancedPort, "paths" | "ignoresPathCase"> {
    const words = splitList(reader.nonEmptyText("PATH"), /\s+/);
    const ignoresPathCase = words[0] === "-i" && words.length > 1;
    const paths = words.slice(Number(ignoresPathCase));
    if (!paths.every((path) => URL_PATH.test(path)))
        reader.reject("PATH", "this is not a list of paths", { allowed: "e.g. /shop, /api /static, or -i /shop" });
    else if (paths.length > 0 && !hasHostNames)
        reader.ignore("PATH", "paths apply to host names only", { fix: `set ${reader.fullName("VHOST")}` });
    const trimmed = new Set(paths.map((path) => path.replace(/\/+$/, "")));
    return { paths: paths.length === 0 ? [""] : [...trimmed], ignoresPathCase };
}

function readStrippedPath(reader: LabelReader, isHttp: boolean): string | undefined {
    const path = reader.nonEmptyText(STRIPPED_PATH);
    if (path === undefined) return undefined;
    const template = "HTTP_BACKEND_PROXYPASS_GLUE";
    if (!isHttp) reader.ignore(STRIPPED_PATH, "it needs HTTP", { fix: `set ${reader.fullName("MODE")} to http` });
    else if (!URL_PATH.test(path)) reader.ignore(STRIPPED_PATH, "this is not a path", { allowed: "e.g. /shop" });
    else if (reader.text(template) !== undefined)
        reader.ignore(STRIPPED_PATH, "another label replaces the template that applies it", {
            fix: `remove ${reader.fullName(template)}`,
        });
    else return path.replace(/\/+$/, "") || undefined;
    return undefined;
}

function readOwnPort(reader: LabelReader, servicePort: number, hasHostNames: boolean): number | undefined {
    const text = reader.text("PORT")?.trim();
    if (text === undefined) return servicePort || undefined;
    if (text === NO_PORT && hasHostNames) return undefined;
    if (!/^\d+$/.test(text) || Number(text) < 1 || Number(text) > 65_535)
        reader.reject("PORT", "this is not a port", { allowed: `1 to 65535, or ${NO_PORT} beside a host name` });
    return Number(text);
}

function readMode(reader: LabelReader, hasWebCheck: boolean, hasHostNames: boolean): BalancedPort["mode"] {
    const usual = reader.text("VHOST") === undefined && !hasWebCheck ? "tcp" : "http";
    const mode = reader.text("MODE")?.toLowerCase() ?? usual;
    if (mode !== "http" && mode !== "tcp") reader.reject("MODE", "there is no such mode", { allowed: "http or tcp" });
    if (mode === "tcp" && hasHostNames)
        reader.refuse("VHOST", "host names need HTTP", { fix: `remove ${reader.fullName("MODE")}` });
    return mode === "tcp" ? mode : "http";
}

function readBalance(reader: LabelReader, isHttp: boolean): string {
    const balance = reader.text("BALANCE") ?? "roundrobin";
    if (!BALANCES.includes(balance) && !(isHttp && HTTP_BALANCE.test(balance)))
        reader.reject("BALANCE", "there is no such method", {
            allowed: `${BALANCES.join(", ")}; with HTTP also uri, url_param NAME, hdr(NAME)`,
        });
    return balance;
}

function readHttpFlag(reader: LabelReader, name: string, isHttp: boolean): boolean {
    const isSet = reader.flag(name);
    if (isSet && !isHttp) reader.ignore(name, "it needs HTTP", { fix: `set ${reader.fullName("MODE")} to http` });
    return isSet && isHttp;
}

function readTaskName(reader: LabelReader, [host]: readonly string[], facts: BalancerFacts): string | undefined {
    if (!reader.flag(BACKEND_TLS)) return undefined;
    if (host !== undefined && facts.verifiesTasks === true) return taskCertificateName(host);
    reader.refuse(BACKEND_TLS, "the site has signed no certificate for these tasks", { fix: "remove it" });
    return undefined;
}

function readPort(reader: LabelReader, app: LabelledApp, facts: BalancerFacts): BalancedPort {
    const { certificates, pagesDomain } = facts;
    const { index } = reader;
    const hosts = readHosts(reader);
    if (pagesDomain !== undefined && hosts.some((host) => isWithinDomain(host, pagesDomain)))
        reader.refuse("VHOST", `${pagesDomain} belongs to the site's own pages`, {
            fix: "use a name in another domain",
        });
    const hasHostNames = hosts.length > 0;
    const mode = readMode(reader, app.checks[index] !== undefined, hasHostNames);
    const isHttp = mode === "http";
    judgeUnsupported(reader);
    return {
        index,
        mode,
        hosts,
        port: readOwnPort(reader, app.servicePorts[index] ?? 0, hasHostNames),
        ...readPaths(reader, hasHostNames),
        strippedPath: readStrippedPath(reader, isHttp),
        balance: readBalance(reader, isHttp),
        isSticky: readHttpFlag(reader, "STICKY", isHttp),
        usesHsts: readHttpFlag(reader, "USE_HSTS", isHttp),
        taskName: readTaskName(reader, hosts, facts),
        ...readRestrictions(reader, { isHttp, hasHostNames, certificates }),
    };
}

/** Why no load balancer reads a label, whatever its value; undefined if one may. */
function explainUnread(label: string, app: LabelledApp): { reason: string; fix: string } | undefined {
    const portCount = app.servicePorts.length;
    if (label === APP_GROUP)
        return portCount > 0 ? undefined : { reason: "the app has no ports", fix: "add one, or remove the label" };
    if (DEPLOYMENT_LABELS.includes(label))
        return { reason: "the load balancers do not merge the apps of a blue-green deployment", fix: "remove it" };
    const [, digits, name = ""] = /^HAPROXY_(?:(\d+)_)?(.*)$/is.exec(label) ?? [];
    const index = Number(digits ?? 0);
    if (!PORT_LABELS.includes(name) || label !== portLabel(index, name)) {
        const known = findNearest(name, PORT_LABELS);
        const meant = digits === undefined && known === "GROUP" ? APP_GROUP : known && portLabel(index, known);
        return { reason: "there is no such label", fix: meant ? `did you mean "${meant}"?` : "remove it" };
    }
    if (index >= portCount)
        return { reason: `the app has no port with the index ${index}`, fix: "port indexes start at 0" };
    return name !== "GROUP" && name !== "ENABLED" && groupsOf(app.labels, index).length === 0
        ? { reason: "the port is in no group of load balancers", fix: `set ${APP_GROUP}` }
        : undefined;
}

/**
 * Reads an app's labels for one group of load balancers. A port is left out if a label is invalid, or if it has a restriction that
 * cannot be enforced.
 * @returns the ports to serve, and every label that is not honoured; none of an app that only other groups serve
 */
export function readBalancerLabels(
    app: LabelledApp,
    balancer: BalancerFacts,
): { readonly ports: BalancedPort[]; readonly findings: LabelFinding[] } {
    const groups = listGroups(app);
    const isServed = (group: string): boolean => balancer.group === ALL_GROUPS || balancer.group === group;
    if (groups.length > 0 && !groups.some(isServed)) return { ports: [], findings: [] };
    const findings = listBalancerLabels(app.labels).flatMap((label): LabelFinding[] => {
        const unread = explainUnread(label, app);
        if (unread === undefined) return [];
        return [{ kind: "ignored", label, message: `the label has no effect: ${unread.reason}`, fix: unread.fix }];
    });
    const ports = app.servicePorts.flatMap((_, index) => {
        if (!groupsOf(app.labels, index).some(isServed)) return [];
        const reader = new LabelReader(app.labels, index);
        const port = reader.flag("ENABLED", true) ? readPort(reader, app, balancer) : undefined;
        findings.push(...reader.findings);
        return port === undefined || reader.isRefused ? [] : [port];
    });
    return { ports, findings };
}

/** The ports that would ask for a password by HTTP although the load balancers have TLS, unless a label accepts that. */
export function findPlainLogins(
    app: LabelledApp,
    balancer: BalancerFacts,
): Pick<LabelFinding, "label" | "message" | "allowed" | "fix">[] {
    if (balancer.certificates.length === 0) return [];
    return readBalancerLabels(app, balancer).ports.flatMap(({ index, login, tls, hosts }) => {
        const redirect = portLabel(index, "REDIRECT_TO_HTTPS");
        const hasHostNames = hosts.length > 0;
        if (login === undefined || redirect in app.labels || (tls !== undefined && !hasHostNames)) return [];
        const safe = hasHostNames ? `${redirect}: "true"` : `${portLabel(index, "SSL_CERT")}: /etc/ssl/cert.pem`;
        return {
            label: portLabel(index, "AUTH"),
            message: "clients would send the password in plain text",
            fix: `add ${safe}, or accept that with ${redirect}: "false"`,
        };
    });
}
