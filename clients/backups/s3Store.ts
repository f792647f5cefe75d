/**
 * Backups in an S3-compatible store. S3 cannot rename a folder, so a backup is complete when its manifest exists: the manifest is
 * written last and removed first.
 */
import {
    DeleteObjectCommand,
    GetObjectCommand,
    paginateListObjectsV2,
    PutObjectCommand,
    S3Client,
} from "@aws-sdk/client-s3";
import { UserError } from "../../common/errors";
import type { BackupStore } from "./backupStore";
import { manifestName, seriesOf } from "./location";

const CONNECT_MS = 10_000;
/** Since the time in its name. No backup is still being written by then. */
const ABANDONED_MS = 24 * 3600 * 1000;
const PROBE_KEY = ".write-test";

export interface S3Access {
    /** Base URL of the store, e.g. "https://s3.example.org". */
    readonly endpoint: string;
    readonly region: string;
    readonly accessKey: string;
    readonly secretKey: string;
}

export class S3Store implements BackupStore {
    private readonly client: S3Client;
    private readonly bucket: string;
    /** Empty, or ends with a slash. */
    private readonly prefix: string;

    /** @param location `s3://bucket[/folder]` */
    public constructor(
        public readonly location: string,
        { endpoint, region, accessKey, secretKey }: S3Access,
        timeoutSec: number,
    ) {
        // The user does not choose the version of Node.js that runs this: the warning would not help.
        process.env["AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED"] = "true";
        const { hostname, pathname } = new URL(location);
        this.bucket = hostname;
        this.prefix = pathname.replace(/^\/+|\/+$/g, "").replace(/(?<=.)$/, "/");
        this.client = new S3Client({
            endpoint,
            region,
            credentials: { accessKeyId: accessKey, secretAccessKey: secretKey },
            requestHandler: { connectionTimeout: CONNECT_MS, socketTimeout: timeoutSec * 1000 },
            // Only Amazon's store has a host name for each bucket, and checksums in trailers.
            forcePathStyle: true,
            requestChecksumCalculation: "WHEN_REQUIRED",
            responseChecksumValidation: "WHEN_REQUIRED",
        });
    }

    /** Adds the location and the failed action to the errors of the store. */
    private async explainErrors<T>(action: string, work: Promise<T>): Promise<T> {
        try {
            return await work;
        } catch (error) {
            const { name, message } = error as Error;
            const reason = message === "" || message === "UnknownError" ? name : message;
            throw new UserError(`${this.location}: ${action}: ${reason}`);
        }
    }

    /** @param prefix start of the keys, relative to the store's folder, as are the results */
    private async listKeys(prefix = "", after?: string): Promise<string[]> {
        const keys: string[] = [];
        const query = { Bucket: this.bucket, Prefix: this.prefix + prefix, StartAfter: after };
        for await (const { Contents = [] } of paginateListObjectsV2({ client: this.client }, query)) {
            keys.push(...Contents.flatMap((object) => object.Key?.slice(this.prefix.length) ?? []));
            // Skips the apps' data, which may be millions of objects. "0" follows "/".
            if (after === undefined && keys.at(-1)?.startsWith("restic/") === true)
                return [...keys, ...(await this.listKeys(prefix, `${this.prefix}restic0`))];
        }
        return keys;
    }

    public async listFolders(): Promise<string[]> {
        const keys = await this.explainErrors("list", this.listKeys());
        const end = `/${manifestName}`;
        const folders = keys.filter((key) => key.endsWith(end)).map((key) => key.slice(0, -end.length));
        return folders.filter((folder) => !folder.includes("/"));
    }

    private async getObject(key: string): Promise<Buffer> {
        const { Body } = await this.client.send(new GetObjectCommand({ Bucket: this.bucket, Key: this.prefix + key }));
        return Buffer.from((await Body?.transformToByteArray()) ?? []);
    }

    public readFile(folder: string, file: string): Promise<Buffer> {
        const key = `${folder}/${file}`;
        return this.explainErrors(`read ${key}`, this.getObject(key));
    }

    private async putObject(key: string, content: Buffer): Promise<void> {
        const command = new PutObjectCommand({ Bucket: this.bucket, Key: this.prefix + key, Body: content });
        await this.explainErrors(`write ${key}`, this.client.send(command));
    }

    public async checkWritable(isDryRun: boolean): Promise<void> {
        await this.listFolders();
        if (isDryRun) return;
        await this.putObject(PROBE_KEY, Buffer.from("\n"));
        // A bucket that forbids deletions can still take the backup.
        await this.deleteObjects([PROBE_KEY]).catch(() => undefined);
    }

    public async publishFolder(folder: string, files: Readonly<Record<string, Buffer>>): Promise<void> {
        const { [manifestName]: manifest, ...parts } = files;
        // A bucket that forbids deletions can still take the backup.
        await this.removeAbandoned(seriesOf(folder)).catch(() => undefined);
        try {
            for (const [name, content] of Object.entries(parts)) await this.putObject(`${folder}/${name}`, content);
            if (manifest !== undefined) await this.putObject(`${folder}/${manifestName}`, manifest);
        } catch (error) {
            await this.removeFolder(folder).catch(() => undefined);
            throw error;
        }
    }

    private async removeAbandoned(series: string | undefined): Promise<void> {
        if (series === undefined) return;
        const keys = new Set(await this.listKeys(series));
        const limit = series + new Date(Date.now() - ABANDONED_MS).toISOString().replace(/[-:]/g, "");
        const isAbandoned = (key: string): boolean => {
            const [folder = ""] = key.split("/");
            return (
                seriesOf(folder) === series &&
                folder < limit &&
                key !== folder &&
                !keys.has(`${folder}/${manifestName}`)
            );
        };
        await this.deleteObjects([...keys].filter(isAbandoned));
    }

    /**
     * One by one, as the hosts do. Several stores refuse a bulk request from a current client: they require its digest as Content-MD5, which
     * Amazon's client no longer sends.
     */
    private async deleteObjects(keys: readonly string[]): Promise<void> {
        for (const key of keys) {
            const command = new DeleteObjectCommand({ Bucket: this.bucket, Key: this.prefix + key });
            await this.explainErrors(`remove ${key}`, this.client.send(command));
        }
    }

    public async removeFolder(folder: string): Promise<void> {
        const manifest = `${folder}/${manifestName}`;
        const keys = await this.explainErrors("list", this.listKeys(`${folder}/`));
        await this.deleteObjects(keys.filter((key) => key === manifest));
        await this.deleteObjects(keys.filter((key) => key !== manifest));
    }
}
