/** What the state keeps of a site that a program declares. Verbs read it in place of a stack file. */
import type { RecordedResource } from "../../clients/pulumiState";
import { asString, isObject } from "../../common/json";

/** Name of the component's output. */
export const SITE_RECORD = "siteRecord";

export interface SiteRecord {
    /** The prefix of its resource names. @default - it has none */
    readonly name?: string;
    /** JSON, as under `pulumi-mesos:site` in a stack file. */
    readonly declaration: string;
    /** Those of the operator, Marathon and Metronome, by name. */
    readonly secrets: Readonly<Record<string, string>>;
    /** Certificates of the site's own authority, PEM; empty if it has none. */
    readonly authorities: string;
}

/** Every site has one resource of this type. */
export const SECRETS_TYPE = "pulumi-mesos:shared:SiteSecrets";
export const SEPARATOR = ":";

/** The name of a site's resource. */
export const qualifyName = (site: string | undefined, name: string): string =>
    site === undefined ? name : site + SEPARATOR + name;

/** The name of a value in the stack's configuration that only one site uses. */
export const ownConfigKey = (site: string | undefined, name: string): string =>
    site === undefined ? name : `${site}.${name}`;

const nameOf = (urn: string): string => urn.slice(urn.lastIndexOf("::") + 2);

export const listSiteNames = (resources: readonly Pick<RecordedResource, "type" | "urn">[]): string[] =>
    resources
        .filter(({ type }) => type === SECRETS_TYPE)
        .flatMap(({ urn }) => nameOf(urn).split(SEPARATOR).slice(0, -1));

/** The resources from which an app, job or quota has the addresses of its servers. */
export const listServerSources = ({
    propertyDependencies: sources,
}: Pick<RecordedResource, "propertyDependencies">): readonly string[] =>
    sources?.["server"] ?? sources?.["masters"] ?? [];

/** A site's resources, and the program's own apps, jobs and quotas on it. The site without a name has all that no other has. */
export function selectSiteResources<T extends Pick<RecordedResource, "type" | "urn" | "propertyDependencies">>(
    site: string | undefined,
    resources: readonly T[],
): readonly T[] {
    const names = listSiteNames(resources);
    if (site !== undefined) names.push(site);
    if (names.length === 0) return resources;
    const siteOf = (urn: string): string | undefined => names.find((name) => nameOf(urn).startsWith(name + SEPARATOR));
    return resources.filter(
        (resource) => [resource.urn, ...listServerSources(resource)].map(siteOf).find(Boolean) === site,
    );
}

/** @param resources with their secrets; a record that is still encrypted is left out */
export function listSiteRecords(resources: readonly RecordedResource[]): SiteRecord[] {
    const names = listSiteNames(resources);
    return resources.flatMap(({ urn, type, outputs }) => {
        const record = outputs?.[SITE_RECORD];
        if (!type.startsWith("pulumi-mesos:") || !isObject(record) || typeof record["declaration"] !== "string")
            return [];
        // Earlier versions recorded no name: it was that of the component.
        return {
            name: names.find((name) => name === nameOf(urn)),
            ...(record as unknown as SiteRecord),
            authorities: asString(record["authorities"]),
        };
    });
}
