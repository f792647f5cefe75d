/** The checksums of downloads, and the digests of images. Hosts fetch the images themselves: see host_image.py. */
import { createHash } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { firstLine, UserError } from "../common/errors";
import { locateImage } from "../common/imageName";
import { asObject, asString } from "../common/json";
import { followRedirects, readText, RequestError } from "./http/request";

export interface DownloadAccess {
    /** Certificates of the authorities to trust, PEM. @default - those that Node.js trusts */
    readonly ca?: string;
    /** `USER:PASSWORD` for a registry. @default - anonymous */
    readonly login?: string;
}

const SILENCE_MS = 60_000;
const manifestTypes = [
    "application/vnd.oci.image.index.v1+json",
    "application/vnd.oci.image.manifest.v1+json",
    "application/vnd.docker.distribution.manifest.list.v2+json",
    "application/vnd.docker.distribution.manifest.v2+json",
];

type Headers = Readonly<Record<string, string>>;

/** Only the first server may ask for a login. */
async function openUrl(url: URL, headers: Headers, ca: string | undefined): Promise<IncomingMessage> {
    const response = await followRedirects(url, { headers, ca }, SILENCE_MS).catch((error: unknown) => {
        const isUntrusted = error instanceof RequestError && error.hasBadCertificate;
        throw new UserError(
            `${url.host}: ${firstLine(error)}${isUntrusted ? "; specify its certificate authority with --ca" : ""}`,
        );
    });
    return new URL(response.url ?? url).origin === url.origin ? response : requireSuccess(response);
}

function requireSuccess(response: IncomingMessage): IncomingMessage {
    const { statusCode = 0 } = response;
    if (statusCode === 200) return response;
    response.destroy();
    const hint = [401, 403].includes(statusCode) ? ": it does not exist, or needs another login" : "";
    throw new UserError(`HTTP ${statusCode}${hint}`);
}

/** @returns the SHA-256 checksum, in hex */
export async function hashStream(stream: AsyncIterable<Buffer>): Promise<string> {
    const hash = createHash("sha256");
    for await (const part of stream) hash.update(part);
    return hash.digest("hex");
}

/** @throws {UserError} when the URL does not serve a file */
export async function hashDownload(url: string, { ca }: DownloadAccess): Promise<string> {
    const response = requireSuccess(await openUrl(new URL(url), {}, ca));
    if (response.headers["content-type"]?.startsWith("text/html") !== true) return hashStream(response);
    response.destroy();
    throw new UserError("it is a web page, not a package or an archive");
}

async function answerChallenge(challenge: string, { ca, login }: DownloadAccess): Promise<Headers> {
    const basic: Headers =
        login === undefined ? {} : { Authorization: `Basic ${Buffer.from(login).toString("base64")}` };
    if (!/^bearer /i.test(challenge)) return basic;
    const realm = /realm="([^"]*)"/.exec(challenge)?.[1] ?? "";
    if (!realm.startsWith("https://")) throw new UserError(`the registry's token service ${realm} does not use HTTPS`);
    const url = new URL(realm);
    for (const [, name = "", value = ""] of challenge.matchAll(/(service|scope)="([^"]*)"/g))
        url.searchParams.append(name, value);
    const granted = asObject(JSON.parse(await readText(requireSuccess(await openUrl(url, basic, ca)))));
    return { Authorization: `Bearer ${asString(granted["token"] ?? granted["access_token"])}` };
}

/**
 * @returns the digest of the manifest or index that the image's tag has now, in hex
 * @throws {UserError} when the registry does not serve it
 */
export async function hashImage(name: string, access: DownloadAccess): Promise<string> {
    const { url, tag } = locateImage(name);
    const open = (headers: Headers): Promise<IncomingMessage> =>
        openUrl(new URL(`${url}/manifests/${tag}`), { ...headers, Accept: manifestTypes.join(", ") }, access.ca);
    let response = await open({});
    if (response.statusCode === 401) {
        response.destroy();
        response = await open(await answerChallenge(response.headers["www-authenticate"] ?? "", access));
    }
    const type = requireSuccess(response).headers["content-type"] ?? "";
    if (manifestTypes.some((known) => type.startsWith(known))) return hashStream(response);
    response.destroy();
    throw new UserError(`the answer is ${type}, not a manifest of OCI or of Docker's schema 2`);
}
