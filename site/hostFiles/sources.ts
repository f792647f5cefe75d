/** Reads the files that list hosts, and collects their faults. */
import { readdirSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { type Issue, type IssueDetails, makeIssue } from "../../common/issue";
import { asObject, isObject, type Json, type JsonObject } from "../../common/json";
import type { Key, SourcePlace, Position } from "../../common/source/positions";
import { readSourceText } from "../../common/source/sourceFile";
import { normalizeText, type SourceFault } from "../../common/source/text";
import { YamlReader } from "../../common/source/yamlReader";
import { toIssue } from "../stackFile/faults";
import { AnsibleYamlReader, indentContinuations } from "./ansibleYaml";

export interface Origin {
    /** As the stack file names it. */
    readonly file: string;
    readonly position?: Position;
}

/** An entry for `hosts`. */
export interface ListedHost {
    readonly entry: Json;
    /** @param keys the path of a field in the entry */
    readonly findPlace: (keys: readonly Key[]) => SourcePlace;
}

/** What one file adds to the site. */
export interface HostList {
    /** By name or range. */
    readonly hosts: ReadonlyMap<string, ListedHost>;
    readonly groups: ReadonlyMap<string, readonly string[]>;
}

export interface YamlFile {
    readonly map: JsonObject;
    /** @param parent any map in the file */
    readonly originOf: (parent: unknown, ...keys: Key[]) => Origin;
}

type YamlKind = "hosts" | "inventory" | "variables";

function readYaml(text: string, kind: YamlKind): { reader: YamlReader; values: Json[] } {
    const read = (reader: YamlReader): ReturnType<typeof readYaml> => {
        const documents = reader.parse().map((document) => reader.readDocument(document));
        return { reader, values: documents.filter((value) => value !== null) };
    };
    if (kind === "hosts") return read(new YamlReader(text));
    const first = read(new AnsibleYamlReader(text, kind));
    return first.reader.faults.length === 0 ? first : read(new AnsibleYamlReader(indentContinuations(text), kind));
}

/** A command loads its stack several times, and a long file takes a second to parse. */
const parsed = new Map<string, { text: string; reader: YamlReader; values: Json[] }>();

export class HostSources {
    public readonly issues: Issue[] = [];
    public readonly warnings: Issue[] = [];
    /** Of all files that were read. */
    public readonly texts = new Map<string, string>();

    /** @param root the folder to which paths refer */
    public constructor(public readonly root: string) {}

    /** Inventories often hold passwords, so no message may quote a line. */
    public refuse({ file, position }: Origin, message: string, details: IssueDetails, list = this.issues): void {
        const line = position?.line;
        list.push({
            ...makeIssue("HOST_FILE", line === undefined ? file : `line ${line}`, message, details),
            file,
            line,
        });
    }

    public warn(origin: Origin, message: string, details: IssueDetails): void {
        this.refuse(origin, message, details, this.warnings);
    }

    private addFault(file: string, fault: SourceFault): void {
        const issue = toIssue(fault);
        this.issues.push({ ...issue, path: fault.line === undefined ? file : issue.path, file });
    }

    public kindOf(path: string): "file" | "folder" | undefined {
        try {
            const stats = statSync(resolve(this.root, path));
            if (stats.isDirectory()) return "folder";
            return stats.isFile() ? "file" : undefined;
        } catch {
            return undefined;
        }
    }

    /** @returns nothing after a fault, or if there is no such folder */
    public listFolder(path: string): string[] {
        try {
            return this.kindOf(path) === "folder" ? readdirSync(resolve(this.root, path)) : [];
        } catch (error) {
            const { code = "" } = error as NodeJS.ErrnoException;
            this.refuse({ file: path }, `the folder cannot be read (${code})`, { fix: "check its permissions" });
            return [];
        }
    }

    /** @returns "" after a fault */
    public readText(file: string): string {
        try {
            const text = readSourceText(resolve(this.root, file));
            if (typeof text === "string") this.texts.set(file, normalizeText(text));
            else this.addFault(file, text);
        } catch (error) {
            const { code = "" } = error as NodeJS.ErrnoException;
            this.refuse({ file }, `the file cannot be read (${code})`, { fix: "check its permissions" });
        }
        return this.texts.get(file) ?? "";
    }

    /** @returns an empty map after a fault */
    public parseYaml(file: string, text: string, kind: YamlKind): YamlFile {
        const key = `${kind} ${file}`;
        let known = parsed.get(key);
        if (known?.text !== text) {
            known = { text, ...readYaml(text, kind) };
            parsed.set(key, known);
        }
        const { reader, values } = known;
        for (const line of reader instanceof AnsibleYamlReader ? reader.repeatedLines : [])
            this.warn({ file, position: { line } }, "this key is repeated, and only its last value is used", {
                fix: "keep only one of them",
            });
        for (const fault of reader.faults) this.addFault(file, fault);
        if (reader.faults.length === 0 && (values.length > 1 || !values.every(isObject)))
            this.refuse({ file }, "the file must hold one map", {
                fix: "write entries such as NAME: …, without --- between them",
            });
        return {
            map: reader.faults.length === 0 ? asObject(values[0]) : {},
            originOf: (parent, ...keys) => ({ file, position: reader.positions.find(parent, keys) }),
        };
    }
}
