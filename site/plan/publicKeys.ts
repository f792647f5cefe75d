/** Public keys of SSH, as in a file `.pub`. */

export const PUBLIC_KEY_FORM = 'lines such as "ssh-ed25519 AAAAC3Nza… COMMENT"';

/** @returns undefined if the text has no key, or anything but keys and comments */
export function parsePublicKeys(text: string): string[] | undefined {
    const lines = text
        .split("\n")
        .map((line) => line.trim())
        .filter((line) => line !== "" && !line.startsWith("#"));
    const isKey = (line: string): boolean => /^(ssh|ecdsa|sk)-\S+\s+[A-Za-z0-9+/]+=*(\s|$)/.test(line);
    return lines.length > 0 && lines.every(isKey) ? lines : undefined;
}

/** A key consists of its type and further fields, each after its length (RFC 4253, section 6.6). */
export function isWholeKey(line: string): boolean {
    const bytes = Buffer.from(line.split(/\s+/)[1] ?? "", "base64");
    let [offset, fields] = [0, 0];
    for (; offset + 4 <= bytes.length; fields++) offset += 4 + bytes.readUInt32BE(offset);
    return offset === bytes.length && fields >= 2;
}

/** @returns `TYPE BASE64`, by the name of the owner */
export const stripComments = (keys: Readonly<Record<string, string>>): Record<string, string> =>
    Object.fromEntries(
        Object.entries(keys).map(([name, text]) => [
            name,
            (parsePublicKeys(text)?.[0] ?? "").split(/\s+/, 2).join(" "),
        ]),
    );
