/** Escapes a value in a Java properties file, which is read as Latin-1. */
export const escapeProperty = (text: string): string =>
    text.replace(/^ |\\|[^ -~]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);
