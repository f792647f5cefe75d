/** Replaces `hostFiles` and `"@GROUP"` by the hosts that they stand for, so that checks and plans know only `hosts`. */
import { type Issue, makeIssue } from "../../common/issue";
import { asObject, isObject } from "../../common/json";
import { suggestName } from "../../common/nearest";
import { type Key, locateIssues } from "../../common/source/positions";
import { translateErrors } from "../checks/shape";
import { formatPath, parsePath } from "../fieldPath";
import { expandRanges } from "../hostRanges";
import { type HostFile, hostFilesSchema } from "../schema/hostFiles";
import { readAnsibleHosts } from "./ansibleHosts";
import { type HostList, HostSources, type ListedHost } from "./sources";

export interface MergedSite {
    /** As it was declared if there are issues. */
    readonly config: unknown;
    readonly issues: readonly Issue[];
    readonly warnings: readonly Issue[];
    /** Of all files that were read, by path. */
    readonly texts: ReadonlyMap<string, string>;
    /** Names and ranges of hosts by group. */
    readonly groups: HostList["groups"];
    /** Gives issues about these hosts their file and line, and issues about a group's members the path of the group. */
    readonly locate: (issues: readonly Issue[]) => readonly Issue[];
}

function readPlainHosts({ path, group }: Extract<HostFile, { kind: "hosts" }>, sources: HostSources): HostList {
    const { map, originOf } = sources.parseYaml(path, sources.readText(path), "hosts");
    const hosts = new Map<string, ListedHost>();
    for (const [name, entry] of Object.entries(map))
        hosts.set(name, { entry, findPlace: (keys) => originOf(map, name, ...keys) });
    return { hosts, groups: new Map(group === undefined ? [] : [[group, [...hosts.keys()]]]) };
}

function readFile(file: HostFile, path: string, declared: ReadonlySet<string>, sources: HostSources): HostList {
    try {
        return file.kind === "hosts" ? readPlainHosts(file, sources) : readAnsibleHosts(file, path, declared, sources);
    } catch (error) {
        // The stack has overflowed, perhaps that of a regular expression.
        if (!(error instanceof RangeError)) throw error;
        sources.refuse(
            { file: file.path },
            "the file or its variables have a value that is too long or too deeply nested",
            {
                fix: "move values of several megabytes into files of their own",
            },
        );
        return { hosts: new Map(), groups: new Map() };
    }
}

/** @param ownKeys of `hosts` in the stack file */
function readFiles(files: readonly HostFile[], ownKeys: readonly string[], sources: HostSources): HostList {
    const declared = new Set([...ownKeys, ...expandRanges(ownKeys)]);
    const hosts = new Map<string, ListedHost>();
    const groups = new Map<string, readonly string[]>();
    for (const [index, file] of files.entries()) {
        const refuse = (message: string, fix: string): number =>
            sources.issues.push(makeIssue("HOST_FILE", `hostFiles[${index}].path`, message, { value: file.path, fix }));
        const kind = sources.kindOf(file.path);
        if (kind === undefined || (kind === "folder" && file.kind === "hosts")) {
            const wanted = file.kind === "hosts" ? "one file" : "the inventory's file or folder";
            const fault = kind === undefined ? "there is no such file" : "this is a folder";
            refuse(fault, `give the path of ${wanted}, relative to ${sources.root}`);
            continue;
        }
        const faults = sources.issues.length;
        const list = readFile(file, `hostFiles[${index}]`, declared, sources);
        // A file that a failed export has left empty must not remove a whole pool.
        if (sources.issues.length === faults && list.hosts.size === 0 && [...list.groups.values()].flat().length === 0)
            refuse("the file lists no host for the site", "restore its hosts, or remove it from `hostFiles`");
        for (const [name, host] of list.hosts) {
            const other = declared.has(name) ? "the stack file" : hosts.get(name)?.findPlace([]).file;
            if (other === undefined) hosts.set(name, host);
            else
                sources.refuse({ file: file.path, ...host.findPlace([]) }, `the host is also in ${other}`, {
                    value: name,
                    fix: "remove one of the entries",
                });
        }
        for (const [name, members] of list.groups) groups.set(name, [...(groups.get(name) ?? []), ...members]);
    }
    return { hosts, groups };
}

/** @returns with `writtenPaths`: for each item of a changed list, the path of the item that it has come from */
function expandGroups(
    site: unknown,
    { groups }: HostList,
    issues: Issue[],
): { expanded: unknown; writtenPaths: Map<string, string> } {
    const writtenPaths = new Map<string, string>();
    const isGroup = (item: unknown): item is string => typeof item === "string" && item.startsWith("@");
    const listMembers = (item: string, path: string): readonly string[] => {
        const members = groups.get(item.slice(1)) ?? [];
        if (members.length > 0) return members;
        const known = [...groups].flatMap(([name, hosts]) => (hosts.length > 0 ? `@${name}` : []));
        const fix = suggestName(item, known) ?? "add hosts to the group, or remove it here";
        issues.push(
            makeIssue("HOST_GROUP", path, "no host of the site is in this group", {
                value: item,
                allowed: known.join(", ") || undefined,
                fix,
            }),
        );
        return [];
    };
    const expandList = (list: readonly unknown[], keys: readonly Key[]): unknown[] => {
        // Groups may overlap.
        const items = new Set<unknown>();
        for (const [index, item] of list.entries()) {
            const path = formatPath([...keys, index]);
            for (const member of isGroup(item) ? listMembers(item, path) : [item]) {
                writtenPaths.set(formatPath([...keys, items.size]), path);
                items.add(member);
            }
        }
        return [...items];
    };
    const visit = (value: unknown, keys: readonly Key[]): unknown => {
        const name = keys.at(-1);
        const isOverride = keys.length === 4 && keys[0] === "pools" && keys[2] === "overrides";
        if (isOverride && isGroup(name) && isObject(value) && !("hosts" in value))
            return { ...value, hosts: listMembers(name, formatPath(keys)) };
        if (isObject(value))
            return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, visit(item, [...keys, key])]));
        if (!Array.isArray(value)) return value;
        const hasGroups = ["hosts", "members"].includes(String(name)) && value.some(isGroup);
        return hasGroups ? expandList(value, keys) : value.map((item, index) => visit(item, [...keys, index]));
    };
    return { expanded: visit(site, []), writtenPaths };
}

/** The fault of a group's variable is found for each of its hosts. */
const dropRepeated = (issues: readonly Issue[]): Issue[] => [
    ...new Map(issues.map((issue) => [JSON.stringify(issue), issue])).values(),
];

/**
 * @param config a site's declaration, not yet checked
 * @param root the folder to which its paths refer
 */
export function mergeHostFiles(config: unknown, root: string): MergedSite {
    const sources = new HostSources(root);
    const unchanged: MergedSite = {
        config,
        issues: [],
        warnings: [],
        texts: sources.texts,
        groups: new Map(),
        locate: (issues) => issues,
    };
    const { hostFiles, hosts, ...site } = asObject(config);
    const own = hosts ?? {};
    if (hostFiles === undefined || hostFiles === null || !isObject(own)) return unchanged;
    const { data: files = [], error } = hostFilesSchema.safeParse(hostFiles);
    if (error !== undefined) {
        const errors = error.issues.map((issue) => ({ ...issue, path: ["hostFiles", ...issue.path] }));
        return { ...unchanged, issues: translateErrors(errors, config) };
    }
    const listed = readFiles(files, Object.keys(own), sources);
    if (sources.issues.length > 0) return { ...unchanged, issues: dropRepeated(sources.issues) };
    const { expanded, writtenPaths } = expandGroups(site, listed, sources.issues);
    if (sources.issues.length > 0) return { ...unchanged, issues: sources.issues };
    const added = Object.fromEntries(Array.from(listed.hosts, ([name, { entry }]) => [name, entry]));
    const restorePath = (issue: Issue): Issue =>
        issue.file === undefined ? { ...issue, path: writtenPaths.get(issue.path) ?? issue.path } : issue;
    return {
        ...unchanged,
        config: { ...asObject(expanded), hosts: { ...own, ...added } },
        groups: listed.groups,
        warnings: dropRepeated(sources.warnings),
        locate: (issues) =>
            locateIssues(issues.map(restorePath), (path) => {
                const [section, name, ...keys] = parsePath(path);
                const host = section === "hosts" ? listed.hosts.get(String(name)) : undefined;
                return host && { ...host.findPlace(keys), key: keys.at(-1) };
            }),
    };
}
