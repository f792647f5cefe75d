/** A failure that the user can act on: its message is printed as it is, without a stack trace. */
export class UserError extends Error {
    /** Something may have changed on a host before the failure. */
    public mayHaveChanged = false;
}

/**
 * No server of a group answers, or there is no leader. A refresh then warns and keeps the state, as the same run may start the
 * servers again.
 */
export class UnreachableError extends UserError {}

/** A step that failed on a host. */
export class HostError extends UserError {
    public constructor(
        public readonly host: string,
        /** E.g. "preflight", "install packages". */
        public readonly step: string,
        public readonly reason: string,
        public readonly fix?: string,
        /** The host key is not the recorded one: another machine may be answering. */
        public readonly hasOtherHostKey = false,
    ) {
        super(`${host}: ${step}: ${reason}${fix === undefined ? "" : `\n  fix: ${fix}`}`);
    }
}

/** The host does not answer, or is declared offline. A refused login or a fault on the way there is a plain {@link HostError}. */
export class HostUnreachableError extends HostError {}

/** The first line of an error's message: what is wrong, without the fix. */
export const firstLine = (error: unknown): string => (error as Error).message.split("\n")[0] ?? "";

const MAX_SUMMARY = 400;

/** A message in one line. Its first line may be only a heading, so the others follow it as far as they fit. */
export function summarizeMessage(message: string): string {
    const [first = "", ...others] = message.split("\n").map((line) => line.trim());
    const text = others.filter(Boolean).reduce((all, line) => `${all}${all.endsWith(":") ? " " : "; "}${line}`, first);
    return text.length > MAX_SUMMARY ? `${text.slice(0, MAX_SUMMARY)}…` : text;
}

/** The command line is wrong: the message is printed with the usage, and the exit status is 2. */
export class UsageError extends Error {
    /** Each verb's bundle has its own copy of this class, so the tree cannot use `instanceof`. */
    public readonly code = "ERR_USAGE";
}

/** Node.js throws `ERR_INVALID_URL` for a value that is not a URL. */
export const isUsageError = (error: unknown): error is Error =>
    /^ERR_(USAGE|INVALID_URL)/.test(String((error as { code?: unknown }).code));
