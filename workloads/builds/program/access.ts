/** Who may read packages, logs and tarballs. Builds share packages, so one private source closes the whole store, and its deliveries. */
import { existsSync } from "node:fs";
import { BlockList } from "node:net";
import { join } from "node:path";
import { isTicket, TICKET_HEADER } from "../../../clients/releases/signature";
import { type HttpContext, readPath, say } from "../../../programs/service/routes";
import { putText } from "./delivery/files";
import type { RunRecord } from "./runs";
import { CHECK_LOGIN, CHECK_UPLOADS, type StoreConfig } from "./settings";

/** It stays when the source is removed, as the packages do. */
const markOf = ({ dir }: Pick<StoreConfig, "dir">): string => join(dir, "private");

/** @param config of a store or of a delivery */
export const isPrivate = (config: Pick<StoreConfig, "dir" | "readers">): boolean =>
    config.readers !== undefined || existsSync(markOf(config));

export const markPrivate = (config: Pick<StoreConfig, "dir">, reason: string): void =>
    putText(markOf(config), `${reason}\n`);

/** @param keyFiles of those whose tickets count */
export function mayRead(
    c: HttpContext,
    config: Pick<StoreConfig, "dir" | "readers">,
    keyFiles: readonly string[],
): boolean {
    if (!isPrivate(config)) return true;
    const readers = new BlockList();
    for (const [address = "", prefix] of (config.readers ?? []).map((network) => network.split("/")))
        readers.addSubnet(address, Number(prefix));
    return (
        readers.check(c.var.clientAddress.replace(/^::ffff:/, "")) ||
        keyFiles.some((keyFile) => isTicket(c.req.header(TICKET_HEADER) ?? "", keyFile, readPath(c)))
    );
}

export const refuseReader = (c: HttpContext): Response =>
    say(
        403,
        `This is private. An administrator can add ${c.var.clientAddress.replace(/^::ffff:/, "")} to \`readers\`.`,
    );

/** After its first line, the message of a failed run quotes its logs. */
export const hideOutput = (run: RunRecord): RunRecord => ({
    ...run,
    message: run.message.replace(/\n.*/s, "\nThe rest is private; `pulumi-mesos logs` shows it."),
});

const formatUploadModule = (name: string, path: string, user: string, secretsFile: string): string => `[${name}]
path = ${path}
read only = no
write only = yes
auth users = ${user}
secrets file = ${secretsFile}
munge symlinks = yes
incoming chmod = u+rwX
refuse options = delete links hard-links devices specials
`;

/**
 * With their passwords, builders read `packages` and write to `incoming`. Rsync reads the file again for each connection.
 * @returns its path
 */
export function writeRsyncConfig(config: StoreConfig): string {
    const { dir, ports, user, secretsFile, readers = [] } = config;
    // Rsync would otherwise change from root to the user nobody, who cannot write.
    const owner = process.getuid?.() === 0 ? "uid = root\ngid = root\n" : "";
    const audience = isPrivate(config) ? `hosts allow = ${readers.join(" ")}\nhosts deny = *\n` : "";
    const packages = `path = ${dir}/store\nread only = yes\nmunge symlinks = no`;
    const text = `port = ${ports.rsync}
use chroot = no
${owner}list = no
max connections = 100
lock file = ${dir}/rsyncd.lock

[store]
${packages}
${audience}
[packages]
${packages}
auth users = ${user} ${CHECK_LOGIN.user}
secrets file = ${secretsFile}

${formatUploadModule("incoming", `${dir}/incoming`, user, secretsFile)}
${formatUploadModule(CHECK_LOGIN.module, `${dir}/${CHECK_UPLOADS}`, CHECK_LOGIN.user, secretsFile)}`;
    putText(join(dir, "rsyncd.conf"), text);
    return join(dir, "rsyncd.conf");
}
