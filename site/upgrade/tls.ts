/** Servers that are deployed with less TLS than their `tls` gives by default. */
import { ANY_BALANCER, formatPortAddress, listAppAddresses } from "../../definitions/balancer/addresses";
import { mesosLadder, type TlsLadder, zookeeperLadder } from "../change/tlsChange";
import { hostUses } from "../checks/hostUses";
import { type DeployedService, listDeployedServices, listFilePaths, readDeployedFile } from "../deployed/resources";
import { isWork, recordedDefinition, recordedId } from "../deployed/state";
import { formatPath } from "../fieldPath";
import { SITE_CERTIFICATE } from "../services/discovery/balancerTls";
import { certificatePath } from "../services/discovery/plan";
import { listPlacedPages, type PlacedPage } from "../plan/placements";
import { listNeeds } from "../workloads/workload";
import type { ChangedDefault, Finder, Upgrade } from "./changedDefault";

const RUNBOOK = "docs/runbooks/tls.md";

/** After a rollout that has stopped half-way, the servers differ. @returns -1 for plain text, and Infinity without servers */
const findLowestStep = ({ modes }: TlsLadder, servers: readonly DeployedService[]): number =>
    Math.min(...servers.map(({ service }) => ("tlsMode" in service ? modes.indexOf(service.tlsMode ?? "") : -1)));

/** The field and both of its values. A mode of undefined is plain text. */
function describeModes(
    { declared }: Upgrade,
    section: "zookeeper" | "masters" | "pages",
    deployed: string | undefined,
    next: string,
): Pick<ChangedDefault, "path" | "keep" | "safe"> {
    if (deployed === undefined) return { path: [section, "tls"], keep: false, safe: { mode: next } };
    return typeof declared[section]?.tls === "object"
        ? { path: [section, "tls", "mode"], keep: deployed, safe: next }
        : { path: [section, "tls"], keep: { mode: deployed }, safe: { mode: next } };
}

const findEnsemble: Finder = (upgrade) => {
    const members = listDeployedServices(upgrade.resources, "zookeeper");
    const { modes } = zookeeperLadder;
    const step = findLowestStep(zookeeperLadder, members);
    const next = modes[step + 1];
    if (upgrade.site.zookeeper.tls === undefined || next === undefined) return [];
    if (members.length === 1) return [describeModes(upgrade, "zookeeper", modes[step], "required")];
    const isLastStep = next === "required";
    const risk = "its quorum ports need no login";
    const harm = isLastStep
        ? undefined
        : `make members refuse each other, unless you change the mode in steps (${RUNBOOK})`;
    return [{ ...describeModes(upgrade, "zookeeper", modes[step], next), risk, harm }];
};

const findMasters: Finder = (upgrade) => {
    const { modes } = mesosLadder;
    const step = findLowestStep(mesosLadder, listDeployedServices(upgrade.resources, "mesosMaster"));
    const wanted = upgrade.site.masters.tls?.mode;
    const next = modes[step + 1];
    if (wanted === undefined || next === undefined || modes.indexOf(wanted) <= step) return [];
    const risk = `Mesos' passwords ${step < 0 ? "travel" : "may travel"} in plain text`;
    const harm =
        wanted === "required"
            ? `lock out frameworks, executors and scripts that use plain text (${RUNBOOK})`
            : undefined;
    return [{ ...describeModes(upgrade, "masters", modes[step], next), risk, harm }];
};

const findSchedulers: Finder = ({ site, resources }) =>
    (["marathon", "metronome"] as const).flatMap((kind) => {
        const isPlain = listDeployedServices(resources, kind).some(({ service }) => !("tls" in service && service.tls));
        if (site[kind]?.tls === undefined || !isPlain) return [];
        const risk = `the secrets of ${kind === "marathon" ? "apps" : "jobs"} travel in plain text`;
        return { path: [kind, "tls"], keep: false, safe: true, risk, harm: "lock out clients that use HTTP" };
    });

/** The app, or the site's own service, that has a port on the load balancers' hosts. */
function findHolder({ site, resources }: Upgrade, port: number): string | undefined {
    const uses = hostUses(site);
    const hosts = uses.filter(({ role }) => role === "loadBalancer").map(({ host }) => host);
    const service = uses.find(
        ({ host, ports }) =>
            hosts.includes(host) && ports.some(({ field, value }) => value === port && field !== "tls.port"),
    );
    const app = resources
        .filter(isWork)
        .find((one) => listAppAddresses(recordedDefinition(one), ANY_BALANCER).includes(formatPortAddress(port)));
    return app === undefined ? service && formatPath(service.section) : recordedId(app);
}

const findBalancers: Finder = (upgrade) => {
    const port = upgrade.site.loadBalancer?.tls?.port;
    const balancers = listDeployedServices(upgrade.resources, "loadBalancer");
    const hasTls = balancers.every(({ files = {} }) => certificatePath(SITE_CERTIFICATE) in files);
    if (port === undefined || hasTls) return [];
    const holder = findHolder(upgrade, port);
    const change = { path: ["loadBalancer", "tls"], keep: false };
    return holder === undefined
        ? [{ ...change, safe: true }]
        : [{ ...change, safe: { port: 8443 }, harm: `take port ${port} from ${holder}` }];
};

function isDeployed({ site, resources }: Upgrade, { role }: PlacedPage): boolean {
    if (role !== "task") return listDeployedServices(resources, role).length > 0;
    const apps = listNeeds(site, "data").map(({ app }) => app);
    return resources.some((resource) => isWork(resource) && apps.includes(recordedId(resource)));
}

const findPages: Finder = (upgrade) => {
    const pages = listPlacedPages(upgrade.site).filter((page) => isDeployed(upgrade, page));
    const accessFiles = listDeployedServices(upgrade.resources).flatMap((service) =>
        listFilePaths(service)
            .filter((path) => /\/page-\d+\.json$/.test(path))
            .map((path) => readDeployedFile(service, path)),
    );
    const isOffered = accessFiles.some((text) => /"requiresTls":\s*false/.test(text));
    if (pages.length === 0 || (accessFiles.length > 0 && !isOffered)) return [];
    const change = describeModes(upgrade, "pages", isOffered ? "offered" : undefined, "required");
    // The front page takes no token.
    if (pages.every(({ isFront }) => isFront)) return [change];
    return [{ ...change, risk: "tokens may travel in plain text", harm: "lock out scripts that send a token by HTTP" }];
};

export const findTls: Finder = (upgrade) =>
    [findEnsemble, findMasters, findSchedulers, findBalancers, findPages].flatMap((find) => find(upgrade));
