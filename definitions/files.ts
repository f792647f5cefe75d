/**
 * Reads the definitions that sites keep in folders: Marathon's and Metronome's own JSON or YAML. The keys of each document tell
 * its kind; wrappers that APIs and tools put around definitions are removed.
 */
import type { Issue } from "../common/issue";
import { isObject, type Json, type JsonObject, objectsIn } from "../common/json";
import { locateIssues, type Position, type SourcePlace } from "../common/source/positions";
import { findJsonFault } from "../common/source/syntax";
import { readPlainJson } from "../common/source/plainJson";
import { normalizeText, type SourceFault } from "../common/source/text";
import { YamlReader } from "../common/source/yamlReader";
import { flattenGroup, type GroupSettings } from "./marathon/group";
import type { MarathonFacts } from "./marathon/server";
import { type Finding, Findings } from "./finding";
import { checkVariables } from "./placeholders";
import { type StackValues, ValueFiller } from "./stackValues";

export type { StackValues };

export interface SourceFile {
    /** As shown in messages, e.g. "apps/shop/web.json". */
    readonly path: string;
    readonly text: string;
}

export interface Definition {
    readonly kind: "app" | "pod" | "job";
    readonly definition: JsonObject;
    /** The file and the position in it, e.g. `apps/shop.json/apps(0)`. */
    readonly source: string;
}

interface Source {
    readonly file: string;
    /** Of the entry at a path in the definition; if it is missing, of the nearest entry around it. */
    readonly findPosition: (keys: readonly string[]) => Position | undefined;
}

/** Finds the file and the line of an issue in a definition. */
class DefinitionSources {
    private readonly sources = new Map<string, Source>();

    /** @param name with which the paths of its issues begin, e.g. `apps/shop.yaml#2` */
    public add(name: string, source: Source): void {
        this.sources.set(name, source);
    }

    /** Issues that are not about a definition stay as they are. */
    public locate(issues: readonly Issue[]): Issue[] {
        return locateIssues(issues, (path) => this.findPlace(path));
    }

    /** Adds file and line to something that is not an issue yet. */
    public addPlace<T extends Pick<Issue, "path" | "file" | "line">>(item: T): T {
        const place = this.findPlace(item.path);
        return { ...item, file: place?.file, line: place?.position?.line };
    }

    private findPlace(path: string): SourcePlace | undefined {
        for (let end = path.length; end > 0; end = path.lastIndexOf("/", end - 1)) {
            const source = this.sources.get(path.slice(0, end));
            if (source === undefined) continue;
            const keys = path.slice(end).match(/[^/()]+/g) ?? [];
            return { file: source.file, position: source.findPosition(keys), key: keys.at(-1) };
        }
        return undefined;
    }
}

export interface ReadFiles {
    readonly definitions: readonly Definition[];
    /** Settings of the groups that the files declare. */
    readonly groups: readonly GroupSettings[];
    /** `path` starts with the file's path. */
    readonly findings: readonly Finding[];
    readonly sources: DefinitionSources;
    /** Paths of the files that hold nothing, or only comments. */
    readonly emptyFiles: readonly string[];
}

/** Keys that only an app has. */
export const appKeys: readonly string[] = [
    "cmd",
    "args",
    "container",
    "instances",
    "cpus",
    "mem",
    "env",
    "uris",
    "fetch",
    "healthChecks",
    "ports",
    "portDefinitions",
    "constraints",
    "networks",
];

/** @returns undefined when the keys fit no kind, "mixed" for an app that is also a group */
function detectKind(document: JsonObject): Definition["kind"] | "group" | "mixed" | undefined {
    const hasKey = (key: string): boolean => document[key] !== undefined && document[key] !== null;
    // A pod with a misspelt `containers` must not get the fixes for an app.
    const hasContainers = ([key, value]: [string, Json]): boolean =>
        /contain/i.test(key) && objectsIn(value).some((item) => "resources" in item);
    if (hasKey("containers") || Object.entries(document).some(hasContainers)) return "pod";
    if (hasKey("run")) return "job";
    const isApp = appKeys.some(hasKey);
    if (["apps", "groups", "pods"].some((key) => Array.isArray(document[key]))) return isApp ? "mixed" : "group";
    if (isApp) return "app";
    return hasKey("enforceRole") || hasKey("dependencies") ? "group" : undefined;
}

/** Removes the wrappers that APIs and tools put around definitions, e.g. `{ "app": … }` or a pod's status. */
function unwrap(document: Json): Json[] {
    if (Array.isArray(document)) return document.flatMap(unwrap);
    if (!isObject(document)) return [document];
    if (Object.keys(document).length === 1) {
        const { app, pod, job, apps, pods, jobs } = document;
        const single = app ?? pod ?? job;
        if (isObject(single)) return [single];
        const list = apps ?? pods ?? jobs;
        if (Array.isArray(list)) return list.flatMap(unwrap);
    }
    const { spec, containers } = document;
    return containers === undefined && isObject(spec) && spec["containers"] !== undefined ? [spec] : [document];
}

interface ReadYaml {
    readonly reader: YamlReader;
    readonly documents: readonly Json[];
}

/** JSON is YAML too, and this reader finds lines and repeated keys. */
function readYaml(text: string): ReadYaml {
    const reader = new YamlReader(text);
    const values = reader.parse().map((document) => reader.readDocument(document));
    return { reader, documents: values.filter((value) => value !== null).flatMap(unwrap) };
}

class DefinitionReader {
    public readonly definitions: Definition[] = [];
    public readonly groups: GroupSettings[] = [];
    public readonly findings = new Findings();
    public readonly sources = new DefinitionSources();
    public readonly emptyFiles: string[] = [];

    public constructor(
        private readonly values: StackValues,
        private readonly server: MarathonFacts,
    ) {}

    public readFile(file: SourceFile): void {
        const { path } = file;
        const text = normalizeText(file.text);
        let yaml: ReadYaml | undefined;
        const readWithLines = (): ReadYaml => (yaml ??= readYaml(text));
        const plain = readPlainJson(text);
        if (plain === undefined && !this.checkText(path, text, readWithLines)) return;
        const documents = plain === undefined ? readWithLines().documents : unwrap(plain);
        if (documents.length === 0) this.emptyFiles.push(path);
        const filler = new ValueFiller(this.values, this.findings);
        documents.forEach((document, index) => {
            const source = documents.length > 1 ? `${path}#${index + 1}` : path;
            const findPosition = (keys: readonly string[]): Position | undefined =>
                readWithLines().reader.positions.find(readWithLines().documents[index], keys);
            this.sources.add(source, { file: path, findPosition });
            if (isObject(document)) this.addDocument(filler.fillDocument(document, source), source);
            else
                this.findings.refuse("FILE_NOT_A_MAP", source, "contains no definition: a definition is a map", {
                    value: document,
                });
        });
    }

    /** @returns whether the text can be read */
    private checkText(path: string, text: string, readWithLines: () => ReadYaml): boolean {
        const jsonFault = /\.json$/i.test(path) && text.trim() !== "" ? findJsonFault(text) : undefined;
        if (jsonFault !== undefined) {
            this.refuseFile("FILE_JSON", path, jsonFault);
            return false;
        }
        const { faults, slips } = readWithLines().reader;
        for (const fault of faults)
            this.refuseFile(fault.kind === "duplicate" ? "FILE_KEY_TWICE" : "FILE_YAML", path, fault);
        if (faults.length > 0) return false;
        for (const { message, fix, line } of slips)
            this.findings.all.push({ severity: "warning", code: "FILE_TEXT", path, message, fix, file: path, line });
        return true;
    }

    private refuseFile(code: string, path: string, { line, message, fix }: SourceFault): void {
        this.findings.all.push({ severity: "refused", code, path, message, fix, file: path, line });
    }

    private addDocument(document: JsonObject, source: string): void {
        const kind = detectKind(document);
        if (kind === "group") this.addGroup(document, source);
        else if (kind === "mixed")
            this.findings.refuse("FILE_MIXED", source, "is both an app and a group: the server would drop the app", {
                fix: "move the app into a file of its own",
            });
        else if (kind !== undefined) this.definitions.push({ kind, definition: document, source });
        else if (document["cron"] !== undefined)
            this.findings.refuse("FILE_SCHEDULE", source, "is a schedule without its job", {
                value: Object.keys(document),
                fix: "move it into the job's schedules",
            });
        else
            this.findings.refuse("FILE_KIND", source, "is not an app, pod, group or job", {
                value: Object.keys(document),
                fix: "an app has cmd or container, a pod has containers, a group has apps, a job has run",
            });
    }

    private addGroup(document: JsonObject, source: string): void {
        const { groups, apps, pods, findings } = flattenGroup(document, this.server);
        // The errors of apps and pods are reported, with better paths, when each is checked. In an export, every group has a version.
        const version = findings.find(({ code }) => code === "GROUP_READ_ONLY");
        for (const finding of findings)
            if (finding === version || (finding.code.startsWith("GROUP_") && finding.code !== "GROUP_READ_ONLY"))
                this.findings.all.push({ ...finding, path: `${source}${finding.path}` });
        this.groups.push(
            ...groups.filter(
                ({ dependencies, enforceRole }) => dependencies !== undefined || enforceRole !== undefined,
            ),
        );
        for (const { kind, id, definition, at } of [...apps, ...pods])
            this.definitions.push({ kind, definition: { ...definition, id }, source: `${source}${at}` });
    }
}

/** Reads definitions from files. Each definition itself is checked later, by `inspectApp`, `inspectPod` or `inspectJob`. */
export function readDefinitions(files: readonly SourceFile[], values: StackValues, server: MarathonFacts): ReadFiles {
    const reader = new DefinitionReader(values, server);
    for (const file of files) reader.readFile(file);
    const { definitions, groups, findings, sources, emptyFiles } = reader;
    for (const { definition, source } of definitions) checkVariables(definition, source, findings);
    return { definitions, groups, findings: findings.all, sources, emptyFiles };
}
