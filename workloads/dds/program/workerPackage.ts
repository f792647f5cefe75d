/**
 * Reads and extends DDS worker packages. A package, `DDSWorker.sh`, is a bash script, the line `PAYLOAD:` and a compressed tar archive.
 * The archive contains the session's id, which is a secret: whoever has it can run tasks in the session.
 */
import { gunzipSync, gzipSync } from "node:zlib";
import { escapeInSingleQuotes } from "../../../common/formats/shell";

const PAYLOAD_LINE = Buffer.from("\nPAYLOAD:\n");
const BLOCK_BYTES = 512;
/** Script that agents run before they start. */
const ENVIRONMENT_FILE = "user_worker_env.sh";

export interface Session {
    /** UUID; a secret. */
    readonly id: string;
    /** Name that the commander's host gives itself. */
    readonly host: string;
    readonly agentPort: number;
    /** Port for tools and plug-ins. */
    readonly uiPort: number;
}

export class BadPackage extends Error {
    public override readonly name = "BadPackage";
}

interface TarEntry {
    readonly name: string;
    readonly isFile: boolean;
    readonly content: Buffer;
    /** Offset of the next entry. */
    readonly end: number;
}

function readTar(tar: Buffer): TarEntry[] {
    const entries: TarEntry[] = [];
    for (let start = 0; start + BLOCK_BYTES <= tar.length && tar[start] !== 0;) {
        const readField = (offset: number, length: number): string =>
            (tar.toString("latin1", start + offset, start + offset + length).split("\0", 1)[0] ?? "").trim();
        const size = Number.parseInt(readField(124, 12) || "0", 8);
        if (Number.isNaN(size)) {
            throw new BadPackage("the package's archive cannot be read");
        }
        const contentStart = start + BLOCK_BYTES;
        const end = contentStart + Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES;
        entries.push({
            name: readField(0, 100).replace(/^\.\//, ""),
            isFile: ["", "0"].includes(readField(156, 1)),
            content: tar.subarray(contentStart, contentStart + size),
            end,
        });
        start = end;
    }
    return entries;
}

/** The files of a tar archive. Of several with the same name, the last one counts. */
export const filesOf = (tar: Buffer): Map<string, Buffer> =>
    new Map(
        readTar(tar)
            .filter(({ isFile }) => isFile)
            .map(({ name, content }) => [name, content]),
    );

/** A file for a tar archive (ustar), with mode 0700. */
export function tarEntry(name: string, content: Buffer): Buffer {
    const header = Buffer.alloc(BLOCK_BYTES);
    header.write(name, 0);
    header.write("0000700\0", 100);
    header.write("0000000\0", 108);
    header.write("0000000\0", 116);
    header.write(`${content.length.toString(8).padStart(11, "0")}\0`, 124);
    header.write("00000000000\0", 136);
    // The checksum counts its own field as spaces.
    header.write("        0", 148);
    header.write("ustar\0" + "00", 257);
    const checksum = header.reduce((sum, byte) => sum + byte, 0);
    header.write(`${checksum.toString(8).padStart(6, "0")}\0 `, 148);
    const padding = Buffer.alloc((BLOCK_BYTES - (content.length % BLOCK_BYTES)) % BLOCK_BYTES);
    return Buffer.concat([header, content, padding]);
}

function splitPackage(data: Buffer): { script: Buffer; tar: Buffer } {
    const line = data.indexOf(PAYLOAD_LINE);
    if (line < 0 || !data.subarray(0, 2).equals(Buffer.from("#!"))) {
        throw new BadPackage(
            "not a worker package: it must be a script with the line PAYLOAD:, made by dds-prep-worker",
        );
    }
    const payloadStart = line + PAYLOAD_LINE.length;
    try {
        return { script: data.subarray(0, payloadStart), tar: gunzipSync(data.subarray(payloadStart)) };
    } catch (error) {
        throw new BadPackage(`the package's archive cannot be read: ${(error as Error).message}`);
    }
}

/** Reads `[section]` and `name=value` into `section.name` → value. */
export function parseIni(text: string): Map<string, string> {
    const values = new Map<string, string>();
    let section = "";
    for (const line of text.split(/\r?\n/)) {
        section = /^\s*\[([^\]]+)\]/.exec(line)?.[1] ?? section;
        const [, name, value] = /^\s*([\w.-]+)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
        if (name !== undefined && value !== undefined) {
            values.set(`${section}.${name}`, value);
        }
    }
    return values;
}

/** @throws {BadPackage} without the session's id in its message */
export function sessionOf(data: Buffer): Session {
    const files = filesOf(splitPackage(data).tar);
    const info = parseIni(files.get("server_info.cfg")?.toString() ?? "");
    const session = {
        id: files.get("dds.sid")?.toString().trim() ?? "",
        host: info.get("server.host") ?? "",
        agentPort: Number(info.get("server.port")),
        uiPort: Number(info.get("ui.port")),
    };
    if (!/^[0-9a-f-]{36}$/i.test(session.id)) {
        throw new BadPackage("the package contains no session id (dds.sid)");
    }
    if (session.host === "" || !(session.agentPort > 0) || !(session.uiPort > 0)) {
        throw new BadPackage("the package does not contain the commander's address (server_info.cfg)");
    }
    return session;
}

export interface AgentSettings {
    /** Address at which agents reach the commander. @default the one in the package */
    readonly commander?: string | undefined;
    readonly environment: Readonly<Record<string, string>>;
}

/** Adds settings to what agents run before they start. */
export function addSettings(data: Buffer, { commander, environment }: AgentSettings): Buffer {
    const lines = Object.entries(environment).map(([name, value]) => `export ${name}='${escapeInSingleQuotes(value)}'`);
    if (commander !== undefined) {
        // The commander's own host name may not resolve on other hosts.
        const expression = escapeInSingleQuotes(`s|^\\(host *= *\\).*|\\1${commander}|`);
        lines.push(`sed -i -e '${expression}' "$DDS_LOCATION/server_info.cfg"`);
    }
    if (lines.length === 0) {
        return data;
    }
    const { script, tar } = splitPackage(data);
    const existing = filesOf(tar).get(ENVIRONMENT_FILE)?.toString() ?? "";
    const entry = tarEntry(ENVIRONMENT_FILE, Buffer.from(`${[existing, ...lines].filter(Boolean).join("\n")}\n`));
    const extended = Buffer.concat([
        tar.subarray(0, readTar(tar).at(-1)?.end ?? 0),
        entry,
        Buffer.alloc(2 * BLOCK_BYTES),
    ]);
    return Buffer.concat([script, gzipSync(extended)]);
}
