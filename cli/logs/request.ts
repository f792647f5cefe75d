/** What `logs` is asked for, and where it writes. */

export interface Request {
    readonly lines: number;
    readonly follow: boolean;
    readonly stderr: boolean;
    readonly json: boolean;
    readonly signal: AbortSignal;
}

export const POLL_MS = 1000;

export const print = (line: string): void => void process.stdout.write(`${line}\n`);
export const tell = (line: string): void => void process.stderr.write(`${line}\n`);
