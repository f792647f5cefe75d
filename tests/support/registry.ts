/** Debian's docker-registry, and a client that pushes images to it. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readdirSync } from "node:fs";
import { request } from "node:https";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

const formats = {
    docker: {
        index: "application/vnd.docker.distribution.manifest.list.v2+json",
        manifest: "application/vnd.docker.distribution.manifest.v2+json",
        config: "application/vnd.docker.container.image.v1+json",
        layer: "application/vnd.docker.image.rootfs.diff.tar.gzip",
    },
    oci: {
        index: "application/vnd.oci.image.index.v1+json",
        manifest: "application/vnd.oci.image.manifest.v1+json",
        config: "application/vnd.oci.image.config.v1+json",
        layer: "application/vnd.oci.image.layer.v1.tar+gzip",
    },
};

export interface Descriptor {
    readonly mediaType: string;
    readonly size: number;
    readonly digest: string;
}

const digestOf = (data: Buffer): string => `sha256:${createHash("sha256").update(data).digest("hex")}`;

/** Installing the registry's package would start a server on this machine. @returns the folder with the packages' files */
export function unpackPackages(dir: string, ...names: string[]): string {
    execFileSync("apt-get", ["-q", "download", ...names], { cwd: dir, stdio: "pipe" });
    for (const file of readdirSync(dir).filter((name) => name.endsWith(".deb")))
        execFileSync("dpkg-deb", ["--extract", file, "tree"], { cwd: dir });
    return join(dir, "tree");
}

/** Everything gets the tag `1`. */
export class ImagePusher {
    /** @param name `HOST:PORT` */
    public constructor(
        private readonly name: string,
        private readonly ca: string,
        private readonly authorization: string,
        private readonly format: keyof typeof formats = "docker",
    ) {}

    /** @param layers tar archives, the lowest first */
    public async pushImage(repository: string, layers: readonly Buffer[], config: object = {}): Promise<Descriptor> {
        const types = formats[this.format];
        const rootfs = { type: "layers", diff_ids: layers.map(digestOf) };
        const description = Buffer.from(JSON.stringify({ architecture: "amd64", os: "linux", config, rootfs }));
        return this.pushManifest(repository, types.manifest, {
            config: await this.pushBlob(repository, types.config, description),
            layers: await Promise.all(
                layers.map((layer) => this.pushBlob(repository, types.layer, gzipSync(layer, { level: 1 }))),
            ),
        });
    }

    /** @param images by architecture */
    public pushIndex(repository: string, images: Readonly<Record<string, Descriptor>>): Promise<Descriptor> {
        const manifests = Object.entries(images).map(([architecture, image]) => ({
            ...image,
            platform: { os: "linux", architecture },
        }));
        return this.pushManifest(repository, formats[this.format].index, { manifests });
    }

    public isUp(): Promise<boolean> {
        return this.send("GET", "/v2/").then(
            () => true,
            () => false,
        );
    }

    private async pushManifest(repository: string, mediaType: string, fields: object): Promise<Descriptor> {
        const data = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, ...fields }));
        await this.send("PUT", `/v2/${repository}/manifests/1`, data, mediaType);
        return { mediaType, size: data.length, digest: digestOf(data) };
    }

    private async pushBlob(repository: string, mediaType: string, data: Buffer): Promise<Descriptor> {
        const digest = digestOf(data);
        await this.send("PUT", `${await this.send("POST", `/v2/${repository}/blobs/uploads/`)}&digest=${digest}`, data);
        return { mediaType, size: data.length, digest };
    }

    /** @returns the header Location */
    private send(method: string, path: string, body?: Buffer, type = "application/octet-stream"): Promise<string> {
        const options = {
            method,
            ca: this.ca,
            headers: { "Content-Type": type, Authorization: this.authorization },
            timeout: 30_000,
        };
        return new Promise((resolve, reject) => {
            const call = request(new URL(path, `https://${this.name}`), options, (answer) => {
                const { statusCode = 0, headers } = answer.resume();
                if (statusCode < 300) resolve(headers.location ?? "");
                else reject(new Error(`${method} ${path}: HTTP ${statusCode}`));
            });
            call.on("error", reject)
                .on("timeout", () => call.destroy(new Error("no answer")))
                .end(body);
        });
    }
}
