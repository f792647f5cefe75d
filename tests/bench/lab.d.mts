/** The types of lab.mjs, for the parts in TypeScript. */

export const settings: {
    readonly dir: string;
    readonly net: string;
    readonly prefix: string;
    readonly key: string;
    readonly sshConfig: string;
};
export const UP: readonly string[];
export function stackText(syncLimit: number): string;
export function seed(dir?: string): void;
/** @param kept number of a host that keeps its disk */
export function freshHosts(kept?: number): Promise<void>;
export function removeLab(): Promise<void>;
