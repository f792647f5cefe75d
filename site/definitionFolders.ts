/** Finds and reads the files of apps and jobs. A definition that is overlooked is removed from its server, so none is skipped silently. */
import { readdirSync, realpathSync, statSync } from "node:fs";
import { basename, extname, join, resolve } from "node:path";
import type { SourceFile } from "../definitions/files";
import { type Issue, makeIssue } from "../common/issue";
import { readSourceText } from "../common/source/sourceFile";

export interface FolderContents {
    readonly files: SourceFile[];
    readonly issues: Issue[];
    readonly warnings: Issue[];
}

const isDefinition = (path: string): boolean => /\.(json|ya?ml)$/i.test(path);
const isDocumentation = (path: string): boolean => /^(README|LICENSE)|\.md$/i.test(basename(path));

const fileIssue = (code: string, file: string, message: string, fix?: string): Issue => ({
    ...makeIssue(code, file, message, { fix }),
    file,
});

function explainUnreadable(path: string, { code }: NodeJS.ErrnoException): Issue {
    return code === "ENOENT" || code === "ELOOP"
        ? fileIssue("FILE_UNREADABLE", path, "is a link that leads to no file", "correct the link, or delete it")
        : fileIssue(
              "FILE_UNREADABLE",
              path,
              `cannot be read (${code ?? "unknown error"})`,
              "check its owner and permissions",
          );
}

function skipFile(path: string, reason: string, { warnings }: FolderContents): void {
    const fix =
        "if the file holds a definition, rename it, or that definition is removed from the server; otherwise, move the file out of the folder";
    warnings.push(fileIssue("FILE_SKIPPED", path, `is not read: ${reason}`, fix));
}

function addFile(path: string, realPath: string, { files, issues }: FolderContents): void {
    const text = readSourceText(realPath);
    if (typeof text === "string") files.push({ path, text });
    else {
        const code = text.kind === "size" ? "FILE_SIZE" : "FILE_ENCODING";
        issues.push({ ...fileIssue(code, path, text.message, text.fix), line: text.line });
    }
}

/** @param parents real paths of the folders around it, so that a link to one of them is not followed */
function readEntry(root: string, path: string, parents: readonly string[], contents: FolderContents): void {
    try {
        const real = realpathSync.native(resolve(root, path));
        const stats = statSync(real);
        if (stats.isDirectory()) {
            for (const name of parents.includes(real) ? [] : readdirSync(real).sort())
                if (!name.startsWith(".")) readEntry(root, join(path, name), [...parents, real], contents);
                else if (isDefinition(name)) skipFile(join(path, name), "its name begins with a dot", contents);
        } else if (!stats.isFile()) skipFile(path, "it is not a regular file", contents);
        else if (isDefinition(path)) addFile(path, real, contents);
        else if (!isDocumentation(path)) skipFile(path, "its name does not end with .json, .yaml or .yml", contents);
    } catch (error) {
        const cause = error as NodeJS.ErrnoException;
        const mayHoldDefinitions = cause.code !== "ENOENT" || isDefinition(path) || extname(path) === "";
        (mayHoldDefinitions ? contents.issues : contents.warnings).push(explainUnreadable(path, cause));
    }
}

/**
 * Reads every `.json`, `.yaml` and `.yml` file in folders and their subfolders, sorted by name. Names that begin with a dot are
 * skipped.
 * @param root the folder to which relative paths refer
 * @param path of the list in the stack file, for messages
 */
export function readFolders(root: string, folders: readonly string[], path: string): FolderContents {
    const contents: FolderContents = { files: [], issues: [], warnings: [] };
    folders.forEach((folder, index) => {
        if (statSync(resolve(root, folder), { throwIfNoEntry: false })?.isDirectory() === true)
            readEntry(root, folder, [], contents);
        else
            contents.issues.push(
                makeIssue("FOLDER_MISSING", `${path}[${index}]`, "there is no such folder", { value: folder }),
            );
    });
    return contents;
}
