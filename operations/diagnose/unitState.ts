/** The systemd units of a service, read on its host. */
import type { Ssh } from "../../clients/ssh/ssh";
import { firstLine } from "../../common/errors";
import { maskPasswords } from "../../common/masking";
import { lastLogLines } from "../../provider/host/journal";
import type { HostSpec } from "../../site/plan/types";

export interface UnitState {
    readonly name: string;
    /** As systemd reports it: "active", "failed", "inactive", "activating", … */
    readonly active: string;
    /** Since when, in UTC. */
    readonly since: string;
    /** Exit status of its main process. */
    readonly exitStatus: number;
    /** How often systemd has restarted it. */
    readonly restarts: number;
    /** Seconds since its last start. @default - unknown */
    readonly ageSec?: number;
}

export type UnitReport =
    | {
          readonly units: readonly UnitState[];
          readonly log: readonly string[];
          /** The last errors of the past minutes, which the lines of a new start push out of `log`. @default - none */
          readonly errors?: readonly string[];
          /** Mount points of the file systems with its data that have no space left. @default - none */
          readonly fullDisks?: readonly string[];
          /** Mount points at or above the service's data on which nothing is mounted. @default - unknown */
          readonly missingMounts?: readonly string[];
      }
    /** Why the host could not be asked. */
    | { readonly error: string };

const timeoutSec = 15;
const logLines = 6;
const logMark = "-- log --";
const properties = [
    "Id",
    "ActiveState",
    "StateChangeTimestamp",
    "ExecMainStatus",
    "NRestarts",
    "ExecMainStartTimestamp",
];
const errorMark = "-- errors --";
const timeMark = "-- time --";
const diskMark = "-- disks --";
/** Errors of log4j and glog, of a full disk, and the first lines of Java's exceptions. */
const errorPattern =
    "(^| )(ERROR|FATAL) |^[EF][0-9]{4,8} |No space left on device|^(Caused by: )?[a-z.]+[.][A-Za-z.$]*(Exception|Error)";

/** @param text output of `systemctl show` for one unit */
function parseUnit(text: string, nowSec: number): UnitState {
    const values = new Map(
        text.split("\n").map((line) => {
            const end = line.indexOf("=");
            return [line.slice(0, end), line.slice(end + 1)] as const;
        }),
    );
    const ageSec = nowSec - Date.parse((values.get("ExecMainStartTimestamp") ?? "").replace(/^\S+ /, "")) / 1000;
    return {
        name: (values.get("Id") ?? "").replace(/\.service$/, ""),
        active: values.get("ActiveState") ?? "",
        // Without the day of the week.
        since: (values.get("StateChangeTimestamp") ?? "").replace(/^[A-Z][a-z]{2} /, ""),
        exitStatus: Number(values.get("ExecMainStatus") ?? 0),
        restarts: Number(values.get("NRestarts") ?? 0),
        ageSec: Number.isNaN(ageSec) ? undefined : ageSec,
    };
}

/** @param text output of the command below */
export function parseUnits(text: string): Extract<UnitReport, { units: unknown }> {
    const [states = "", log = "", errors, time, disks] = text.split(
        new RegExp(`(?:${logMark}|${errorMark}|${timeMark}|${diskMark})\n`),
    );
    const toLines = (part: string): string[] =>
        maskPasswords(part)
            .split("\n")
            .filter((line) => line.trim() !== "");
    return {
        units: states
            .trim()
            .split(/\n\n+/)
            .filter((part) => part !== "")
            .map((part) => parseUnit(part, Number(time))),
        log: toLines(log),
        errors: errors === undefined ? undefined : toLines(errors),
        fullDisks: disks === undefined ? undefined : [...new Set(disks.match(/(?<= 100% +)\/.*/g))],
    };
}

/** Never throws. @param folders where the service keeps data */
export async function readUnits(
    { host, connection, units }: HostSpec,
    ssh: Ssh,
    folders: readonly string[] = [],
): Promise<UnitReport> {
    const names = Object.keys(units).join(" ");
    const show = `TZ=UTC systemctl show -p ${properties.join(",")} ${names}`;
    const log = lastLogLines(Object.keys(units), logLines);
    const matches = Object.keys(units)
        .map((unit) => `_SYSTEMD_UNIT=${unit}`)
        .join(" ");
    const errors = `journalctl -q --since=-5min -o cat --no-pager ${matches} | grep -E "${errorPattern}" | tail -n ${logLines}`;
    // A network disk may hang, and a folder may be missing.
    const disks = `timeout 5 df -P / ${folders.filter((folder) => /^[\w./-]+$/.test(folder)).join(" ")} 2>/dev/null || true`;
    const command = `sh -c '${show}; echo "${logMark}"; ${log}; echo "${errorMark}"; ${errors}; echo "${timeMark}"; date +%s; echo "${diskMark}"; ${disks}'`;
    try {
        return parseUnits(await ssh.runCommand(host, connection, command, { step: "units", stdin: "", timeoutSec }));
    } catch (error) {
        return { error: firstLine(error) };
    }
}
