/**
 * Who can read the mirror. Git's daemon has no logins, and does not list its repositories. It serves a folder of links: one for
 * each public source, and one to all sources, whose name is a key that follows from the builders' password.
 */
import { chmodSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import type { CommandResult } from "../../../programs/service/command";
import { isReadableWithoutLogin, redirectGit, updateCopy } from "./git";
import { readLogins, sign } from "./logins";
import type { Build, StoreConfig } from "./settings";

/** The key is sent in plain text, so it must not reveal the password for uploads. No name of a source begins with `_`. */
const mirrorKey = (password: string): string => `_${sign(password, "mirror")}`;

/** The folder that git's daemon serves. */
export const servedDir = ({ dir }: Pick<StoreConfig, "dir">): string => join(dir, "served");

/** Whether the store needs no credentials for a source. If that cannot be found out, it counts as private. */
export async function isPublicSource(
    url: string,
    credentialFile: string | undefined,
    signal?: AbortSignal,
): Promise<boolean> {
    if (/^(file|git):/.test(url)) return true;
    // SSH always has a login, and the user in a URL may be a token.
    if (!/^https?:\/\/[^/@]+(\/|$)/.test(url)) return false;
    return credentialFile === undefined || isReadableWithoutLogin(url, signal);
}

/** The links of the store. They outlast a restart. */
export class MirrorLinks {
    private readonly dir: string;

    public constructor(private readonly config: StoreConfig) {
        this.dir = servedDir(config);
        // Other tasks run on the store's host.
        for (const folder of [this.dir, join(config.dir, "mirror")]) {
            mkdirSync(folder, { recursive: true });
            chmodSync(folder, 0o700);
        }
    }

    public publish(name: string): void {
        this.link(name, `../mirror/${name}`);
    }

    public withdraw(name: string): void {
        rmSync(join(this.dir, name), { force: true });
    }

    /** Follows a new password, and withdraws sources that are no longer declared. */
    public refresh(): void {
        const { secretsFile, mirror } = this.config;
        const keys = readLogins(secretsFile).map(({ password }) => mirrorKey(password));
        for (const key of keys) this.link(key, "../mirror");
        for (const name of readdirSync(this.dir))
            if (!keys.includes(name) && !Object.hasOwn(mirror.sources, name)) this.withdraw(name);
    }

    private link(name: string, target: string): void {
        if (!readdirSync(this.dir).includes(name)) symlinkSync(target, join(this.dir, name));
    }
}

/** Updates a builder's copy of a source. The key fails with an older store, and while a new password is being handed out. */
export async function fetchFromMirror(
    { url, dir }: Pick<Build["mirror"], "url" | "dir">,
    name: string,
    passwordFile: string,
    signal?: AbortSignal,
): Promise<CommandResult> {
    const key = mirrorKey(readFileSync(passwordFile, "utf8"));
    // Other users can read arguments, and everybody can read the messages of a run.
    const environment = redirectGit({ [`${url}/`]: `${url}/${key}/` });
    const withKey = await updateCopy(`${url}/${name}`, dir, name, { signal, environment });
    if (withKey.code !== 0) {
        const withoutKey = await updateCopy(`${url}/${name}`, dir, name, { signal });
        if (withoutKey.code === 0) return withoutKey;
    }
    return { ...withKey, text: withKey.text.replaceAll(`${key}/`, "") };
}
