/** Errors and warnings about the definition of an app, pod, group, job or schedule. */
import type { Issue, IssueDetails } from "../common/issue";
import { stringifyForMessage } from "../common/urlCredentials";

/** The two kinds of refusal of Marathon; Metronome has only the second. */
type ServerMessage = "Invalid JSON" | "Object is not valid";

/** The real server's answer to the fault, as recorded: see `tests/contract`. */
interface ServerFault {
    readonly status: 422 | 500;
    readonly message: ServerMessage;
    /** The path in the server's answer, e.g. `/portDefinitions(0)/port`. */
    readonly path: string;
    readonly error: string;
    /** The server stops after the first stage with errors: 0 types, 1 deprecated fields, 2 rules, 3 the app as a whole. */
    readonly stage: 0 | 1 | 2 | 3;
}

/** An error or warning about a definition. */
export interface Finding extends Issue {
    /** "refused" stops the deployment before anything is sent; a "warning" is shown with the preview. */
    readonly severity: "refused" | "warning";
    /** Set where the server refuses the definition too; otherwise it would silently accept it. */
    readonly server?: ServerFault;
}

export interface FindingDetails extends IssueDetails {
    /** @default status 422, stage 2, the finding's path */
    readonly server?: Partial<ServerFault> & { readonly error: string };
}

/** Values at these paths are never shown. */
const secretPath = /^\/env\/|secret|passw|token|credential|private|\bkey\b|apikey|api_key/i;

function formatValue(value: unknown): string {
    const text = stringifyForMessage(value) ?? "";
    return text.length > 120 ? `${text.slice(0, 117)}...` : text;
}

export class Findings {
    public readonly all: Finding[] = [];

    public refuse(code: string, path: string, message: string, details: FindingDetails = {}): void {
        this.add("refused", code, path, message, details);
    }

    public warn(code: string, path: string, message: string, details: Omit<FindingDetails, "server"> = {}): void {
        this.add("warning", code, path, message, details);
    }

    public add(
        severity: Finding["severity"],
        code: string,
        givenPath: string,
        message: string,
        { value, allowed, fix, server }: FindingDetails,
    ): void {
        const path = givenPath === "" ? "/" : givenPath;
        const isHidden = value === undefined || secretPath.test(path);
        this.all.push({
            code,
            severity,
            path,
            message,
            value: isHidden ? undefined : formatValue(value),
            allowed,
            fix,
            server: server && {
                status: 422,
                message: server.stage === 0 ? "Invalid JSON" : "Object is not valid",
                path,
                stage: 2,
                ...server,
            },
        });
    }
}

export function isRefused(findings: readonly Finding[]): boolean {
    return findings.some(({ severity }) => severity === "refused");
}

/** An HTTP answer that refuses a definition. */
export interface Refusal {
    readonly status: number;
    readonly body: { readonly message: string; readonly details?: { path: string; errors: string[] }[] };
}

/**
 * Predicts the real server's answer to a definition with these findings.
 * @returns undefined when it accepts the definition, even if it drops parts of it
 */
export function predictRefusal(findings: readonly Finding[]): Refusal | undefined {
    const faults = findings.flatMap(({ server }) => server ?? []);
    const stage = Math.min(...faults.map((fault) => fault.stage));
    const reported = faults.filter((fault) => fault.stage === stage);
    const [first] = reported;
    if (first === undefined) return undefined;
    const crash = reported.find(({ status }) => status === 500);
    if (crash !== undefined) return { status: 500, body: { message: crash.error } };
    const errors = new Map<string, Set<string>>();
    for (const { path, error } of reported) errors.set(path, (errors.get(path) ?? new Set()).add(error));
    const details = [...errors].map(([path, all]) => ({ path, errors: [...all] }));
    return { status: 422, body: { message: first.message, details } };
}
