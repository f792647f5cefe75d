/** Finds the problems of a site, worst first. */
import { ERROR_LIMIT, sumResponses } from "../../../clients/discoveryReport";
import { groupBy } from "../../../common/groupBy";
import { formatCount, formatNames } from "../../../common/wording";
import { describeFailures } from "../../../programs/service/failingWorkers";
import { warnDays } from "../../../site/checks/certificates";
import { serviceKinds } from "../../../site/serviceKinds";
import type { BackupStatus } from "../../backup/status";
import { formatTime } from "../amounts";
import { adviseMachine, describeMachine, isRunning } from "../machines";
import { assignWork, findUnchecked, formatProblem, type Problem } from "../problem";
import { formerHostProblems } from "./formerHosts";
import {
    type Expiry,
    type Findings,
    type HostStatus,
    rankOf,
    servicesOnHosts,
    type ServiceStatus,
    type SiteStatus,
} from "./model";

const formatReason = (trouble: string | undefined): string => (trouble === undefined ? "" : `: ${trouble}`);

/** Nothing is known about the service, or about its quorum. */
const isUnreached = ({ state, reach }: ServiceStatus): boolean => state === "unknown" && reach !== undefined;

function leaderProblems(what: string, members: readonly ServiceStatus[]): Problem[] {
    const count = (state: ServiceStatus["state"]): number => members.filter((member) => member.state === state).length;
    const leaders = count("leader");
    // A server that requires a password reports "serving", whether it leads or not.
    if (members.length === 0 || leaders === 1 || count("serving") > 0) return [];
    if (leaders > 1) return [{ code: "leader", text: `${what}: ${leaders} leaders` }];
    const unknown = members.find(({ state }) => state === "unknown");
    const text =
        unknown === undefined ? `${what}: no leader` : `${what}: leader unknown${formatReason(unknown.trouble)}`;
    return [{ code: "leader", text }];
}

const RESCUE = "if the data is lost too, run `restore`, not `up`: docs/runbooks/rescue.md";

function quorumProblems(what: string, members: readonly ServiceStatus[]): Problem[] {
    // A member in an unknown state has answered, so it counts.
    const serving = members.filter(({ state }) => ["leader", "follower", "unknown"].includes(state)).length;
    const majority = Math.floor(members.length / 2) + 1;
    const counts = `${what}: ${serving} of ${members.length} serve`;
    if (members.length > 0 && serving < majority)
        return [{ code: "quorum", text: `${counts}; the quorum is lost`, fix: RESCUE }];
    const isLast = serving === majority && serving < members.length;
    const warning = { code: "quorum", text: `${counts}; the quorum is lost when one more fails` };
    return [...leaderProblems(what, members), ...(isLast ? [warning] : [])];
}

function serverProblems(status: Findings): Problem[] {
    const services = servicesOnHosts(status).map(({ service }) => service);
    return Object.values(serviceKinds()).flatMap(({ title, servers }) => {
        const members = services.filter(({ what }) => what === title);
        if (members.some(isUnreached)) return [];
        if (servers === "quorum") return quorumProblems(title, members);
        return servers === "leader" ? leaderProblems(title, members) : [];
    });
}

/** When all hosts are silent, the likely cause is on the way to them. A refused connection shows that the way is clear. */
function reachProblems(status: Findings): Problem[] {
    const isDoubted = servicesOnHosts(status).some(
        ({ host: { machine }, service }) =>
            isUnreached(service) && service.reach === "silent" && (machine === undefined || isRunning(machine)),
    );
    const fix = "check the network, the VPN and the bastion between this machine and the site";
    return isDoubted ? [{ code: "route", text: "nothing at this site answers", fix }] : [];
}

function machineProblems({ zones }: Findings): Problem[] {
    const stopped = zones
        .flatMap(({ hosts }) => hosts)
        .flatMap(({ name, machine }) => (machine === undefined || isRunning(machine) ? [] : { name, machine }));
    return Array.from(groupBy(stopped, ({ machine }) => JSON.stringify(machine)).values(), (same) => {
        const [{ name, machine }] = same;
        const hosts = same.map((one) => one.name);
        const fix = adviseMachine(same.length === 1 ? name : "NAME", machine);
        return { code: "machine", text: describeMachine(formatNames(hosts), machine), fix, hosts };
    });
}

/** One problem for each fault on the way to the site. */
function routeProblems(status: Findings): Problem[] {
    const blocked = servicesOnHosts(status).filter(({ service }) => service.reach === "blocked");
    return Array.from(
        groupBy(blocked, ({ service }) => service.trouble),
        ([trouble, group]) => {
            const titles = [...new Set(group.map(({ service }) => service.what))].join(", ");
            const hosts = [...new Set(group.map(({ host }) => host.name))];
            return {
                code: "route",
                text: `cannot check ${titles} on ${formatNames(hosts)}${formatReason(trouble)}`,
                hosts,
            };
        },
    );
}

/** A failure on one host. Equal failures on several hosts, as of a whole rack, become one problem. */
interface Failure {
    readonly host: string;
    readonly rank: number;
    /** "host" if no work runs there any more. */
    readonly code: "host" | "service";
    /** The sentence, with `HOSTS` in place of the host. */
    readonly text: string;
}

/** The site does without the agent of an offline host, but not without its servers. */
function failuresOn({ name: host, offline, machine, services }: HostStatus): Failure[] {
    // Nova has already told the cause.
    if (machine !== undefined && !isRunning(machine)) return [];
    const { mesosAgent, nodeExporter } = serviceKinds();
    const down = services
        .filter(({ what }) => !offline || (what !== mesosAgent.title && what !== nodeExporter.title))
        .filter(({ state }) => state === "down" || state === "inactive")
        .sort((a, b) => rankOf(a) - rankOf(b));
    const [first] = down;
    const reason = down.find(({ isAwaited }) => isAwaited)?.trouble;
    if (first !== undefined && down.length > 1 && down.length === services.length)
        return [
            {
                host,
                rank: rankOf(first),
                code: "host",
                text: `nothing on HOSTS answers: ${down.map(({ what }) => what).join(", ")}${reason === undefined ? "" : `; ${reason}`}`,
            },
        ];
    return down.map((service) => ({
        host,
        rank: rankOf(service),
        code: service.what === mesosAgent.title || services.length === 1 ? "host" : "service",
        text: `${service.what} on HOSTS is ${service.state}${formatReason(service.trouble)}`,
    }));
}

function hostProblems({ zones }: Findings): Problem[] {
    const failures = zones.flatMap(({ hosts }) => hosts.flatMap(failuresOn));
    return Array.from(groupBy(failures, ({ code, text }) => `${code} ${text}`).values())
        .sort(([a], [b]) => a.rank - b.rank)
        .map((group) => {
            const [{ code, text }] = group;
            const hosts = group.map(({ host }) => host);
            const names = hosts.length > 3 ? `${hosts.length} hosts (${formatNames(hosts)})` : formatNames(hosts);
            return { code, text: text.replace("HOSTS", () => names), hosts };
        });
}

/** A login proxy is healthy even if its issuer is not. */
function loginProblems(status: Findings): Problem[] {
    const troubled = servicesOnHosts(status).filter(
        ({ service: { what, state, trouble } }) =>
            what === serviceKinds().login.title && state === "serving" && trouble !== undefined,
    );
    return Array.from(
        groupBy(troubled, ({ service }) => service.trouble),
        ([trouble, group]) => {
            const hosts = group.map(({ host }) => host.name);
            return {
                code: "login",
                text: `logins are failing on ${formatNames(hosts)}${formatReason(trouble)}`,
                hosts,
            };
        },
    );
}

/** Old data, and errors that no health check sees. */
function discoveryProblems(status: Findings): Problem[] {
    const services = servicesOnHosts(status);
    const outdated = services.filter(({ service }) => service.report?.isOutdated);
    const failing = sumResponses(services.flatMap(({ service }) => service.report?.responses ?? [])).filter(
        ({ errors, total }) => errors >= ERROR_LIMIT.count && 100 * errors >= ERROR_LIMIT.percent * total,
    );
    return [
        ...outdated.map(({ host, service }) => ({
            code: "outdated",
            text: `${service.what} on ${host.name} serves old data${formatReason(service.trouble)}`,
            hosts: [host.name],
        })),
        ...failing.map(({ app, errors, total }) => ({
            code: "work",
            text: `app ${app}: ${errors} of ${total} requests in the last minute got a server error (HTTP 5xx)`,
            work: [{ kind: "app", name: app }],
        })),
    ];
}

function keyProblems({ stillAdmitted = {} }: Findings): Problem[] {
    const names = new Set(Object.values(stillAdmitted).flat());
    return Array.from(names, (name) => {
        const hosts = Object.keys(stillAdmitted).filter((host) => stillAdmitted[host]?.includes(name));
        const text = `the removed key of ${name} still works on ${formatNames(hosts)}`;
        return { code: "key", text, fix: "add it to ssh.revokedKeys", hosts };
    });
}

function pendingProblems({ zones, pending = [] }: Findings): Problem[] {
    const offline = zones.flatMap(({ hosts }) => hosts.flatMap((host) => (host.offline ? [host.name] : [])));
    const hosts = pending.filter((host) => !offline.includes(host));
    const fix = "the next up that reaches a host applies them";
    return hosts.length === 0
        ? []
        : [{ code: "pending", text: `changes are pending on ${formatNames(hosts)}`, fix, hosts }];
}

/** It comes first, because it may be the cause of all others. */
function unfinishedProblems({ unfinished }: Findings): Problem[] {
    if (unfinished === undefined) return [];
    const text = `an up has not finished changing ${formatNames(unfinished)}`;
    return [{ code: "unfinished", text, fix: "unless it is still running, run `up` now" }];
}

function judgeExpiry({ what, until = "", daysLeft, lifeDays, trouble }: Expiry): string[] {
    if (daysLeft === undefined) return trouble === undefined ? [] : [`${what}: ${trouble}`];
    if (daysLeft >= warnDays(lifeDays)) return [];
    const expires = daysLeft < 0 ? "has expired" : `expires in ${formatCount(daysLeft, "day")}`;
    return [`${what} ${expires} (${until.slice(0, 10)})`];
}

function judgeBackup({ part, at = "", ageHours = 0, trouble }: BackupStatus, maxHours: number): string[] {
    if (trouble !== undefined) return [`backup of ${part}: ${trouble}`];
    return ageHours > maxHours
        ? [`backup of ${part} is ${ageHours} h old (${formatTime(at)}); the limit is ${maxHours} h`]
        : [];
}

const withCode = (code: string, texts: readonly string[]): Problem[] => texts.map((text) => ({ code, text }));

function findProblems(status: Findings): Problem[] {
    const { tasks, work = [], expiries, backups, maxBackupHours = Infinity, drift = [] } = status;
    const ofHosts = hostProblems(status);
    const dead = [...machineProblems(status), ...ofHosts.filter(({ code }) => code === "host")];
    const { outages, others } = assignWork(dead, work);
    const required = backups.filter(({ isOptional }) => isOptional !== true);
    return [
        ...unfinishedProblems(status),
        ...outages.filter(({ code }) => code === "machine"),
        ...routeProblems(status),
        ...reachProblems(status),
        ...serverProblems(status),
        ...ofHosts.map((problem) => outages[dead.indexOf(problem)] ?? problem),
        ...discoveryProblems(status),
        ...loginProblems(status),
        ...formerHostProblems(status.formerHosts),
        ...pendingProblems(status),
        ...keyProblems(status),
        ...withCode("autoscaler", status.autoscaler?.troubles.map((trouble) => `autoscaler: ${trouble}`) ?? []),
        ...others,
        ...findUnchecked(work),
        ...withCode("workers", status.shares?.failing?.map(describeFailures) ?? []),
        ...withCode("staging", tasks !== undefined && tasks.staging > 2 ? [`${tasks.staging} tasks are staging`] : []),
        ...withCode("expiry", expiries.flatMap(judgeExpiry)),
        ...withCode(
            "backup",
            required.flatMap((backup) => judgeBackup(backup, maxBackupHours)),
        ),
        ...withCode(
            "drift",
            drift.map((line) => `drift: ${line}`),
        ),
    ];
}

export function addProblems(findings: Findings): SiteStatus {
    const problemDetails = findProblems(findings);
    return { ...findings, problems: problemDetails.map(formatProblem), problemDetails };
}
