/** Serves the copies of all sources to builders, by Git's smart protocol (gitprotocol-http(5)). */
import { RESPONSE_ALREADY_SENT } from "@hono/node-server/utils/response";
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { PassThrough, pipeline } from "node:stream";
import { createGunzip } from "node:zlib";
import { createRoutes, type HttpContext, refuse, type Routes } from "../../../programs/service/routes";
import { findSigner, MIRROR_KEY, SIGNATURE_HEADER } from "./logins";
import { gitHome } from "./mirror";
import type { StoreConfig } from "./settings";

const NAME = /^[a-z0-9][a-z0-9._+-]*$/;

function uploadPack(c: HttpContext, config: StoreConfig, part: "advertisement" | "result"): Response {
    if (findSigner(config.secretsFile, MIRROR_KEY, c.req.header(SIGNATURE_HEADER) ?? "") === undefined)
        refuse(403, "only builders can read this");
    const name = c.req.param("name") ?? "";
    const copy = join(config.dir, "mirror", name);
    if (!NAME.test(name) || !existsSync(join(copy, "objects"))) refuse(404, "the mirror has no such source");
    const { incoming, outgoing } = c.env;
    const listing = part === "advertisement" ? ["--advertise-refs"] : [];
    const git = spawn("git", ["upload-pack", "--strict", "--stateless-rpc", ...listing, copy], {
        env: { ...process.env, HOME: gitHome(config), GIT_PROTOCOL: c.req.header("git-protocol") },
        stdio: ["pipe", "pipe", "inherit"],
    }).on("error", () => outgoing.destroy());
    outgoing
        .writeHead(200, { "Content-Type": `application/x-git-upload-pack-${part}` })
        .once("close", () => git.kill());
    if (part === "advertisement") outgoing.write("001e# service=git-upload-pack\n0000");
    const decoder = c.req.header("content-encoding") === "gzip" ? createGunzip() : new PassThrough();
    // The client notices a stream that has broken off.
    pipeline(incoming.pipe(decoder), git.stdin, () => undefined);
    pipeline(git.stdout, outgoing, () => undefined);
    return RESPONSE_ALREADY_SENT;
}

export const gitRoutes = (config: StoreConfig): Routes =>
    createRoutes()
        .get("/:name/info/refs", (c) => uploadPack(c, config, "advertisement"))
        .post("/:name/git-upload-pack", (c) => uploadPack(c, config, "result"));
