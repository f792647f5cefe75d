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
}

export type UnitReport =
    | { readonly units: readonly UnitState[]; readonly log: readonly string[] }
    /** Why the host could not be asked. */
    | { readonly error: string };

const timeoutSec = 15;
const logLines = 6;
const logMark = "-- log --";
const properties = ["Id", "ActiveState", "StateChangeTimestamp", "ExecMainStatus", "NRestarts"];

/** @param text output of `systemctl show` for one unit */
function parseUnit(text: string): UnitState {
    const values = new Map(
        text.split("\n").map((line) => {
            const end = line.indexOf("=");
            return [line.slice(0, end), line.slice(end + 1)] as const;
        }),
    );
    return {
        name: (values.get("Id") ?? "").replace(/\.service$/, ""),
        active: values.get("ActiveState") ?? "",
        // Without the day of the week.
        since: (values.get("StateChangeTimestamp") ?? "").replace(/^[A-Z][a-z]{2} /, ""),
        exitStatus: Number(values.get("ExecMainStatus") ?? 0),
        restarts: Number(values.get("NRestarts") ?? 0),
    };
}

/** @param text output of the command below */
export function parseUnits(text: string): Extract<UnitReport, { units: unknown }> {
    const [states = "", log = ""] = text.split(`${logMark}\n`);
    return {
        units: states
            .trim()
            .split(/\n\n+/)
            .filter((part) => part !== "")
            .map(parseUnit),
        log: maskPasswords(log)
            .split("\n")
            .filter((line) => line.trim() !== ""),
    };
}

/** Never throws. */
export async function readUnits({ host, connection, units }: HostSpec, ssh: Ssh): Promise<UnitReport> {
    const names = Object.keys(units).join(" ");
    const show = `TZ=UTC systemctl show -p ${properties.join(",")} ${names}`;
    const log = lastLogLines(Object.keys(units), logLines);
    const command = `sh -c '${show}; echo "${logMark}"; ${log}'`;
    try {
        return parseUnits(await ssh.runCommand(host, connection, command, { step: "units", stdin: "", timeoutSec }));
    } catch (error) {
        return { error: firstLine(error) };
    }
}
