/** Reads the files that people write. */
import { readFileSync, statSync } from "node:fs";
import { UserError } from "../errors";
import { isObject, type JsonObject } from "../json";
import { findJsonFault } from "./syntax";
import { decodeText, normalizeText, type SourceFault } from "./text";
import { YamlReader } from "./yamlReader";

/** The parser needs 30 times a file's size in memory. A stack file with a line for each of 10,000 agents has about 1 MiB. */
export const MAX_FILE_MIB = 10;

/** Does not open the file. @returns undefined if it is small enough to be read */
export function findSizeFault(path: string): SourceFault | undefined {
    const sizeMiB = statSync(path).size / 2 ** 20;
    if (sizeMiB <= MAX_FILE_MIB) return undefined;
    return {
        kind: "size",
        message: `the file has ${Math.ceil(sizeMiB * 10) / 10} MiB, and the limit is ${MAX_FILE_MIB} MiB`,
        fix: "check that it is the right file; write hosts as ranges, and divide apps and jobs among several files",
    };
}

/** The text of a file, with its own line ends. */
export const readSourceText = (path: string): string | SourceFault =>
    findSizeFault(path) ?? decodeText(readFileSync(path));

/** @param verdict completes "PATH …", e.g. "is not valid YAML" */
export function makeFileError(path: string, verdict: string, { line, message, fix }: SourceFault): UserError {
    const place = line === undefined ? "" : `line ${line}: `;
    return new UserError(`${path} ${verdict}: ${place}${message}${fix === undefined ? "" : `\n  fix: ${fix}`}`);
}

/**
 * The text of a file, as `normalizeText` returns it.
 * @throws {UserError} if the file is too large, or is not text
 */
export function readSourceFile(path: string): string {
    const text = readSourceText(path);
    if (typeof text !== "string") throw makeFileError(path, "cannot be read", text);
    return normalizeText(text);
}

/**
 * The map in a YAML file of settings; an empty one if the file has none.
 * @param path for messages
 * @throws {UserError} with the first fault; it quotes no value
 */
export function parseYamlSettings(path: string, text: string, readerClass = YamlReader): JsonObject {
    const reader = new readerClass(normalizeText(text));
    const [value] = reader.parse().map((document) => reader.readDocument(document));
    const [fault] = reader.faults;
    if (fault !== undefined) throw makeFileError(path, "is not valid YAML", fault);
    return isObject(value) ? value : {};
}

/** @throws {UserError} if the file is too large, or is not JSON; the message quotes no value */
export function readJsonFile(path: string): unknown {
    const text = readSourceFile(path);
    const fault = findJsonFault(text);
    if (fault !== undefined) throw makeFileError(path, "cannot be read", fault);
    return JSON.parse(text);
}
