/**
 * A short copy of a large state for the verbs that only ask a site. They need a few secrets, but the engine reads and decrypts the whole
 * state for each of them. The copy is a backend of its own, so its secrets stay encrypted and only the engine decrypts them.
 */
import { createHash } from "node:crypto";
import {
    cpSync,
    existsSync,
    mkdirSync,
    readdirSync,
    readFileSync,
    renameSync,
    rmSync,
    statSync,
    writeFileSync,
} from "node:fs";
import { dirname, join, relative } from "node:path";
import { pathToFileURL } from "node:url";
import type { RecordedResource } from "../../clients/pulumiState";
import { findPending } from "../../provider/pending";
import { listServerSources } from "../../site/deployed/record";
import { isNumerous, SERVICES } from "../../site/deployed/resources";
import { LARGE_STATE_BYTES } from "./checkpoints";

const digestOf = (text: string): string => createHash("sha256").update(text).digest("hex").slice(0, 16);

/**
 * Of agents, node exporters and firewalls, only those with pending changes stay, and one of each sort for the defaults that it was deployed
 * with.
 */
function shortenState(text: string): string {
    const state = JSON.parse(text) as { checkpoint: { latest: { resources: readonly RecordedResource[] } } };
    const sorts = new Set<unknown>();
    const isNeeded = (resource: RecordedResource): boolean => {
        if (!isNumerous(resource)) return true;
        const { service, rollout } = SERVICES.read(resource) ?? {};
        const sort = service?.kind === "firewall" ? service.filtersAll : rollout?.tier;
        const isFirst = !sorts.has(sort);
        sorts.add(sort);
        return isFirst || findPending(resource.outputs) !== undefined;
    };
    const { latest } = state.checkpoint;
    const needed = latest.resources.filter(isNeeded);
    const urns = new Set(needed.map(({ urn }) => urn));
    // The engine refuses dependencies on resources that are missing. Those of its server tell the site of a program's app.
    latest.resources = needed.map((resource) => {
        const server = listServerSources(resource).filter((urn) => urns.has(urn));
        const propertyDependencies = server.length === 0 ? undefined : { server };
        return { ...resource, dependencies: undefined, propertyDependencies, deletedWith: undefined };
    });
    return JSON.stringify(state);
}

/**
 * @param file the state in a backend that is a folder
 * @returns the URL of the backend with its excerpt; undefined if the state is small, or has to be read by the engine
 */
export function findExcerpt(file: string, cacheDir: string): string | undefined {
    try {
        const { size, ino, ctimeNs } = statSync(file, { bigint: true });
        if (size < LARGE_STATE_BYTES || !file.endsWith(".json")) return undefined;
        const source = file.slice(0, file.lastIndexOf("/.pulumi/"));
        const versions = join(cacheDir, "states", digestOf(file));
        const version = digestOf(`${size} ${ino} ${ctimeNs}`);
        const backend = join(versions, version);
        const excerpt = join(backend, relative(source, file));
        if (!existsSync(excerpt)) {
            mkdirSync(dirname(excerpt), { recursive: true, mode: 0o700 });
            const meta = join(".pulumi", "meta.yaml");
            if (existsSync(join(source, meta))) cpSync(join(source, meta), join(backend, meta));
            const draft = join(backend, `draft.${process.pid}`);
            writeFileSync(draft, shortenState(readFileSync(file, "utf8")), { mode: 0o600 });
            renameSync(draft, excerpt);
            removeOutdated(versions, version);
        }
        return pathToFileURL(backend).href;
    } catch {
        // For example, the cache is read-only. The engine itself reports a damaged state.
        return undefined;
    }
}

/** During an `up`, another command may be about to read the excerpt that it has just made. */
const IN_USE_MS = 60_000;

function removeOutdated(versions: string, current: string): void {
    for (const name of readdirSync(versions)) {
        const folder = join(versions, name);
        if (name !== current && statSync(folder).mtimeMs < Date.now() - IN_USE_MS)
            rmSync(folder, { recursive: true, force: true });
    }
}
