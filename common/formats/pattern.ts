/** A regular expression that matches exactly this text. */
export const escapePattern = (text: string): string => text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");

/** `*` stands for any text, and `?` for one character. Unlike in the globs of paths, `/`, `[` and `{` are ordinary. */
export const wildcardPattern = (pattern: string): RegExp =>
    new RegExp(
        `^${pattern
            .split("*")
            .map((part) => part.split("?").map(escapePattern).join("."))
            .join(".*")}$`,
    );

export const matchesPattern = (text: string, pattern: string): boolean => wildcardPattern(pattern).test(text);
