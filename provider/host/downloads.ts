/** Tarballs, package files and images that an installation needs, and what to do about one that cannot be fetched. */
import { hideUrlCredentials } from "../../common/urlCredentials";
import type { Artifact } from "../../site/plan/types";
import type { HostConfigInputs } from "./config";
import { needsNode, officialNode } from "./packages";

type Program = "mesos" | "zookeeper" | "marathon" | "metronome" | "node";

export interface Download extends Pick<Artifact, "source" | "sha256" | "image"> {
    readonly program: Program;
}

type Service = Pick<HostConfigInputs, "service" | "packages" | "artifacts" | "nodejs">;

/** Whether the host fetches it itself. Other files are uploaded from the machine that runs Pulumi. */
export const isRemote = ({ source }: Pick<Artifact, "source">): boolean => source.includes("://");

/** A scheduler's host may install Mesos too, before the scheduler. */
function findProgram({ service: { kind }, packages, artifacts }: Service, artifact: Artifact): Program {
    if (kind === "zookeeper") return kind;
    if (kind !== "marathon" && kind !== "metronome") return "mesos";
    const isFromRepository = packages.some(({ name, provides = name }) => provides === kind);
    return !isFromRepository && artifact.sha256 === artifacts.at(-1)?.sha256 ? kind : "mesos";
}

const toDownload = ({ source, sha256, image }: Artifact, program: Program): Download => ({
    source,
    sha256,
    image,
    program,
});

export const listDownloads = (service: Service, missing: readonly Artifact[]): Download[] =>
    missing.filter(({ kind }) => kind !== "python").map((one) => toDownload(one, findProgram(service, one)));

/** What a host fetches if its system's Node.js is too old, by architecture. */
export function listNodeReleases({ packages, nodejs }: Service): Record<string, Download> | undefined {
    if (!packages.some(needsNode)) return undefined;
    return Object.fromEntries(
        ["x86_64", "aarch64"].flatMap((architecture) => {
            const release = nodejs ?? officialNode(architecture);
            return release !== undefined && isRemote(release) ? [[architecture, toDownload(release, "node")]] : [];
        }),
    );
}

const programs: Readonly<Record<Program, { readonly title: string; readonly fix: string }>> = {
    mesos: {
        title: "Mesos",
        fix: "no site runs without Mesos: name another source in `distribution` (docs/systems.md#mesos)",
    },
    zookeeper: {
        title: "ZooKeeper",
        fix: "no site runs without ZooKeeper: correct `zookeeper.tarball`, or remove it on Debian and Ubuntu, which have a package",
    },
    marathon: {
        title: "Marathon",
        fix: "give `marathon` an image or a tarball that you have (docs/systems.md#marathon-and-metronome), or remove it: the site then runs everything except apps, pods, notebooks and release builds",
    },
    metronome: {
        title: "Metronome",
        fix: "give `metronome` a tarball that you have (docs/systems.md#marathon-and-metronome), or remove it and `jobs`: the site then runs everything except scheduled jobs",
    },
    node: {
        title: "Node.js",
        fix: "the site's own programs need Node.js, and the system's version is too old: set `nodejs` to a mirror or to a file of yours",
    },
};

/** What the site can do without a scheduler whose package a package manager has not found. */
export function suggestSchedulerSource(reason: string): string | undefined {
    const missing = (["marathon", "metronome"] as const).filter((name) =>
        new RegExp(`(Unable to locate package|Package|for|find a match:.*|argument:) '?${name}(?![\\w-])`).test(reason),
    );
    return missing.length === 0 ? undefined : missing.map((name) => programs[name].fix).join("\n  fix: ");
}

export function explainUnreachable({ source, program }: Download, reason: string): { text: string; fix: string } {
    const { title, fix } = programs[program];
    // The query of a signed URL is a secret.
    const text = `cannot fetch ${title} from ${source.replace(/\?.*/, "")}: ${reason}`;
    return { text: hideUrlCredentials(text), fix };
}
