/** Explains why a service on a host does not serve. */
import { capitalize } from "../../../common/wording";
import type { HostSpec } from "../../../site/plan/types";
import { titleInSentence } from "../../../site/serviceKinds";
import type { ServiceStatus } from "../../observe/status/model";
import type { Reason } from "../answer";
import type { UnitReport, UnitState } from "../unitState";

const formatExit = ({ exitStatus }: UnitState): string => (exitStatus === 0 ? "" : `, exit status ${exitStatus}`);

/** Between two crashes, systemd reports a unit as active. A single restart is normal for a server that has lost the leadership. */
const isCrashing = ({ active, restarts, ageSec = Infinity }: UnitState): boolean =>
    active === "activating" || (active === "active" && restarts > 1 && ageSec < 60);

/** What a member of an ensemble logs when it cannot read its data (`loadDataBase` in QuorumPeer.java). */
const DAMAGED_DATA = /Unable to load database on disk/;

const repairFix = (host: string): string =>
    `its data is damaged. If the other members have a quorum, move the data on ${host} aside, so that this member copies the data from the others: docs/runbooks/masters.md#repair-a-zookeeper-member`;

function describeUnit(unit: UnitState): string {
    const { name, active, since, restarts } = unit;
    if (active === "failed") return `The service ${name} failed at ${since}${formatExit(unit)}.`;
    if (active === "inactive") return `The service ${name} has been stopped since ${since}${formatExit(unit)}.`;
    if (isCrashing(unit)) return `The service ${name} is in a crash loop: systemd has restarted it ${restarts} times.`;
    return `The service ${name} has been running since ${since}.`;
}

const isBroken = (unit: UnitState): boolean => unit.active !== "active" || isCrashing(unit);

/** Keeps the last of equal lines. Otherwise, a second outage would seem to end with the recovery from the first. */
const dropRepeatedLines = (lines: readonly string[]): string[] =>
    lines.filter((line, index) => lines.lastIndexOf(line) === index);

function suggestFix(host: string, { trouble = "" }: ServiceStatus, units: readonly UnitState[]): string {
    if (units.some(({ active }) => active === "inactive")) return "`up` starts it again";
    if (units.some(isBroken)) return "the log shows the cause; then `up` starts it again";
    return trouble === "not registered"
        ? `its log shows why the masters do not accept it; check also the network between ${host} and the masters`
        : `\`pulumi-mesos logs ${host}\` shows its log`;
}

/**
 * @param status in trouble
 * @param report undefined when its host was not asked
 */
export function explainService({ host, service }: HostSpec, status: ServiceStatus, report?: UnitReport): Reason {
    const subject = `${titleInSentence(service.kind)} on ${host}`;
    const state = status.state === "unknown" ? `the state of ${subject} is unknown` : `${subject} is ${status.state}`;
    const trouble = `${capitalize(state)}${status.trouble === undefined ? "" : `: ${status.trouble}`}.`;
    if (report === undefined) return { code: "service", text: trouble };
    if ("error" in report)
        return {
            code: "host",
            text: `${trouble} The host does not accept SSH either.`,
            evidence: [report.error],
            fix: "check the host's power and network",
        };
    const mounts = (report.missingMounts ?? []).join(" and ");
    if (mounts !== "")
        return {
            code: "mount",
            text: `${trouble} Nothing is mounted on ${mounts}, where it keeps data.`,
            fix: `mount ${mounts} on ${host}; then \`up --refresh\` starts it again (docs/runbooks/power-cut.md)`,
        };
    const bad = report.units.filter(isBroken);
    // A server may stay active while it fails again and again.
    const isStopped = bad.length > 0 && bad.every(({ active }) => active === "inactive");
    const errors = isStopped ? [] : dropRepeatedLines(report.errors ?? []);
    const { fullDisks = [] } = report;
    const noSpace = errors.filter((line) => line.includes("No space left on device"));
    if (fullDisks.length > 0 || noSpace.length > 0)
        return {
            code: "disk",
            text: `${trouble} ${fullDisks.length > 0 ? `No space is left on ${fullDisks.join(" and ")}` : "It has run out of disk space"}.`,
            evidence: noSpace.length > 0 ? noSpace : dropRepeatedLines([...errors, ...report.log]),
            fix: `free some space on ${host}; if it does not recover by itself, \`up --refresh\` starts it again`,
        };
    const isDamaged = service.kind === "zookeeper" && bad.length > 0 && errors.some((line) => DAMAGED_DATA.test(line));
    const shown = bad.length > 0 ? bad : report.units;
    return {
        code: "service",
        text: [trouble, ...shown.map(describeUnit)].join(" "),
        evidence: isDamaged ? errors : dropRepeatedLines([...errors, ...report.log]),
        fix: isDamaged ? repairFix(host) : suggestFix(host, status, report.units),
    };
}

/** @param status in trouble */
export function explainDocker(host: string, { state, trouble = "" }: ServiceStatus, report?: UnitReport): Reason {
    if (state === "unknown")
        return { code: "service", text: `The state of Docker on ${host} is unknown.`, evidence: [trouble] };
    const { units, log } = report !== undefined && "units" in report ? report : { units: [], log: [] };
    const text = `Docker on ${host} is down, so the agent's Docker tasks fail. As long as the agent runs other tasks, its resources are still offered.`;
    return {
        code: "service",
        text: [text, ...units.map(describeUnit)].join(" "),
        evidence: [trouble, ...dropRepeatedLines(log)],
        fix: units.some(({ active }) => active === "active")
            ? `check the pool's \`flags.docker_socket\`, or restart Docker on ${host}, which ends its containers`
            : "`up --refresh` starts it; if Docker does not start, drain the agent (docs/runbooks/agents.md)",
    };
}
