/** Building blocks of a {@link HostSpec}: files, directories and units. */
import { escapeVariable, quoteVariable } from "../../common/formats/systemd";
import { programMark } from "../../common/programMark";
import { renderTemplate } from "../render/templates";
import { escapeSecrets, secretsIn, valuesIn } from "./secrets";
import type { ManagedDirectory, ManagedFile, ManagedUnit } from "./types";

/** Flags or environment variables by name. Those without a value are not written to files. */
export type Flags = Readonly<Record<string, string | number | boolean | undefined>>;

/** @param mode ignored for a file with secrets, which only its owner may read */
export function managedFile(content: string, mode = "0644", owner = "root"): ManagedFile {
    const secrets = secretsIn(content);
    const values = valuesIn(content);
    return {
        content,
        mode: secrets.length === 0 ? mode : "0600",
        owner,
        group: owner,
        secrets,
        values: values.length === 0 ? undefined : values,
    };
}

/**
 * A file that is rendered when it is first read. Queries plan the whole site but read no file, and on a large site these would be
 * half of the work.
 */
export function deferFile(render: () => ManagedFile): ManagedFile {
    let file: ManagedFile | undefined;
    const read = (): ManagedFile => (file ??= render());
    return {
        get content() {
            return read().content;
        },
        get mode() {
            return read().mode;
        },
        get owner() {
            return read().owner;
        },
        get group() {
            return read().group;
        },
        get secrets() {
            return read().secrets;
        },
        get values() {
            return read().values;
        },
    };
}

export function managedDirectory(owner = "root", mode = "0755"): ManagedDirectory {
    return { mode, owner, group: owner };
}

/** A program of the installed version. @param path relative to the package's folder */
export const programFile = (path: string, mode?: string): ManagedFile => managedFile(programMark(path), mode);

/** A unit that runs and is started at boot. */
export function enabledUnit(restartOn: readonly string[]): ManagedUnit {
    return { enabled: true, active: true, restartOn: [...restartOn].sort() };
}

/** A line of a systemd EnvironmentFile. Quotes cannot be chosen for a secret, whose value is not known yet. */
function formatVariable(name: string, value: string): string {
    const hasSecrets = secretsIn(value).length > 0;
    return `${name}=${hasSecrets ? escapeSecrets(escapeVariable(value), "env") : quoteVariable(value)}`;
}

/**
 * The environment file of a program, sorted so that a diff shows what has changed.
 * @param flags written as `PREFIX_NAME`
 * @param variables written without the prefix
 */
export function environmentFile(program: string, prefix: string, flags: Flags, variables: Flags = {}): ManagedFile {
    const prefixed = Object.entries(flags).map(([name, value]) => [`${prefix}_${name}`.toUpperCase(), value] as const);
    const lines = [...prefixed, ...Object.entries(variables)]
        .filter(([, value]) => value !== undefined)
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([name, value]) => formatVariable(name, String(value)));
    return managedFile(renderTemplate("flags.env", { program, lines }));
}

/** A duration in the format of Mesos' flags. */
export function mesosDuration(sec: number): string {
    if (sec !== 0 && sec % 3600 === 0) return `${sec / 3600}hrs`;
    return sec !== 0 && sec % 60 === 0 ? `${sec / 60}mins` : `${sec}secs`;
}

export function jsonFile(value: unknown): ManagedFile {
    return managedFile(escapeSecrets(`${JSON.stringify(value, undefined, 2)}\n`, "json"));
}

/** @param name of a service, without `.service` */
export const unitPath = (name: string): string => `/etc/systemd/system/${name}.service`;
