/** The URLs of sources: which of them name the same repository, and how git is sent to a copy. Pure. */
import { sha256Of } from "../../../programs/service/files";

/** Without the endings that servers ignore. */
export const bareUrl = (url: string): string => url.replace(/\/+$/, "").replace(/\.git$/, "");

/** The name of the copy of a source that is not declared. A fork gets a copy of its own. */
export function automaticName(url: string): string {
    const [name = "source"] = /[a-z0-9][a-z0-9._+-]{0,60}$/.exec(bareUrl(url).toLowerCase()) ?? [];
    return `${name}-${sha256Of(bareUrl(url)).slice(0, 12)}`;
}

const NAME_CHARACTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._+-/".split("");

const quoteForGit = (text: string): string => `"${text.replace(/["\\]/g, "\\$&")}"`;

/**
 * A git configuration that redirects whole URLs, for recipes that run git themselves. Git replaces the longest prefix for which
 * it has a rule, so every longer name gets a rule that leaves it as it is: `Readout` must not catch `ReadoutCard`.
 * @param copies URLs of the copies by original URL
 */
export function formatRedirects(copies: Readonly<Record<string, string>>): string {
    const redirects = Object.entries(copies).flatMap(([url, copy]) =>
        [url, bareUrl(url), `${bareUrl(url)}.git`].map((spelling) => [spelling, copy] as const),
    );
    const others = redirects.flatMap(([url]) => NAME_CHARACTERS.map((next) => [url + next, url + next] as const));
    const rules = [...new Map([...others, ...redirects])];
    return rules.map(([from, to]) => `[url ${quoteForGit(to)}]\ninsteadOf = ${quoteForGit(from)}\n`).join("");
}
