/** Where backups are stored, and how they are recognized there. */
import { UserError } from "../../common/errors";
import type { Connection } from "../ssh/connection";

/** The file that describes a backup. Without it, a backup is not complete. */
export const manifestName = "manifest.json";

/** The start that a backup's name shares with the others of its cluster; undefined for other folders. */
export const seriesOf = (folder: string): string | undefined => /^(.+-)\d{8}T\d{6}Z/.exec(folder)?.[1];

/** @param location "ssh://[user@]host/folder", "s3://bucket/folder" or a path */
export function storeKindOf(location: string): "ssh" | "s3" | "folder" {
    if (location.startsWith("ssh://")) return "ssh";
    return location.startsWith("s3://") ? "s3" : "folder";
}

/** @throws {UserError} when the location is not `ssh://[user@]host[:port]/folder` */
export function parseSshLocation(location: string): Pick<Connection, "address" | "port" | "user"> & { folder: string } {
    const url = URL.canParse(location) ? new URL(location) : undefined;
    if (url === undefined || url.hostname === "" || url.pathname === "")
        throw new UserError(`${location} is not a valid location: the form is ssh://[user@]host[:port]/folder`);
    return {
        address: url.hostname,
        port: url.port === "" ? undefined : Number(url.port),
        user: url.username === "" ? undefined : url.username,
        folder: url.pathname.replace(/(?<=.)\/$/, ""),
    };
}
