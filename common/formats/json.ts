/** Escapes a part of a JSON string. */
export const escapeJson = (text: string): string => JSON.stringify(text).slice(1, -1);

/** The reverse of {@link escapeJson}. A text that is not validly escaped is returned as it is. */
export function unescapeJson(text: string): string {
    try {
        return JSON.parse(`"${text}"`) as string;
    } catch {
        return text;
    }
}
