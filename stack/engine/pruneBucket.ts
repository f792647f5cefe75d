/** `bin/pruneBucket.js PROJECT STACK`: thins out the past of a stack in the S3 bucket that `PULUMI_BACKEND_URL` names. */
import { posix } from "node:path";
import { DeleteObjectCommand, paginateListObjectsV2, S3Client } from "@aws-sdk/client-s3";
import pLimit from "p-limit";
import { firstLine } from "../../common/errors";
import { STATE_FORMS } from "./formats";
import { HISTORY_FOLDERS, listSpareFiles } from "./spareHistory";

const MAX_REQUESTS = 8;

/** The parameters are those of gocloud.dev/blob/s3blob, which the engine uses. Both find their credentials in the same places. */
function connect(parameters: URLSearchParams): S3Client {
    const isSet = (...names: string[]): boolean =>
        names.some((name) => /^(1|t|true)$/i.test(parameters.get(name) ?? ""));
    const scheme = isSet("disableSSL", "disable_https") ? "http" : "https";
    return new S3Client({
        endpoint: parameters.get("endpoint")?.replace(/^(?!\w+:\/\/)/, `${scheme}://`),
        region: parameters.get("region") ?? process.env["AWS_REGION"] ?? process.env["AWS_DEFAULT_REGION"],
        profile: parameters.get("profile") ?? undefined,
        forcePathStyle: isSet("s3ForcePathStyle", "use_path_style", "hostname_immutable"),
    });
}

async function pruneBucket([project = "", stack = ""]: readonly string[]): Promise<void> {
    const { hostname: bucket, pathname, searchParams } = new URL(process.env["PULUMI_BACKEND_URL"] ?? "");
    const client = connect(searchParams);
    const limit = pLimit(MAX_REQUESTS);
    const keyOf = (...parts: string[]): string =>
        posix.join("/", decodeURIComponent(pathname), ".pulumi", ...parts).slice(1);
    async function listNames(folder: string): Promise<string[]> {
        const names: string[] = [];
        const query = { Bucket: bucket, Prefix: `${folder}/`, Delimiter: "/" };
        for await (const page of paginateListObjectsV2({ client }, query))
            names.push(...(page.Contents ?? []).map((object) => posix.basename(object.Key ?? "")));
        return names;
    }
    // Before Pulumi 3.61, the stacks of all projects shared a folder.
    for (const parent of [project, ""]) {
        const states = await listNames(keyOf("stacks", parent));
        // Without a state, the copies are all that is left.
        if (!STATE_FORMS.some(({ ending }) => states.includes(stack + ending))) continue;
        for (const folder of HISTORY_FOLDERS.map((kind) => keyOf(kind, parent, stack))) {
            const remove = (name: string) =>
                client.send(new DeleteObjectCommand({ Bucket: bucket, Key: `${folder}/${name}` }));
            await Promise.all(listSpareFiles(stack, await listNames(folder)).map((name) => limit(() => remove(name))));
        }
        return;
    }
}

pruneBucket(process.argv.slice(2)).catch((error: unknown) => {
    process.stderr.write(firstLine(error));
    process.exit(1);
});
