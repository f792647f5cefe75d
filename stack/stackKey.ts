/** A backup has the stack's secrets without the stack's own encryption, so that it outlives a passphrase, a key service or Pulumi Cloud. */
import { parse } from "yaml";
import { UserError } from "../common/errors";
import { isObject, type Json } from "../common/json";
import { pickEngineFields } from "./engine/formats";
import type { PulumiStack } from "./pulumiStack";

/** An encrypted value of a stack file. */
export interface EncryptedSetting {
    /** The key below `config`, and the fields and indexes below that. */
    readonly path: readonly (string | number)[];
    readonly ciphertext: string;
}

export interface RevealedStack {
    /** Output of `pulumi stack export --show-secrets`. */
    readonly state: string;
    readonly settings: readonly (EncryptedSetting & { readonly value: string })[];
}

function findEncrypted(value: Json | undefined, path: EncryptedSetting["path"]): EncryptedSetting[] {
    if (Array.isArray(value)) return value.flatMap((item: Json, index) => findEncrypted(item, [...path, index]));
    if (!isObject(value)) return [];
    const fields = Object.entries(value);
    const ciphertext = value["secure"];
    if (typeof ciphertext === "string" && fields.length === 1) return [{ path, ciphertext }];
    return fields.flatMap(([key, field]) => findEncrypted(field, [...path, key]));
}

export const listEncryptedSettings = (stackFileText: string): EncryptedSetting[] =>
    findEncrypted(pickEngineFields(parse(stackFileText))?.config, []);

/** As `pulumi config --path` reads it. */
export const formatSettingPath = ({ path: [key, ...below] }: EncryptedSetting): string =>
    `${key ?? ""}${below.map((step) => `[${JSON.stringify(step)}]`).join("")}`;

/** @throws {UserError} when the stack's key is not available */
export async function revealStack(stack: PulumiStack, stackFileText: string): Promise<RevealedStack> {
    const state = await stack.revealState();
    const encrypted = listEncryptedSettings(stackFileText);
    if (encrypted.length === 0) return { state, settings: [] };
    const config = JSON.parse(await stack.runCommand(["config", "--show-secrets", "--json"])) as Partial<
        Record<string, { value?: string; objectValue?: unknown }>
    >;
    const settings = encrypted.map((setting) => {
        const [key = "", ...below] = setting.path;
        const entry = config[key] ?? config[`${stack.projectName}:${key}`];
        const value = below.reduce<unknown>(
            (parent, step) => (parent as Record<string, unknown> | undefined)?.[step],
            entry?.objectValue ?? entry?.value,
        );
        if (typeof value !== "string") throw new UserError(`pulumi config does not show ${formatSettingPath(setting)}`);
        return { ...setting, value };
    });
    return { state, settings };
}
