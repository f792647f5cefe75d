/** Finds the parts of a text that look generated, such as tokens, keys and signatures, whatever their name. */

/** Offsets of the first character, and after the last. */
export type Span = readonly [start: number, end: number];

/** The alphabets of Base64, of JSON Web Tokens and of values in URLs. An image's digest is public. */
const TOKEN = /\bsha256:[\da-f]{64}|(\w[\w+/%~.-]*|[+/][\w+/%~.-]+)(?:=+(?![\w"'$/-]))?/g;
const UUID = /[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/i;
/** Those of 64 bits. */
const MAX_NUMBER_DIGITS = 20;

/** As in camel case, and numbers. Those of a name have about five characters, those of a random text fewer than three. */
const splitWords = (text: string): string[] => text.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])|\d+/g) ?? [];

function hasShortWords(text: string, minChars: number, maxMeanChars: number): boolean {
    const words = splitWords(text);
    const chars = words.join("").length;
    return chars >= minChars && chars / words.length < maxMeanChars;
}

/** @param run letters and digits */
function isRandomRun(run: string): boolean {
    if (/^\d*$/.test(run)) return run.length > MAX_NUMBER_DIGITS;
    if (/^([\da-f]{16,}|[a-z\d]{20,}|[A-Z\d]{20,})$/.test(run)) return true;
    return hasShortWords(run, 12, 2.5) || hasShortWords(run, 16, 3.5) || hasShortWords(run, 28, 4.5);
}

/** Whether it is random even though punctuation breaks it into short runs. */
export const isJumbled = (text: string): boolean =>
    /[a-z][A-Z]/.test(text) && /[a-z]\d|\d[a-z]/i.test(text) && hasShortWords(text, 10, 2.4);

const isRandom = (token: string): boolean =>
    UUID.test(token) || isJumbled(token) || token.split(/[^a-z\d]+/i).some(isRandomRun);

/** The host, folders and file name around the random part of a path or URL stay readable. */
function trimPath(token: string, start: number): Span {
    const parts = token.split("/");
    const isKept = (part: string): boolean => /^[a-z\d_.-]*$/.test(part) && !isRandom(part);
    const [first, last] = [parts.findIndex((part) => !isKept(part)), parts.findLastIndex((part) => !isKept(part))];
    if (!token.startsWith("/") || first < 1) return [start, start + token.length];
    return [start + parts.slice(0, first).join("/").length + 1, start + parts.slice(0, last + 1).join("/").length];
}

export const findRandomTexts = (text: string): Span[] =>
    [...text.matchAll(TOKEN)].flatMap(({ 0: token, 1: word, index }) =>
        word !== undefined && isRandom(word) ? [trimPath(token, index)] : [],
    );
