/** What a verb and the process that runs a program for it tell each other. */
import type { RecordedResource } from "../../clients/pulumiState";
import type { InspectedSite } from "../../components/site/inspector";

export interface ProgramRequest {
    readonly project: string;
    readonly stack: string;
    /** The program's file in the current folder, or "." for the folder itself. */
    readonly entry: string;
    /** By `NAMESPACE:NAME`. */
    readonly config: Readonly<Record<string, string>>;
    readonly secretKeys: readonly string[];
    /** The secrets that `config` lacks may come from there. */
    readonly hasEnvironment: boolean;
    /** Its resources have their recorded outputs; those of all others are unknown. */
    readonly state: readonly RecordedResource[];
}

export interface ProgramReport {
    readonly sites: readonly InspectedSite[];
    /** All that the program has registered. Only apps, jobs, quotas and the like have their inputs. */
    readonly resources: readonly RecordedResource[];
    /** @default - the program has run to its end */
    readonly failure?: string;
}
