/** `pulumi-mesos pin`. */
import { createReadStream, readFileSync, writeFileSync } from "node:fs";
import { resolveLocalPath } from "../../clients/localPath";
import { rootCertificates } from "node:tls";
import { hashDownload, hashImage, hashStream } from "../../clients/downloads";
import { firstLine, UsageError, UserError } from "../../common/errors";
import { isImageName } from "../../common/imageName";
import { formatIssues } from "../../common/issue";
import { hideUrlCredentials } from "../../common/urlCredentials";
import { loadSite, type StackLocation } from "../../stack/location";
import { listDeclaredSites } from "../../stack/program/inspect";
import { locateSite } from "../../stack/recordedSite";
import { SiteStack } from "../../stack/siteStack";
import { addPins, findUnpinned, type UnpinnedSource } from "./sources";
import type { PinOptions } from "./verb";

function readAuthorities(file: string): string {
    try {
        return [...rootCertificates, readFileSync(file, "utf8")].join("\n");
    } catch (error) {
        throw new UsageError(`--ca: ${firstLine(error)}`);
    }
}

async function readLogin(location: StackLocation, secret: string): Promise<string> {
    const { stack } = location;
    const login = await new SiteStack(location).readOnly().readConfigSecret(secret);
    if (login !== undefined) return login;
    throw new UserError(`the stack has no secret ${secret}: pulumi-mesos config set -s ${stack} --secret ${secret}`);
}

async function hashSource(unpinned: UnpinnedSource, location: StackLocation, ca: string | undefined): Promise<string> {
    const { path, source, loginSecret } = unpinned;
    if (path.endsWith(".image")) {
        if (!isImageName(source)) throw new UserError("it is not of the form [REGISTRY/]REPOSITORY[:TAG]");
        return hashImage(source, { ca, login: loginSecret && (await readLogin(location, loginSecret)) });
    }
    if (source.includes("://")) return hashDownload(source, { ca });
    return hashStream(createReadStream(resolveLocalPath(source, location.folder)));
}

/** @returns the exit status */
export async function pinSources(options: PinOptions): Promise<number> {
    const location = await locateSite(options, listDeclaredSites);
    const { file, recorded } = location;
    const ca = options.ca === undefined ? undefined : readAuthorities(options.ca);
    const stack = loadSite(location);
    if (stack.issues.length > 0) throw new UserError(formatIssues(stack.locate(stack.issues, file)));
    const text =
        recorded === undefined ? readFileSync(file, "utf8") : JSON.stringify({ config: { site: recorded.config } });
    const sources = findUnpinned(text);
    const pins = [];
    for (const unpinned of sources) {
        const place =
            recorded === undefined ? `${file}:${text.slice(0, unpinned.offset).split("\n").length}` : "the program";
        const title = `${unpinned.path}: ${hideUrlCredentials(unpinned.source)}`;
        try {
            const sha256 = await hashSource(unpinned, location, ca);
            pins.push({ ...unpinned, sha256 });
            process.stdout.write(`${title}\n  sha256: ${sha256}\n`);
        } catch (error) {
            const fix = "correct the source, or use another one: see docs/systems.md#where-the-programs-come-from";
            process.stderr.write(`${place}: ${title}: ${firstLine(error)}\n  fix: ${fix}\n`);
        }
    }
    if (sources.length === 0) process.stdout.write("every source already has a checksum\n");
    if (pins.length > 0 && recorded !== undefined)
        process.stdout.write(
            "add each `sha256` beside its `source` in the program, or as `@sha256:…` to the workers' image\n",
        );
    else if (pins.length > 0) {
        if (readFileSync(file, "utf8") !== text) throw new UserError(`${file} has changed meanwhile: run pin again`);
        writeFileSync(file, addPins(text, pins));
        process.stdout.write(`wrote ${file}\n`);
    }
    return pins.length === sources.length ? 0 : 1;
}
