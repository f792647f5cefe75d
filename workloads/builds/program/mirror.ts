/**
 * Who can read the mirror. Git's daemon has neither logins nor TLS, so it serves only a folder with a link to each public source.
 * Builders read all sources from the store's page (gitRoutes.ts).
 */
import { chmodSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import type { CommandResult } from "../../../programs/service/command";
import { configureGit, isReadableWithoutLogin, updateCopy } from "./git";
import { MIRROR_KEY, sign, SIGNATURE_HEADER } from "./logins";
import type { Build, StoreConfig } from "./settings";

type StoreLogin = Pick<Build["store"], "url" | "passwordFile" | "authoritiesFile">;

/** The folder that git's daemon serves. */
export const servedDir = ({ dir }: Pick<StoreConfig, "dir">): string => join(dir, "served");

/** Has the settings with which git serves the copies. */
export const gitHome = ({ dir }: Pick<StoreConfig, "dir">): string => join(dir, "mirror", ".daemon");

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

    public constructor(config: StoreConfig) {
        this.dir = servedDir(config);
        // Other tasks run on the store's host.
        for (const folder of [this.dir, join(config.dir, "mirror")]) {
            mkdirSync(folder, { recursive: true });
            chmodSync(folder, 0o700);
        }
        for (const name of readdirSync(this.dir)) if (!Object.hasOwn(config.mirror.sources, name)) this.withdraw(name);
    }

    public publish(name: string): void {
        if (!readdirSync(this.dir).includes(name)) symlinkSync(`../mirror/${name}`, join(this.dir, name));
    }

    public withdraw(name: string): void {
        rmSync(join(this.dir, name), { force: true });
    }
}

/** Updates a builder's copy of a source. While a new password is being handed out, only public ones can be read. */
export async function fetchFromMirror(
    { mirror, store }: { readonly mirror: Pick<Build["mirror"], "url" | "dir">; readonly store: StoreLogin },
    name: string,
    signal?: AbortSignal,
): Promise<CommandResult> {
    const { url, passwordFile, authoritiesFile } = store;
    const page = authoritiesFile === undefined ? url : url.replace(/^http:/, "https:");
    // Not as arguments, which other users can read.
    const environment = configureGit([
        ["http.extraHeader", `${SIGNATURE_HEADER}: ${sign(readFileSync(passwordFile, "utf8"), MIRROR_KEY)}`],
        ["http.proxy", ""],
        ...(authoritiesFile === undefined ? [] : [["http.sslCAInfo", authoritiesFile] as const]),
    ]);
    const withKey = await updateCopy(`${page}/git/${name}`, mirror.dir, name, { signal, environment });
    if (withKey.code === 0) return withKey;
    const withoutKey = await updateCopy(`${mirror.url}/${name}`, mirror.dir, name, { signal });
    return withoutKey.code === 0 ? withoutKey : withKey;
}
