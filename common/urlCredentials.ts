/** Keeps the credentials in URLs out of messages. */

/**
 * Replaces logins and secret query parameters with `***`. It does not parse the URL: a refused one is often malformed, and its
 * password may contain `/`, `@` or spaces.
 */
export function hideUrlCredentials(text: string): string {
    return text
        .replace(/(\/\/|\bhttps?:\/)[^\s/:@]*(?::.*|@\S*)?@/gi, "$1***@")
        .replace(/^[\w.-]+:(?!\/+\*\*\*@|\/\/).+@(?!sha\d+:)(?=[\w[])/, "***@")
        .replace(/([?&][\w-]*(?:password|token|secret|signature|key)=)[^\s&]+/gi, "$1***");
}

/** A value as JSON, without the credentials of its URLs; undefined for undefined. */
export function stringifyForMessage(value: unknown): string | undefined {
    return JSON.stringify(value, (_, item: unknown) => (typeof item === "string" ? hideUrlCredentials(item) : item));
}
