/** Networks and ports of apps, in the current and the deprecated fields. */
import type { Findings } from "../finding";
import { portMappingsOf } from "../balancer/ports";
import { checkNetworkModes, checkNetworkNames } from "./commonRules";
import type { Rule } from "./rule";
import type { ParsedApp, PortDefinition, PortMapping } from "./parsed";

/** Deprecated fields that contradict each other or their replacements. */
export const checkOldNetworks: Rule = ({ read }, findings) => {
    const { networks, ipAddress, ports, portDefinitions } = read;
    const hasAddress = ipAddress !== undefined;
    const container = read.container ?? {};
    const docker = container.docker ?? {};
    const refuse = (code: string, path: string, message: string, error: string, fix: string): void =>
        findings.refuse(code, path, message, { fix, server: { stage: 1, error } });
    if (docker.network !== undefined && networks !== undefined)
        refuse(
            "APP_NETWORK_TWICE",
            "/",
            "has both networks and the deprecated container.docker.network",
            "must not specify both container.docker.network and networks",
            "remove container.docker.network",
        );
    if (hasAddress && networks !== undefined)
        refuse(
            "APP_NETWORK_TWICE",
            "/",
            "has both networks and the deprecated ipAddress",
            "must not specify both networks and ipAddress",
            "remove ipAddress",
        );
    if (docker.network !== undefined && container.type === "MESOS")
        refuse(
            "APP_DOCKER_NETWORK",
            "/container/docker/network",
            "is only for container type DOCKER",
            "must be empty",
            "use networks instead",
        );
    const isDocker = container.docker !== undefined && container.type !== "MESOS";
    if (isDocker && ipAddress?.discovery !== undefined)
        refuse(
            "APP_DISCOVERY",
            "/ipAddress",
            "discovery is not for Docker containers",
            "ipAddress/discovery is not allowed for Docker containers",
            "use container.portMappings",
        );
    const hasHostPorts = (portDefinitions ?? []).length > 0 || (ports ?? []).some((port) => port > 0);
    if (hasAddress && hasHostPorts)
        refuse(
            "APP_ADDRESS_AND_PORTS",
            "/",
            "an app with its own IP address has no ports on the host",
            "cannot specify both an IP address and port",
            "use container.portMappings",
        );
    if (docker.portMappings !== undefined && container.portMappings !== undefined)
        findings.warn("APP_MAPPINGS_TWICE", "/container/docker/portMappings", "is ignored: portMappings replaces it");
    if (ports !== undefined && portDefinitions !== undefined)
        findings.warn("APP_PORTS_TWICE", "/ports", "is ignored: portDefinitions replaces it");
    if (docker.credential !== undefined)
        findings.warn("APP_CREDENTIAL", "/container/docker/credential", "is dropped by the server", {
            fix: "use container.docker.pullConfig with a secret",
        });
};

function findDuplicates(values: readonly (string | number | undefined)[]): string[] {
    const given = values.filter((value) => value !== undefined);
    return [...new Set(given.filter((value, index) => given.indexOf(value) !== index))].map(String);
}

/** Marathon before 1.5 lists the service ports of the mappings a second time, so its exports have them too. */
function repeatsServicePorts(list: readonly PortDefinition[], read: ParsedApp): boolean {
    const mappings = portMappingsOf(read);
    return list.every(({ port, labels = {} }, index) => {
        const { servicePort, labels: kept } = mappings[index] ?? {};
        return port === servicePort && Object.entries(labels).every(([key, value]) => kept?.[key] === value);
    });
}

/** Ports that the server silently drops because they belong to another kind of network. */
function checkDroppedPorts(read: ParsedApp, isHost: boolean, findings: Findings): void {
    const { container, requirePorts } = read;
    const refuseList = (
        code: string,
        list: readonly object[] | undefined,
        path: string,
        network: string,
        fix: string,
    ): void => {
        if (list !== undefined && list.length > 0)
            findings.refuse(code, path, `has no effect in ${network}: the server would silently drop it`, { fix });
    };
    if (isHost) {
        const fix = 'set networks: [{ mode: "container/bridge" }], or use portDefinitions';
        const { portMappings, docker } = container ?? {};
        const oldMappings = docker?.portMappings;
        refuseList("APP_MAPPINGS_DROPPED", portMappings, "/container/portMappings", "the host's network", fix);
        refuseList("APP_MAPPINGS_DROPPED", oldMappings, "/container/docker/portMappings", "the host's network", fix);
        return;
    }
    const lists = { portDefinitions: read.portDefinitions, ports: read.ports?.map((port) => ({ port })) };
    for (const [name, list = []] of Object.entries(lists))
        if (!repeatsServicePorts(list, read))
            refuseList("APP_PORTS_DROPPED", list, `/${name}`, "a container network", "use container.portMappings");
    if (requirePorts === true)
        findings.warn("APP_REQUIRE_PORTS", "/requirePorts", "has no effect in a container network");
}

export const checkAppNetworks: Rule = ({ read, app }, findings) => {
    const networks = app.networks ?? [];
    const names = networks.map(({ name }) => name ?? "").filter((name) => name !== "");
    checkNetworkModes("APP_NETWORKS", networks, findings);
    checkNetworkNames("APP_NETWORKS", networks, findings);
    // Only the Mesos containerizer can join several networks.
    if (app.container?.type === "DOCKER" && names.length > 1)
        findings.refuse("APP_NETWORKS_DOCKER", "/networks", "a Docker container can join only one network", {
            value: names,
            fix: 'keep one, or set container.type to "MESOS"',
            server: { path: "/", error: "a Docker container can join only one network" },
        });
    for (const name of names)
        if (!/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(name))
            findings.refuse("APP_NETWORK_NAME", "/networks", `"${name}" makes the server fail when the app is read`, {
                allowed: "lower-case letters, digits and hyphens",
            });
    const isHost = networks.every(({ mode }) => mode === "host");
    checkDroppedPorts(read, isHost, findings);
    if (isHost) checkPortDefinitions(app.portDefinitions ?? [], findings);
    else checkPortMappings(app.container?.portMappings ?? [], names, findings);
};

function checkUniqueNames(
    code: string,
    ports: readonly (PortDefinition | PortMapping)[],
    path: string,
    findings: Findings,
): void {
    for (const name of findDuplicates(ports.map((port) => port.name)))
        findings.refuse(code, path, `two ports have the name ${name}`, {
            server: { error: "Port names must be unique." },
        });
}

function checkPortDefinitions(definitions: readonly PortDefinition[], findings: Findings): void {
    const at = "/portDefinitions";
    const ports = definitions.map(({ port }) => port);
    // The deprecated `ports` have no limits in the field table.
    ports.forEach((port, index) => {
        if (port !== undefined && (port < 0 || port > 65535))
            findings.refuse("APP_PORTS", `${at}(${index})/port`, "is not a port", {
                value: port,
                allowed: "0 (the server assigns one) or 1..65535",
                server: { error: `got ${port}, expected ${port < 0 ? "0 or more" : "65535 or less"}` },
            });
    });
    for (const port of findDuplicates(ports.filter((port) => port !== 0)))
        findings.refuse("APP_PORTS", at, `has port ${port} twice`, { server: { error: "Ports must be unique." } });
    checkUniqueNames("APP_PORTS", definitions, at, findings);
}

function checkPortMappings(mappings: readonly PortMapping[], appNetworks: readonly string[], findings: Findings): void {
    const refuse = (path: string, message: string, error: string): void =>
        findings.refuse("APP_MAPPINGS", `/container/portMappings${path}`, message, { server: { error } });
    checkUniqueNames("APP_MAPPINGS", mappings, "/container/portMappings", findings);
    const servicePorts = mappings.map(({ servicePort }) => servicePort).filter((port) => port !== 0);
    for (const port of findDuplicates(servicePorts))
        refuse("", `has service port ${port} twice`, "Service ports must be unique.");
    mappings.forEach(({ networkNames: names = [], hostPort }, index) => {
        for (const name of names.filter((other) => !appNetworks.includes(other)))
            refuse(`(${index})/networkNames`, `the app has no network ${name}`, `network name ${name} is not defined`);
        if (appNetworks.length > 1 && names.length !== 1 && hostPort !== undefined)
            refuse(
                `(${index})`,
                "with several networks, a host port needs the name of one of them in networkNames",
                "networkNames must not be empty when hostPort is declared",
            );
    });
}
