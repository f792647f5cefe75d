/** Text in commands of a POSIX shell. */

const isPlain = (text: string): boolean => /^[\w@%+=:,./-]+$/.test(text);

export const escapeInSingleQuotes = (text: string): string => text.replaceAll("'", "'\\''");

export const escapeInDoubleQuotes = (text: string): string => text.replace(/["$`\\]/g, "\\$&");

/** For here-documents and between backticks, where quotation marks need no escape. */
export const escapeExpansions = (text: string): string => text.replace(/[$`\\]/g, "\\$&");

/** A word as a POSIX shell reads it. */
export const quoteForShell = (word: string): string => (isPlain(word) ? word : `'${escapeInSingleQuotes(word)}'`);

/** For the default in `${NAME:-default}`, where single quotes may be ordinary characters. */
export const quoteDefault = (word: string): string => (isPlain(word) ? word : `"${escapeInDoubleQuotes(word)}"`);

/** A word without line breaks, as csh and fish read it too. Inside their quotes, `!` and `\` are special. */
export const quoteForAnyShell = (word: string): string => `'${word.replace(/['!\\]/g, "'\\$&'")}'`;
