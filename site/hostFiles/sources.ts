/** Reads the files that list hosts, and collects their faults. */
import { statSync } from "node:fs";
import { resolve } from "node:path";
import { type Issue, type IssueDetails, makeIssue } from "../../common/issue";
import { asObject, isObject, type Json, type JsonObject } from "../../common/json";
import type { Key, Place, Position } from "../../common/source/positions";
import { readSourceText } from "../../common/source/sourceFile";
import { normalizeText, type SourceFault } from "../../common/source/text";
import { YamlReader } from "../../common/source/yamlReader";
import { toIssue } from "../stackFile/faults";

export interface Origin {
    /** As the stack file names it. */
    readonly file: string;
    readonly position?: Position;
}

/** An entry for `hosts`. */
export interface ListedHost {
    readonly entry: Json;
    /** @param keys the path of a field in the entry */
    readonly findPlace: (keys: readonly Key[]) => Place;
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
    public parseYaml(file: string, text: string): YamlFile {
        let known = parsed.get(file);
        if (known?.text !== text) {
            const fresh = new YamlReader(text);
            const documents = fresh.parse().map((document) => fresh.readDocument(document));
            known = { text, reader: fresh, values: documents.filter((value) => value !== null) };
            parsed.set(file, known);
        }
        const { reader, values } = known;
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
