/** Health checks, the Mesos check and readiness checks of apps. */
import type { Findings } from "../finding";
import { checkTimeout } from "./commonRules";
import type { Rule } from "./rule";
import type { AppHealthCheck, ParsedApp, PortDefinition, PortMapping } from "./parsed";

type Port = PortDefinition | PortMapping;

/** The ports to which checks refer by index or name. */
const portsOf = (app: ParsedApp): readonly Port[] => app.portDefinitions ?? app.container?.portMappings ?? [];

const isRunByMesos = ({ protocol = "" }: AppHealthCheck): boolean =>
    protocol === "COMMAND" || protocol.startsWith("MESOS_");

function checkPort(check: AppHealthCheck, ports: readonly Port[], at: string, findings: Findings): void {
    const { port, portIndex, protocol = "" } = check;
    if (port !== undefined && portIndex !== undefined)
        findings.warn("APP_CHECK_PORT_TWICE", at, "has both port and portIndex: port is used", {
            fix: "remove one of them",
        });
    const index = portIndex || 0;
    // Without portIndex the server uses the first port.
    if ((port === undefined || portIndex !== undefined) && index >= ports.length) {
        const hasPorts = ports.length > 0;
        findings.refuse("APP_CHECK_PORT", at, hasPorts ? `the app has no port ${index}` : "the app has no ports", {
            allowed: hasPorts ? `0..${ports.length - 1}` : undefined,
            server: {
                error: "Health check port indices must address an element of the ports array or container port mappings.",
            },
        });
        return;
    }
    if (port === undefined && ports[index]?.protocol === "udp")
        findings.refuse("APP_CHECK_UDP", at, `a ${protocol} check of a UDP port can never succeed`, {
            fix: "check another port, or use a COMMAND check",
        });
    if (port === 0) findings.refuse("APP_CHECK_PORT", at, "cannot connect to port 0", { fix: "use portIndex" });
}

/**
 * @param given as read from the declaration
 * @param check its normal form
 */
function checkHealthCheck(
    given: AppHealthCheck,
    check: AppHealthCheck,
    { ports, isDocker }: { readonly ports: readonly Port[]; readonly isDocker: boolean },
    at: string,
    findings: Findings,
): void {
    const { protocol = "" } = check;
    const warnIgnored = (name: "port" | "portIndex" | "path" | "command"): void => {
        if (given[name] !== undefined)
            findings.warn("APP_CHECK_IGNORED", `${at}/${name}`, `has no effect on a ${protocol} check`);
    };
    if (protocol === "HTTP" && (given.path ?? given.port ?? given.portIndex ?? given.command) === undefined)
        findings.warn("APP_CHECK_EMPTY", at, "has no port and no path: it requests / from the first port", {
            fix: "add path and portIndex",
        });
    if (protocol === "COMMAND") {
        if (check.command === undefined)
            findings.refuse("APP_CHECK_COMMAND", at, "a COMMAND check needs a command", {
                fix: "add command: { value: … }",
                server: { status: 500, error: "illegal protocol COMMAND for non-command health check" },
            });
        for (const name of ["port", "portIndex", "path"] as const) warnIgnored(name);
    } else {
        checkPort(check, ports, at, findings);
        warnIgnored("command");
        if (protocol.endsWith("TCP")) warnIgnored("path");
        else checkHttpPath(given.path, `${at}/path`, findings);
    }
    if (check.ipProtocol === "IPv6" && !(isDocker && protocol.startsWith("MESOS_")))
        findings.refuse("APP_CHECK_IPV6", `${at}/ipProtocol`, "only MESOS_… checks of Docker containers can use IPv6", {
            value: "IPv6",
            allowed: "IPv4",
            server: { path: at, error: "IPv6 needs a Docker container and a check that Mesos runs" },
        });
    const { timeoutSeconds: timeoutSec, intervalSeconds: intervalSec } = check;
    if (timeoutSec !== undefined && intervalSec !== undefined && timeoutSec > intervalSec)
        findings.warn("APP_CHECK_TIMEOUT", at, `may take ${timeoutSec} s but runs every ${intervalSec} s`);
    checkFailureLimit(check, at, findings);
}

export function checkHttpPath(path: string | undefined, at: string, findings: Findings): void {
    if (path !== undefined && !path.startsWith("/"))
        findings.warn("APP_CHECK_PATH", at, "does not start with a slash", {
            value: path,
            fix: `write ${JSON.stringify(`/${path}`)}`,
        });
}

export function checkFailureLimit(
    check: Pick<AppHealthCheck, "maxConsecutiveFailures">,
    at: string,
    findings: Findings,
): void {
    if (check.maxConsecutiveFailures === 0)
        findings.warn("APP_CHECK_NEVER_KILLS", `${at}/maxConsecutiveFailures`, "0: unhealthy tasks are never killed");
}

export const checkHealth: Rule = ({ read, app }, findings) => {
    const ports = portsOf(app);
    const isDocker = app.container?.type === "DOCKER";
    const given = read.healthChecks ?? [];
    const checks = app.healthChecks ?? [];
    checks.forEach((check, index) =>
        checkHealthCheck(given[index] ?? {}, check, { ports, isDocker }, `/healthChecks(${index})`, findings),
    );
    const mesosChecks = checks.filter(isRunByMesos);
    if (mesosChecks.length > 1)
        findings.refuse("APP_CHECKS_TWO", "/healthChecks", "Mesos runs only one health check of a task", {
            value: mesosChecks.map(({ protocol }) => protocol),
            fix: "keep one of COMMAND and MESOS_…; any number of HTTP, HTTPS and TCP checks may be added",
        });
    if (app.check !== undefined) {
        checkMesosCheck(app.check, ports, findings);
        if (isDocker)
            findings.refuse("APP_CHECK_DOCKER", "/check", "Mesos does not check Docker containers", {
                fix: 'use healthChecks, or set container.type to "MESOS"',
                server: { path: "/", error: "a Docker container cannot have a check" },
            });
    }
    checkReadiness(app.readinessChecks ?? [], ports, findings);
};

function checkMesosCheck(check: NonNullable<ParsedApp["check"]>, ports: readonly Port[], findings: Findings): void {
    const kinds = (["exec", "http", "tcp"] as const).filter((kind) => check[kind] !== undefined);
    if (kinds.length !== 1)
        findings.refuse("APP_CHECK_KIND", "/check", "must have exactly one of exec, http and tcp", {
            value: kinds,
            server: kinds.length > 1 ? { error: "only one of http, tcp, or command may be defined" } : undefined,
        });
    for (const kind of kinds.filter((name) => name !== "exec")) {
        const part = check[kind] ?? {};
        if (part.port !== undefined) continue;
        checkPort({ ...part, protocol: kind.toUpperCase() }, ports, "/check", findings);
        // Unlike a health check, it gets no index by default.
        if (part.portIndex === undefined && ports.length > 1)
            findings.refuse("APP_CHECK_PORT", "/check", "needs portIndex: the app has several ports", {
                allowed: `0..${ports.length - 1}`,
                server: { error: "needs the index of a port" },
            });
    }
}

function checkReadiness(
    checks: NonNullable<ParsedApp["readinessChecks"]>,
    ports: readonly Port[],
    findings: Findings,
): void {
    if (checks.length > 1)
        findings.refuse("APP_READINESS_TWO", "/readinessChecks", "an app has at most one readiness check", {
            server: { path: "/readinessChecks/size", error: `got ${checks.length}, expected 1 or less` },
        });
    const names = ports.map(({ name }) => name ?? "").filter((name) => name !== "");
    checks.forEach((check, index) => {
        const at = `/readinessChecks(${index})`;
        const { portName = "" } = check;
        if (!names.includes(portName))
            findings.refuse("APP_READINESS_PORT", `${at}/portName`, "no port has that name", {
                value: portName,
                allowed: names.join(", ") || "name a port first",
                server: { error: `No port definition reference for portName ${portName}` },
            });
        checkTimeout("APP_READINESS_TIMEOUT", check, at, findings);
    });
}
