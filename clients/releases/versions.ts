/** The order of tags. */

const CANDIDATE_MARK = /[-._]?(?<![a-z])(?=(?:alpha|beta|pre|rc)(?![a-z]))/gi;
const COMMIT = /(?<![a-z\d])(?=\d*[a-f])(?=[a-f]*\d)[a-f\d]{7,}(?![a-z\d])/;

/** Such as `v2-rc1` or `2.0beta`. */
export const isPrerelease = (tag: string): boolean => tag.search(CANDIDATE_MARK) >= 0;

/** Numbers count as numbers, and a prerelease such as `v2-rc1` comes before `v2`. */
export function compareVersions(a: string, b: string): number {
    const toKey = (tag: string): string =>
        `${tag.replace(CANDIDATE_MARK, " ").replace(/\d+/g, (digits) => digits.padStart(20, "0"))}!`;
    const [first, second] = [toKey(a), toKey(b)];
    return Number(first > second) - Number(first < second);
}

/** The text before the first number. Tags are versions of each other only if it is the same; a tag with a commit's hash has none. */
export function findScheme(tag: string | undefined): string | undefined {
    return tag === undefined || COMMIT.test(tag) ? undefined : /^(\D*)\d/.exec(tag)?.[1];
}

/** False if either is no version, or they are not versions of each other. */
export function isHigher(tag: string | undefined, other: string | undefined): boolean {
    const scheme = findScheme(tag);
    return scheme !== undefined && scheme === findScheme(other) && compareVersions(tag ?? "", other ?? "") > 0;
}
