/** All that depends on Pulumi's wording, or on how it stores a state. Paths are those of Pulumi's source. */
import { gunzipSync } from "node:zlib";
import * as z from "zod";
import type { Json } from "../../common/json";

const MESSAGES = {
    unknownStack: /no stack named/,
    existingStack: /already exists/,
    unknownKey: /configuration key .* not found/,
    /** pkg/secrets/passphrase/manager.go */
    missingPassphrase: /passphrase must be set/,
    /** pkg/backend/diy/lock.go, and Pulumi Cloud. */
    lockedState: /the stack is currently locked|Another update is currently in progress/,
    /** A resource depends on a target and is no longer declared (`GenerateDeletes`). */
    untargetedDeletion: /will be destroyed but was not specified in --target list/,
    /** The last error of a run, which names no reason. */
    updateFailed: /^update failed\s*$/,
};

export const says = (text: string, message: keyof typeof MESSAGES): boolean => MESSAGES[message].test(text);

/** The engine reports the one reason of an unfinished change as a list. */
export const unwrapError = (message: string): string => message.replace(/^1 error occurred:\s+\* /, "");

/** What Pulumi reads in a stack file (sdk/go/common/workspace/project.go). @returns undefined if the fields have other types */
export function pickEngineFields(stackFile: unknown) {
    const schema = z.object({
        secretsprovider: z.string().nullish(),
        encryptionsalt: z.string().nullish(),
        config: z
            .record(z.string(), z.custom<Json>())
            .nullish()
            .transform((config) => config ?? {}),
    });
    return schema.safeParse(stackFile).data;
}

export interface StateLock {
    readonly user: string;
    readonly host: string;
    readonly pid: number;
    readonly since: string;
}

/** The locks in the message `lockedState`. Pulumi Cloud names none. */
export const parseStateLocks = (text: string): StateLock[] =>
    Array.from(
        text.matchAll(/created by (.*)@(\S+) \(pid (\d+)\)(?: at (\S+))?/g),
        ([, user = "", host = "", pid, since = ""]) => ({ user, host, pid: Number(pid), since }),
    );

/** How the files of a `file://` backend end (pkg/backend/diy/state.go), and their readers. Node.js 20 has none for Zstandard. */
export const STATE_FORMS: readonly { readonly ending: string; readonly unpack?: (data: Buffer) => Buffer }[] = [
    { ending: ".json", unpack: (data) => data },
    { ending: ".json.gz", unpack: gunzipSync },
    { ending: ".json.zst" },
];
