import type { Credential } from "../../clients/credential";
import type { MesosTlsMode } from "../../clients/tls";

/** The relay's settings file, which only the relay's user may read. */
export interface RelayFile {
    readonly listen: { readonly address: string; readonly port: number };
    /** Names or ids of the local users that may use the credential. */
    readonly users: readonly (string | number)[];
    readonly credential: Credential;
    readonly masters: readonly { readonly address: string; readonly port: number }[];
    /** The file holds certificates of authorities, PEM. @default - plain text */
    readonly tls?: { readonly mode: MesosTlsMode; readonly caFile: string };
}
