/** Rules about any task, whether an app, a pod or a job starts it. No server checks them. */
import type { Findings } from "../finding";
import type { ParsedApp } from "./parsed";

type FieldRule<T> = (value: T | undefined, path: string, findings: Findings) => void;

export const checkBlankCommand: FieldRule<string> = (command, path, findings) => {
    if (command?.trim() === "") findings.refuse("APP_COMMAND_BLANK", path, "is blank");
};

export const checkLittleMemory: FieldRule<number> = (mem, path, findings) => {
    if (mem !== undefined && mem < 4)
        findings.warn("APP_MEM_SMALL", path, "is too little for any program: the unit is MiB", { value: mem });
};

export const checkKillGrace: FieldRule<number> = (seconds, path, findings) => {
    if (seconds === 0) findings.warn("APP_KILL_GRACE", path, "0: tasks are killed without a warning");
};

export const checkFetchUri: FieldRule<string> = (uri, path, findings) => {
    if (uri?.startsWith("$") === true)
        findings.refuse("APP_TEMPLATE", path, "starts with a variable, which the fetcher does not replace", {
            value: uri,
        });
};

export const checkVariableNames: FieldRule<ParsedApp["env"]> = (env, path, findings) => {
    for (const name of Object.keys(env ?? {}))
        if (!/^[A-Za-z_][A-Za-z0-9_.-]*$/.test(name))
            findings.warn("APP_ENV_NAME", `${path}/${name}`, "is not a name that a shell can read");
};

export function checkUnusedSecrets({ secrets, ...others }: ParsedApp, findings: Findings): void {
    const names = Object.keys(secrets ?? {});
    const used = names.length === 0 ? "" : JSON.stringify(others);
    for (const name of names)
        if (!used.includes(`"secret":${JSON.stringify(name)}`))
            findings.warn("APP_SECRET_UNUSED", `/secrets/${name}`, "is declared but not used");
}
