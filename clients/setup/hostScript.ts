/** The shell program that runs a script on a host and reports its result. */
import { createHash } from "node:crypto";
import { quoteForShell } from "../../common/formats/shell";

/** Lines of a script's output that an error shows. */
const SHOWN_LINES = 30;
/** Time for a script to end by itself after its time limit. */
const KILL_AFTER_SEC = 10;
/** Exit status of `timeout` for a command that it has ended; 137 if that had to be killed. */
const OVERDUE = [124, 137];
/** In place of an exit status: another script has kept the lock. */
const BUSY = "busy";

/** Replaces the record `$1` with standard input. A receipt is a digest of secrets too, so only root may read it. */
export const WRITE_RECORD = 'install -D -m 600 /dev/null "$1" && cat >"$1" && sync -f "$1"';

/** Another script's receipt is no longer true once this one begins. */
const checkReceipt = (receipt: string): string[] => [
    'if [ -s "$1" ]; then',
    `[ "$(cat "$1")" != ${quoteForShell(receipt)} ] || { printf 0; exit; }`,
    ': >"$1" && sync "$1" || exit',
    "fi",
];

/** The interpreter of a script, as Linux reads the first line: everything after the program is one argument. */
function interpreterOf(script: string): string[] {
    const [, program, argument = ""] = /^#![ \t]*(\S+)[ \t]*(.*)/.exec(script) ?? [];
    if (program === undefined) return ["/bin/sh", "-e"];
    return argument.trim() === "" ? [program] : [program, argument.trim()];
}

/**
 * For the standard input of `sh -s RECORD`. The script comes through a pipe, so that neither it nor a secret is in a file or a process list.
 * Its output goes to a file: a daemon that it starts may keep that open, and would keep an SSH session open too.
 *
 * A script outlives its connection, so the scripts of a host take turns under a lock.
 *
 * @param receipt is written into the step's record when the script succeeds. If it is there already, the script does not run.
 *   Without one, the script always runs, and leaves no record
 */
export function composeHostScript(
    script: string,
    environment: Readonly<Record<string, string>>,
    timeoutSec: number,
    receipt?: string,
): string {
    const end = `END_${createHash("sha256").update(script).digest("hex").slice(0, 24)}`;
    const command = [
        "timeout",
        "-k",
        String(KILL_AFTER_SEC),
        String(timeoutSec),
        ...interpreterOf(script),
        "/dev/fd/3",
    ];
    return [
        // The shell reads up to the closing brace first, so a connection that breaks cannot start half a script.
        "{",
        '(umask 022 && mkdir -p "${1%/*}" && umask 077 && : >>"${1%/*}.lock") || exit',
        'exec 9>>"${1%/*}.lock"',
        `flock -w ${timeoutSec} -E 75 9`,
        `case $? in 0) ;; 75) printf ${BUSY}; exit 0 ;; *) exit 1 ;; esac`,
        ...(receipt === undefined ? [] : checkReceipt(receipt)),
        "output=$(mktemp) || exit",
        `trap 'rm -f "$output"' EXIT`,
        'PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin"',
        "export PATH",
        // After apt-get, needrestart would restart the site's services out of turn.
        "export NEEDRESTART_SUSPEND=1",
        "(",
        ...Object.entries(environment).map(([name, value]) => `export ${name}=${quoteForShell(value)}`),
        `${command.map(quoteForShell).join(" ")} 3<<'${end}'`,
        ...[script.replace(/\n$/, ""), end],
        // A daemon must not inherit the lock.
        ') >"$output" 2>&1 </dev/null 9>&-',
        "status=$?",
        // A step that has succeeded never runs again, so its work must survive a power cut.
        '[ "$status" != 0 ] || sync',
        ...(receipt === undefined
            ? []
            : [`[ "$status" != 0 ] || printf %s ${quoteForShell(receipt)} | { ${WRITE_RECORD}; }`]),
        `tail -n ${SHOWN_LINES} "$output"`,
        'printf "\\n%s" "$status"',
        "}",
        "",
    ].join("\n");
}

/** @returns undefined for success, else the reason and the last lines of the script's output */
export function readFailure(answer: string, timeoutSec: number): string | undefined {
    const end = answer.lastIndexOf("\n");
    if (answer.slice(end + 1) === BUSY)
        return `not started: the script of an interrupted run is still running after ${timeoutSec} s\n  fix: run again when it has ended`;
    const status = Number(answer.slice(end + 1));
    if (status === 0) return undefined;
    const reason = OVERDUE.includes(status) ? `not finished within ${timeoutSec} s` : `exit status ${status}`;
    return [reason, answer.slice(0, Math.max(end, 0)).trimEnd()].filter((text) => text !== "").join("\n");
}
