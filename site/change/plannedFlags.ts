/** Reads settings back from the files of a plan or a state. */

export type Files = Readonly<Record<string, { readonly content: string }>>;

/** The lines `NAME=VALUE` of a file. Mesos' variables get the names of their flags. */
export function readFlags(files: Files, path: string): Record<string, string> {
    const lines = (files[path]?.content ?? "").matchAll(/^(MESOS_)?([\w.]+)=(['"]?)(.*)\3$/gm);
    return Object.fromEntries(
        [...lines].map(([, prefix, name = "", , value = ""]) => [prefix ? name.toLowerCase() : name, value]),
    );
}
