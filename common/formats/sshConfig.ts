/** Values of OpenSSH's options, see ssh_config(5). Those given with `-o` are split into words like the lines of a file. */

export const quoteForSsh = (word: string): string =>
    /^[\w@%+:,./~-]+$/.test(word) ? word : `"${word.replace(/["\\]/g, "\\$&")}"`;

/** For options in which ssh replaces tokens such as `%h`. */
export const escapeSshTokens = (text: string): string => text.replaceAll("%", "%%");
