/** A real registry on the loopback address that works as the public ones do: with tokens, and with redirects to another server. */
import { spawn } from "node:child_process";
import { sign, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { Authority, type Signed } from "../fakes/authority";
import { ImagePusher, unpackPackages } from "./registry";

/** Needed for the repository `private`. The other one is `public`. */
export const LOGIN = "reader:pass w/rd";

export interface TokenRegistry {
    readonly name: string;
    readonly caFile: string;
    readonly pushers: Readonly<Record<"docker" | "oci", ImagePusher>>;
    /** Where it stores a manifest or a layer. */
    fileOf(digest: string): string;
    stop(): void;
}

function signToken({ certificate, key }: Signed, repositories: readonly string[], aud: string | null): string {
    const access = repositories.map((name) => ({ type: "repository", name, actions: ["pull", "push"] }));
    const text = [
        { typ: "JWT", alg: "ES256", x5c: [new X509Certificate(certificate).raw.toString("base64")] },
        { iss: "tests", aud, exp: Math.floor(Date.now() / 1000) + 3600, access },
    ]
        .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
        .join(".");
    return `${text}.${sign("sha256", Buffer.from(text), { key, dsaEncoding: "ieee-p1363" }).toString("base64url")}`;
}

/** The token service, and the store of layers. Like S3, the store refuses a request with the registry's token. */
function answer({ url = "", headers }: IncomingMessage, dir: string, signed: Signed): [number, Buffer | string] {
    const { pathname, searchParams } = new URL(url, "https://localhost");
    const { authorization } = headers;
    if (pathname !== "/token") return authorization ? [400, ""] : [200, readFileSync(join(dir, pathname))];
    if (authorization && authorization !== `Basic ${Buffer.from(LOGIN).toString("base64")}`) return [401, ""];
    const wanted = searchParams.get("scope")?.split(":")[1] ?? "";
    const granted = wanted === "public" || authorization ? [wanted] : [];
    return [200, JSON.stringify({ token: signToken(signed, granted, searchParams.get("service")) })];
}

export async function startTokenRegistry(dir: string): Promise<TokenRegistry> {
    const program = join(unpackPackages(dir, "docker-registry"), "usr/bin/docker-registry");
    const authority = new Authority("Registry CA");
    const signed = authority.sign(["IP:127.0.0.1"]);
    authority.remove();
    const other = createServer({ cert: signed.certificate, key: signed.key }, (request, response) => {
        const [status, body] = answer(request, dir, signed);
        response.writeHead(status).end(body);
    });
    await once(other.listen(0, "127.0.0.1"), "listening");
    const baseurl = `https://127.0.0.1:${(other.address() as AddressInfo).port}`;
    const config = JSON.stringify({
        version: "0.1",
        storage: { filesystem: { rootdirectory: dir } },
        middleware: { storage: [{ name: "redirect", options: { baseurl } }] },
        http: { addr: "127.0.0.1:0", tls: { certificate: "certificate", key: "key" } },
        auth: { token: { realm: `${baseurl}/token`, service: "registry", issuer: "tests", rootcertbundle: "ca" } },
    });
    for (const [file, text] of Object.entries({ ...signed, ca: authority.ca, config }))
        writeFileSync(join(dir, file), text);
    const server = spawn(program, ["serve", "config"], { cwd: dir, stdio: ["ignore", "ignore", "pipe"] });
    const name = await new Promise<string>((resolve, reject) => {
        let log = "";
        server.on("close", () => reject(new Error(log)));
        server.stderr.on("data", (data: Buffer) => {
            log += data.toString();
            const address = /listening on ([\d.:]+),/.exec(log)?.[1];
            if (address !== undefined) resolve(address);
        });
    });
    const token = `Bearer ${signToken(signed, ["public", "private"], "registry")}`;
    return {
        name,
        caFile: join(dir, "ca"),
        pushers: {
            docker: new ImagePusher(name, authority.ca, token),
            oci: new ImagePusher(name, authority.ca, token, "oci"),
        },
        fileOf: (digest) => join(dir, "docker/registry/v2/blobs/sha256", digest.slice(7, 9), digest.slice(7), "data"),
        stop() {
            server.kill();
            other.close();
        },
    };
}
