/** Replaces folders of work, such as campaigns, by entries of `workloads`, so that checks and plans know only these. */
import { basename, extname } from "node:path";
import type { SourceFile } from "../definitions/files";
import { type Issue, type IssueDetails, makeIssue } from "../common/issue";
import { asObject, isObject, type Json, type JsonObject } from "../common/json";
import { suggestName } from "../common/nearest";
import { findJsonFault } from "../common/source/syntax";
import { type Key, locateIssues, type SourcePlace } from "../common/source/positions";
import { normalizeText } from "../common/source/text";
import { YamlReader } from "../common/source/yamlReader";
import { readFolders } from "./definitionFolders";
import { formatPath, parsePath } from "./fieldPath";
import { toIssue } from "./stackFile/faults";
import { type WorkFolders, workloads } from "./workloads/workload";

export interface WorkFile {
    /** Its field of `workloads`. */
    readonly section: string;
    readonly name: string;
    /** Without `kind` and `name`. */
    readonly entry: JsonObject;
    /** @param keys the path of a field in the entry */
    readonly findPlace: (keys: readonly Key[]) => SourcePlace;
}

interface Findings {
    readonly issues: Issue[];
    readonly warnings: Issue[];
}

/** @returns undefined after a fault */
export function readWorkFile(
    { path: file, text: written }: SourceFile,
    { sections }: WorkFolders,
    { issues, warnings }: Findings,
): WorkFile | undefined {
    const text = normalizeText(written);
    const reader = new YamlReader(text);
    const documents = reader
        .parse()
        .flatMap((document) => [reader.readDocument(document)].filter((one) => one !== null));
    const jsonFault = /\.json$/i.test(file) && text.trim() !== "" ? findJsonFault(text) : undefined;
    const faults = jsonFault === undefined ? reader.faults : [jsonFault];
    issues.push(...faults.map((fault) => ({ ...toIssue(fault), file })));
    if (faults.length > 0) return undefined;
    for (const { message, fix, line } of reader.slips)
        warnings.push({ ...makeIssue("YAML_TEXT", `line ${line}`, message, { fix }), file, line });
    const [document] = documents;
    const refuse = (field: string | undefined, message: string, details: IssueDetails): undefined => {
        const line = field === undefined ? undefined : reader.positions.find(document, [field])?.line;
        issues.push({ ...makeIssue("WORK_FILE", field ?? file, message, details), file, line });
        return undefined;
    };
    const kinds = Object.keys(sections);
    // An editor or a full disk can leave a file empty, which must not remove what it declared.
    if (document === undefined)
        return refuse(undefined, "holds no definition", { fix: "restore its content, or delete the file" });
    if (documents.length > 1 || !isObject(document))
        return refuse(undefined, `must hold one ${kinds.join(" or ")}`, {
            fix: `write one map that begins with \`kind: ${kinds[0]}\`, and move any other definitions to their own files`,
        });
    const { kind, name = basename(file, extname(file)), ...entry } = document;
    const section = Object.entries(sections).find(([one]) => one === kind)?.[1];
    if (section === undefined)
        return refuse("kind", kind === undefined ? "is missing" : "is not a kind that this folder may contain", {
            value: kind,
            allowed: kinds.join(", "),
            fix: (typeof kind === "string" ? suggestName(kind, kinds) : undefined) ?? `write \`kind: ${kinds[0]}\``,
        });
    if (typeof name !== "string")
        return refuse("name", "must be a string", {
            value: name,
            fix: "quote it, or remove it to use the file's name",
        });
    return { section, name, entry, findPlace: (keys) => ({ file, position: reader.positions.find(document, keys) }) };
}

/** Gives the issues about the entries of these files their file and line. */
export const locateInWorkFiles = (issues: readonly Issue[], files: readonly WorkFile[]): Issue[] =>
    locateIssues(issues, (path) => {
        const [top, section, name, ...keys] = parsePath(path);
        const found = files.find(
            (file) => top === "workloads" && file.section === section && file.name === String(name),
        );
        return found && { ...found.findPlace(keys), key: keys.at(-1) };
    });

interface MergedWork extends Findings {
    readonly config: unknown;
    readonly files: readonly WorkFile[];
    /** Of all files that were read, by path. */
    readonly texts: ReadonlyMap<string, string>;
}

/** The schema refuses other values. */
const isFolderList = (value: Json | undefined): value is string[] =>
    Array.isArray(value) && value.every((item) => typeof item === "string" && item !== "");

/**
 * @param config a site's declaration, not yet checked
 * @param root the folder to which its paths refer
 */
export function mergeWorkFiles(config: unknown, root: string): MergedWork {
    const declared = asObject(asObject(config)["workloads"]);
    const merged: Record<string, Json> = { ...declared };
    const findings: Findings = { issues: [], warnings: [] };
    const files: WorkFile[] = [];
    const texts = new Map<string, string>();
    const addFile = (file: WorkFile): void => {
        const { section, name, entry } = file;
        const entries = merged[section] ?? {};
        if (!isObject(entries)) return;
        if (!Object.hasOwn(entries, name)) {
            merged[section] = { ...entries, [name]: entry };
            files.push(file);
            return;
        }
        const other = files.find((one) => one.section === section && one.name === name)?.findPlace([]).file;
        const issue = makeIssue(
            "WORK_FILE",
            formatPath(["workloads", section, name]),
            `is also in ${other ?? "the stack file"}`,
            {
                fix: "remove one of them, or give it another `name`",
            },
        );
        findings.issues.push(...locateInWorkFiles([issue], [file]));
    };
    const hasFolders = Object.values(declared).some(isFolderList);
    for (const kind of hasFolders ? workloads.list().flatMap(({ folders }) => folders ?? []) : []) {
        const paths = declared[kind.field];
        if (!isFolderList(paths)) continue;
        // The site is merged again where the state or the engine's events are read.
        Reflect.deleteProperty(merged, kind.field);
        const read = readFolders(root, paths, `workloads.${kind.field}`);
        findings.issues.push(...read.issues);
        findings.warnings.push(...read.warnings);
        for (const source of read.files) {
            texts.set(source.path, source.text);
            const file = readWorkFile(source, kind, findings);
            if (file !== undefined) addFile(file);
        }
    }
    return { ...findings, files, texts, config: hasFolders ? { ...asObject(config), workloads: merged } : config };
}
