/** The record that `up` leaves of each site, in whatever form it is declared, and the site's part of a state. */
import * as z from "zod";
import type { RecordedResource } from "../../clients/pulumiState";
import { nameOf } from "../../clients/pulumiUrn";
import { omitUndefined } from "../../common/json";
import { operatorPrincipal, principalSecret } from "../plan/principals";
import { visible } from "./resources";

/** Name of the output of the component {@link SECRETS_TYPE}. */
export const SITE_RECORD = "siteRecord";

export interface SiteRecord {
    /** The prefix of its resource names. @default - it has none */
    readonly name?: string;
    /** JSON, as under `pulumi-mesos:site` in a stack file. @default - the stack file has it, or the site is only an ensemble */
    readonly declaration?: string;
    /** Those of the operator, Marathon, Metronome and campaigns, and those that the program gives, by name. */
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

export const listSiteNames = (resources: readonly Pick<RecordedResource, "type" | "urn">[]): string[] =>
    resources
        .filter(({ type }) => type === SECRETS_TYPE)
        .flatMap(({ urn }) => nameOf(urn).split(SEPARATOR).slice(0, -1));

/** The resources from which an app, job or quota has the addresses of its servers. */
export const listServerSources = ({
    propertyDependencies: sources,
}: Pick<RecordedResource, "propertyDependencies">): readonly string[] =>
    sources?.["server"] ?? sources?.["masters"] ?? [];

/** Whether it is one of this package's components, or lies below one. */
export const isPartOfSite = (urn: string): boolean => /(::|\$)pulumi-mesos:\w+:\w+(::|\$)/.test(urn);

/** Whether a site has registered it for one of its files, sections or workloads. */
export const isFileWork = ({ urn }: Pick<RecordedResource, "urn">): boolean =>
    /pulumi-mesos:(\w+:(MarathonWork|MetronomeWork|OperatorSettings)|workloads:\w+)\$mesos:index:\w+::/.test(urn);

/** Whether a program has declared it with the `server` or `api` of one of its sites. */
export const isProgramWork = (resource: Pick<RecordedResource, "type" | "urn" | "propertyDependencies">): boolean =>
    /^mesos:index:(Marathon|Metronome|Mesos)/.test(resource.type) &&
    !isFileWork(resource) &&
    listServerSources(resource).some(isPartOfSite);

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

/** The secrets that are still encrypted are left out. */
const recordSchema = z.object({
    /** Only in the records of versions up to 1.4, and not in the first ones. */
    name: z.string().optional(),
    declaration: z.string().optional(),
    secrets: visible(z.record(z.string(), visible(z.string()))),
    authorities: visible(z.string()),
});

const stackOutputs = z.object({
    operator: z.object({ secret: z.unknown().optional() }),
    authorities: z.unknown().optional(),
});

/** @param name of the site, unless the record has one. @returns none if there is no record, or it is still encrypted */
function parseRecord(name: string | undefined, value: unknown): SiteRecord[] {
    const record = recordSchema.safeParse(value).data;
    if (record === undefined) return [];
    const { declaration, secrets = {}, authorities = "" } = record;
    return [{ name: record.name || name, declaration, secrets: omitUndefined(secrets), authorities }];
}

/** Up to version 1.4, a program's site had its record in its outermost component, and that of a stack file only the stack's outputs. */
function convertRecord({ urn, type, outputs = {} }: RecordedResource, names: readonly string[]): SiteRecord[] {
    const ofStack = type === "pulumi:pulumi:Stack" ? stackOutputs.safeParse(outputs).data : undefined;
    if (ofStack !== undefined) {
        const secrets = { [principalSecret(operatorPrincipal)]: ofStack.operator.secret };
        return parseRecord(undefined, { secrets, authorities: ofStack.authorities });
    }
    if (!type.startsWith("pulumi-mesos:") || type === SECRETS_TYPE) return [];
    // The first records had no name: it was that of the component.
    const ownName = names.find((name) => name === nameOf(urn));
    return parseRecord(ownName, outputs[SITE_RECORD]);
}

/** One for each site. @param resources of the whole stack, with their secrets */
export function listSiteRecords(resources: readonly RecordedResource[]): SiteRecord[] {
    const names = listSiteNames(resources);
    const current = resources
        .filter(({ type }) => type === SECRETS_TYPE)
        .flatMap((resource) => parseRecord(listSiteNames([resource])[0], resource.outputs?.[SITE_RECORD]));
    // The stack is the first resource, and says least.
    const converted = resources.flatMap((resource) => convertRecord(resource, names));
    return [...new Map([...converted, ...current].map((record) => [record.name, record])).values()];
}
