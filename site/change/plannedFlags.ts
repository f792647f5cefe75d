/** Reads settings back from the files of a plan or a state. */
import { parseVariables } from "../../common/formats/systemd";

export type Files = Readonly<Record<string, { readonly content: string }>>;

/** The lines `NAME=VALUE` of a file. Mesos' variables get the names of their flags. */
export function readFlags(files: Files, path: string): Record<string, string> {
    const flagName = (name: string): string =>
        name.startsWith("MESOS_") ? name.slice("MESOS_".length).toLowerCase() : name;
    return Object.fromEntries(
        parseVariables(files[path]?.content ?? "").map(([name, value]) => [flagName(name), value]),
    );
}
