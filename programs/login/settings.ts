import { isOlderVersion } from "../../common/versions";

/** Older versions write people's session cookies to their log (GHSA-hhqp-vx7f-5c6m), and answer 500 to an unverified address. */
export const OLDEST_PROXY = "7.15.6";

/** @param text names a version of oauth2-proxy, as its `--version` and the addresses of its releases do @returns the version, if it is too old */
export function findOldProxy(text: string): string | undefined {
    const version = /oauth2-proxy[ -]v?(\d+\.\d+\.\d+)/.exec(text)?.[1];
    return version !== undefined && isOlderVersion(version, OLDEST_PROXY) ? version : undefined;
}

/** The settings of the login proxy's supervisor. They hold no secrets. */
export interface LoginFile {
    readonly port: number;
    /** oauth2-proxy and its arguments. */
    readonly command: readonly [string, ...string[]];
    /** Where oauth2-proxy listens. */
    readonly socket: string;
    readonly issuer: string;
    /** Certificates of the authorities that may have signed the issuer's, PEM. @default - those that the host trusts */
    readonly caFile?: string | undefined;
}
