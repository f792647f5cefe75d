/** Keeps productions from sharing seeds, with each other and with those that the site has had. They would generate the same events. */
import type { RecordedResource } from "../../clients/pulumiState";
import { adviseConsent, confirms } from "../../common/consent";
import { type Issue, makeIssue } from "../../common/issue";
import type { Report } from "../../site/checks/report";
import { Choices } from "../../site/deployed/choices";
import { formatPath } from "../../site/fieldPath";
import type { SiteConfig } from "../../site/schema";
import { listDeployed } from "./deployed";
import { campaignDir } from "./plan";
import { seedsOf } from "./program/settings";

interface SeedRange {
    readonly name: string;
    /** Of the results: `HOST:DIR`. */
    readonly place: string;
    readonly first: number;
    readonly last: number;
}

const RECORD = /^seeds of (\S+) in (.+)=(\d+)-(\d+)$/;
const toRecord = ({ name, place, first, last }: SeedRange): string => `seeds of ${name} in ${place}=${first}-${last}`;

const listDeclared = (site: SiteConfig): SeedRange[] =>
    Object.entries(site.workloads.productions).map(([name, config]) => {
        const [first, last] = seedsOf(config);
        return {
            name,
            place: `${config.host}:${campaignDir(site, { kind: "productions", name, config })}`,
            first,
            last,
        };
    });

/** Up to version 1.4, only the deployed settings had them. */
function listUsed(choices: Choices, resources: readonly RecordedResource[]): SeedRange[] {
    const recorded = choices.toRecord().flatMap((line) => {
        const [, name, place = "", first, last] = RECORD.exec(line) ?? [];
        return name === undefined ? [] : { name, place, first: Number(first), last: Number(last) };
    });
    const deployed = listDeployed(resources).flatMap(({ name, host, settings: { work, dir } }) => {
        if (work?.kind !== "production") return [];
        const [first, last] = seedsOf(work);
        return { name, place: `${host}:${dir}`, first, last };
    });
    return [...recorded, ...deployed];
}

/** The state keeps one range for each production and first seed, because results stay when a production changes or goes. */
export function recordSeeds(site: SiteConfig, choices: Choices, resources: readonly RecordedResource[]): void {
    const kept = new Map<string, SeedRange>();
    for (const range of [...listUsed(choices, resources), ...listDeclared(site)]) {
        const key = `${range.name} ${range.first}`;
        choices.set(toRecord(range), false);
        kept.set(key, { ...range, last: Math.max(range.last, kept.get(key)?.last ?? 0) });
    }
    for (const range of kept.values()) choices.set(toRecord(range), true);
}

/** The first seed after one of these ranges from which `count` seeds are free. */
function findFreeSeed(ranges: readonly SeedRange[], count: number): number {
    const sorted = ranges.toSorted((a, b) => a.first - b.first);
    let seed = sorted[0]?.first ?? 1;
    for (const { first, last } of sorted) if (first < seed + count) seed = Math.max(seed, last + 1);
    return seed;
}

const pathOf = ({ name }: SeedRange): string => formatPath(["workloads", "productions", name, "seed"]);

/** Without the state, either of two productions may be the deployed one. */
export function checkSeeds(site: SiteConfig, report: Report): void {
    const ranges = listDeclared(site).sort((a, b) => a.first - b.first);
    ranges.forEach(({ name, first, last }, index) => {
        const next = ranges[index + 1];
        if (next === undefined || next.first > last) return;
        const free = findFreeSeed(ranges, Math.max(last - first, next.last - next.first) + 1);
        report.addError(
            "SEEDS_OVERLAP",
            pathOf(next),
            `${name} also uses the seeds ${next.first} to ${Math.min(last, next.last)} (of ${first} to ${last}), so both would generate the same events`,
            {
                value: next.first,
                fix: `give the newer of ${name} and ${next.name} \`seed: ${free}\`; a deployed production starts anew when its seed changes`,
            },
        );
    });
}

/** A production may keep the seeds that it has had, also if it is renamed with its folder. */
export function checkUsedSeeds(site: SiteConfig, resources: readonly RecordedResource[]): Issue[] {
    const [used, declared] = [listUsed(new Choices(resources), resources), listDeclared(site)];
    return declared.flatMap((range) => {
        const own = used.filter(({ name, place }) => name === range.name || place === range.place);
        const other = used.find((one) => {
            const [first, last] = [Math.max(range.first, one.first), Math.min(range.last, one.last)];
            return first <= last && !own.some((had) => had.first <= first && last <= had.last);
        });
        if (other === undefined || confirms(site, "seeds", range.name)) return [];
        const free = findFreeSeed([...used, ...declared], range.last - range.first + 1);
        return makeIssue(
            "SEEDS_USED",
            pathOf(range),
            `the production ${other.name} has used the seeds ${other.first} to ${other.last}, so this one would repeat events of ${other.place}`,
            {
                value: range.first,
                fix: `write \`seed: ${free}\`; to reuse the seeds, ${adviseConsent(site.cluster, "seeds", range.name)}`,
            },
        );
    });
}
