/** Files of the site's repository that `up` copies to hosts. */
import { isUtf8 } from "node:buffer";
import { readFileSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { type Issue, type IssueDetails, makeIssue } from "../../common/issue";
import { packFile } from "../../common/packedFile";
import { parseMark } from "../../common/programMark";
import { decodeText, normalizeText } from "../../common/source/text";
import type { SiteConfig } from "../schema";
import type { ListParser, SiteFile } from "../workloads/needs";
import { listNeeds } from "../workloads/workload";
import type { SiteFiles } from "./context";
import { managedFile } from "./files";
import { secretsIn, valuesIn } from "./secrets";
import type { ManagedFile } from "./types";

/** The state holds each file, and previews compare it. */
const MAX_KIB = 1024;
/** Lists shrink to a fraction when they are packed. */
const MAX_LIST_KIB = 32 * 1024;
/** Longer lists are packed, so previews no longer show their changed lines. */
const MAX_PLAIN_LIST_CHARS = 256 * 1024;
const MAX_LIST_FAULTS = 5;

const ON_HOST = "put the file on the host, and give its absolute path";

const refuse = ({ file, path }: SiteFile, message: string, details: IssueDetails): Issue[] => [
    makeIssue("SITE_FILE", path, message, { value: file, ...details }),
];

const hasMarks = (text: string): boolean => secretsIn(text).length + valuesIn(text).length > 0;

/** Not the mode in the checkout, which some systems do not keep. */
const chooseMode = (start: string): string => (start.startsWith("#!") || start.startsWith("\x7fELF") ? "0755" : "0644");

const startsAsScript = (data: Buffer): boolean => /^(?:\xEF\xBB\xBF)?#!/.test(data.toString("latin1", 0, 5));

/** A shell takes a carriage return for part of a word. */
const isShellScript = (file: string, data: Buffer): boolean =>
    startsAsScript(data) || /\.(?:sh|bash|zsh|ksh|csh|env)$/i.test(file);

/** Line ends mean nothing in these languages. */
const isSourceCode = (file: string): boolean => /\.(?:py|pl|rb|jl|r|[ch](?:c|h|pp|xx)?)$/i.test(file);

/** Hosts get the same script from every checkout. One with NUL bytes has an archive at its end. Data keep their bytes. */
function convertScript(file: string, data: Buffer): Buffer {
    if (!isShellScript(file, data) && !isSourceCode(file)) return data;
    const decoded = decodeText(data);
    if (typeof decoded === "string") return Buffer.from(normalizeText(decoded));
    if (data.includes(0) || isSourceCode(file)) return data;
    return Buffer.from(data.toString("latin1").replaceAll("\r\n", "\n"), "latin1");
}

function planCopy(need: SiteFile, data: Buffer): ManagedFile | Issue[] {
    const bytes = convertScript(need.file, data);
    const text = bytes.toString();
    const isPlain =
        isUtf8(bytes) && !bytes.includes(0) && text === normalizeText(text) && parseMark(text) === undefined;
    if (isPlain && hasMarks(text))
        return refuse(need, "the file contains @@secret:…@@ or @@value:…@@, which would be replaced", { fix: ON_HOST });
    return managedFile(isPlain ? text : packFile(bytes), chooseMode(text));
}

/** Hosts get only the entries, so a new comment changes nothing there. */
function planList({ file, path }: SiteFile, data: Buffer, parse: ListParser): ManagedFile | Issue[] {
    const decoded = decodeText(data);
    if (typeof decoded !== "string")
        return [{ ...makeIssue("SITE_FILE", path, decoded.message, { fix: decoded.fix }), file, line: decoded.line }];
    const { entries, faults, isCut } = parse(normalizeText(decoded));
    const hidden = faults.length - MAX_LIST_FAULTS;
    const more = isCut
        ? ` (and at least ${hidden} more; is this the right file?)`
        : ` (and ${hidden} more in this file)`;
    if (faults.length > 0)
        return faults.slice(0, MAX_LIST_FAULTS).map(({ line, message, value }, index) => {
            const rest = hidden > 0 && index === MAX_LIST_FAULTS - 1 ? more : "";
            return { ...makeIssue("SITE_FILE", path, message + rest, { value: value || undefined }), file, line };
        });
    const text = `${entries.join("\n")}\n`;
    return managedFile(text.length > MAX_PLAIN_LIST_CHARS || hasMarks(text) ? packFile(Buffer.from(text)) : text);
}

/** @returns the file as hosts get it, or its faults */
export function readSiteFile(root: string, need: SiteFile): ManagedFile | Issue[] {
    const { file, parseList } = need;
    const stats = statSync(resolve(root, file), { throwIfNoEntry: false });
    if (stats?.isFile() !== true)
        return refuse(need, "there is no such file", {
            allowed: `a path relative to ${root}, or an absolute path on the host`,
        });
    const maxKiB = parseList === undefined ? MAX_KIB : MAX_LIST_KIB;
    if (stats.size > maxKiB * 1024)
        return refuse(need, "the file is too large", { allowed: `${maxKiB} KiB`, fix: ON_HOST });
    const data = readFileSync(resolve(root, file));
    return parseList === undefined ? planCopy(need, data) : planList(need, data, parseList);
}

/** @param root the folder to which their paths refer */
export function readSiteFiles(site: SiteConfig, root: string): { files: SiteFiles; issues: Issue[] } {
    const files = new Map<string, ManagedFile>();
    const issues: Issue[] = [];
    for (const need of listNeeds(site, "siteFiles")) {
        const result = readSiteFile(root, need);
        if (Array.isArray(result)) issues.push(...result);
        else files.set(need.path, result);
    }
    return { files, issues };
}
