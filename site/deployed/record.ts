/** What the state keeps of a site that a program declares. Verbs read it in place of a stack file. */
import type { RecordedResource } from "../../clients/pulumiState";
import { isObject } from "../../common/json";

/** Name of the component's output. */
export const SITE_RECORD = "siteRecord";

export interface SiteRecord {
    /** JSON, as under `pulumi-mesos:site` in a stack file. */
    readonly declaration: string;
    /** Those of the operator, Marathon and Metronome, by name. */
    readonly secrets: Readonly<Record<string, string>>;
    /** Certificates of the site's own authority, PEM; empty if it has none. */
    readonly authorities: string;
}

/** @param resources with their secrets */
export const listSiteRecords = (resources: readonly RecordedResource[]): SiteRecord[] =>
    resources.flatMap(({ type, outputs }) => {
        const record = outputs?.[SITE_RECORD];
        return type.startsWith("pulumi-mesos:") && isObject(record) ? (record as unknown as SiteRecord) : [];
    });
