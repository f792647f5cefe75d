/** What a week measures. */

export interface Sample {
    readonly atSec: number;
    readonly lengthSec: number;
    /** Cores in use, by project or by the role of other work. */
    readonly cores: Readonly<Record<string, number>>;
    /** The jobs of a production that would fit beside the other work, by the agents' CPUs and memory. */
    readonly possibleCores: number;
}

export class Tally {
    /** Of the campaigns' jobs, lost ones included. */
    public workedCoreSec = 0;
    public readonly lostCoreSec = { eviction: 0, drain: 0 };
    public readonly waits: { readonly kind: string; readonly sec: number }[] = [];
    public readonly samples: Sample[] = [];

    public addWait(kind: string, sec: number): void {
        this.waits.push({ kind, sec });
    }
}
