/** How servers that are connected to each other turn TLS on or off without refusing one another in between. */
import { formatCommand } from "../../common/commandText";
import { type Issue, makeIssue } from "../../common/issue";

/** The steps from plain text to TLS only. */
export interface TlsLadder {
    /** Path in the stack file. */
    readonly path: string;
    /** Modes in their order; the first step leads from no TLS to the first of them. */
    readonly modes: readonly string[];
}

export const mesosLadder: TlsLadder = { path: "masters.tls", modes: ["offered", "required"] };

export const zookeeperLadder: TlsLadder = { path: "zookeeper.tls", modes: ["accepted", "offered", "required"] };

/**
 * Refuses to take several steps at once on a running site.
 *
 * @param before undefined for plain text
 * @param after likewise
 */
export function checkTlsStep({ path, modes }: TlsLadder, before = "none", after = "none"): Issue[] {
    const steps = ["none", ...modes];
    const from = steps.indexOf(before);
    const to = steps.indexOf(after);
    if (Math.abs(to - from) <= 1) return [];
    const needed = from < to ? steps.slice(from + 1, to + 1) : steps.slice(to, from).reverse();
    return [
        makeIssue(
            "TLS_STEP",
            after === "none" ? path : `${path}.mode`,
            `cannot change from ${before} to ${after} at once: during the change, some servers would refuse others`,
            {
                value: after,
                allowed: `${before} or ${needed[0] ?? ""}`,
                fix: `one \`${formatCommand("up")}\` for each step: ${needed.join(", then ")}`,
            },
        ),
    ];
}
