/**
 * Which changes may be previewed with secrets before anybody has read them. Data can do as much harm as code: it names programs to
 * start, files to read into the report, and servers that receive passwords. So this lists what is harmless, and new fields are not.
 */
import { relative, resolve } from "node:path";
import { parse } from "yaml";
import { decodeText, normalizeText } from "../../common/source/text";
import { YamlReader } from "../../common/source/yamlReader";
import { loadStack } from "../../site/load";
import { peekField } from "../../site/peekField";
import type { StackLocation } from "../../stack/location";
import { runsPackageProgram } from "../../stack/program/packageProgram";
import type { ChangedFile } from "./checkout";

interface Leaf {
    readonly keys: readonly string[];
    readonly value: unknown;
}

/** Sizes, times and shares; not ports or ids. */
const AMOUNT =
    /^config\.pulumi-mesos:site\.((quotas|weights)\..+|(pools|masters|zookeeper|marathon|metronome|backup)\..*([a-z](Ms|Sec|Hours|MiB|Percent)|\.[cg]pus))$/;
/** A reference, or the mark that stands for a secret. Values of the stack could be joined into such a mark. */
const REFERENCE = /\$\{(secret|config):|@@/;
/** Files that Git, npm, Pulumi or OpenStack's clients may read by their names. */
const SPECIAL_PATH = /(^|\/)(\.|node_modules\/|(Pulumi|package|clouds|secure)\b[^/]*$)/i;

function listLeaves(value: unknown, keys: readonly string[] = []): Leaf[] {
    if (typeof value !== "object" || value === null || Object.keys(value).length === 0) return [{ keys, value }];
    return Object.entries(value).flatMap(([key, item]) => listLeaves(item, [...keys, key]));
}

function listNewLeaves(before: unknown, after: unknown): Leaf[] {
    const known = new Set(listLeaves(before).map((leaf) => JSON.stringify(leaf)));
    return listLeaves(after).filter((leaf) => !known.has(JSON.stringify(leaf)));
}

/** The engine has another YAML parser. If only digits change, nothing can be hidden where the two disagree. */
function judgeStackFile(before: string, after: string): string | undefined {
    const maskNumbers = (text: string): string => text.replace(/\d+(\.\d+)?/g, "0");
    if (maskNumbers(before) !== maskNumbers(after)) return "the change is not limited to numbers";
    const readTexts = (text: string): unknown => parse(text, { schema: "failsafe", logLevel: "error" });
    const [old, next] = [readTexts(before), readTexts(after)];
    const other = [...listNewLeaves(old, next), ...listNewLeaves(next, old)].find(
        ({ keys, value }) => !AMOUNT.test(keys.join(".")) || !/^\d+(\.\d+)?$/.test(String(value)),
    );
    return other && `${other.keys.join(".")} changes`;
}

function readDefinitions(text: string): unknown {
    const reader = new YamlReader(normalizeText(text));
    const documents = reader.parse().map((document) => reader.readDocument(document));
    if (reader.faults.length > 0) throw new Error("invalid YAML");
    return documents;
}

/** The checks of a field can reveal something about its value, so a secret must not get into another field. */
function judgeDefinitions(before: string, after: string): string | undefined {
    const leaf = listNewLeaves(readDefinitions(before), readDefinitions(after)).find((one) =>
        REFERENCE.test(JSON.stringify(one)),
    );
    return leaf && `${leaf.keys.slice(1).join(".")} has a new reference to a secret or value of the stack`;
}

function listDefinitionFolders({ file, folder }: StackLocation): string[] {
    const { config } = loadStack(file);
    return (["apps", "jobs"] as const)
        .flatMap((field) => peekField(config, field) ?? [])
        .map((name) => resolve(folder, name))
        .filter((path) => path.startsWith(`${folder}/`));
}

async function judgeContents({ read }: ChangedFile, judge: typeof judgeStackFile): Promise<string | undefined> {
    const [before, after] = (await read()).map((bytes) => decodeText(bytes));
    if (typeof before !== "string" || typeof after !== "string") return "it is not a text file";
    try {
        return judge(before, after);
    } catch {
        return "it cannot be parsed";
    }
}

/**
 * @param stacks of one project, in a checkout of the default branch
 * @returns why the changes need an approval; nothing if they need none
 */
export async function listApprovalReasons(
    folder: string,
    stacks: readonly StackLocation[],
    changes: readonly ChangedFile[],
): Promise<string[]> {
    if (!runsPackageProgram(folder)) return ["the site is a program, which may run or read any file"];
    const definitionFolders = stacks.flatMap(listDefinitionFolders);
    const judgeFile = async (change: ChangedFile): Promise<string | undefined> => {
        const { path, isPlain } = change;
        if (!isPlain) return "it is a link, a submodule or a program";
        if (stacks.some(({ file }) => file === path)) return judgeContents(change, judgeStackFile);
        if (SPECIAL_PATH.test(relative(folder, path))) return "it may configure a tool";
        if (path.endsWith(".md")) return undefined;
        const isDefinition =
            /\.(json|ya?ml)$/.test(path) && definitionFolders.some((one) => path.startsWith(`${one}/`));
        return isDefinition ? judgeContents(change, judgeDefinitions) : "it is not the definition of an app or job";
    };
    const reasons: string[] = [];
    for (const change of changes) {
        const reason = await judgeFile(change);
        if (reason !== undefined) reasons.push(`${relative(folder, change.path)}: ${reason}`);
    }
    return reasons;
}
