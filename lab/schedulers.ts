/** Which Marathon and Metronome the lab runs: a real package that its user names, or the stand-in. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { parseDocument } from "yaml";

type Kind = "marathon" | "metronome";

/** Fields of `marathon` and `metronome` in a stack file. */
export interface SchedulerSource {
    readonly package?: { readonly name: string };
    readonly tarball?: { readonly source: string; readonly sha256: string };
    readonly program?: string;
    readonly heapMiB?: number;
    readonly javaOptions?: readonly string[];
}

/** All servers share the processors and the memory of one machine. */
const smallJvm = { heapMiB: 384, javaOptions: ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"] };

/** The file that the user has named, which lab/settings.mjs checks; undefined for the stand-in. */
export function realPackage(kind: Kind, env = process.env): string | undefined {
    const file = env[`PULUMI_MESOS_LAB_${kind.toUpperCase()}`];
    return file === "" ? undefined : file;
}

/** The lab's repository serves the file. */
function debianSource(kind: Kind, file: string): SchedulerSource {
    const name = execFileSync("dpkg-deb", ["--field", file, "Package"], { encoding: "utf8" }).trim();
    if (kind === "marathon") return { package: { name } };
    // Metronome has no official package, so the product assumes neither its layout nor its version of Java.
    const contents = execFileSync("dpkg-deb", ["--contents", file], { encoding: "utf8" });
    const program = / \.(\/\S*bin\/metronome)$/m.exec(contents)?.[1];
    const javaOptions = [...smallJvm.javaOptions, "--add-opens=java.base/java.lang=ALL-UNNAMED"];
    return { package: { name }, program, javaOptions };
}

/** How the lab's hosts install and start the server. */
export function schedulerSource(kind: Kind, env = process.env): SchedulerSource {
    const file = realPackage(kind, env);
    if (file === undefined) {
        const standIn = { package: { name: `${kind}-stand-in` }, program: `/usr/bin/${kind}-stand-in` };
        return kind === "metronome" ? { ...standIn, javaOptions: ["-DoldestRelease"] } : standIn;
    }
    if (file.endsWith(".deb")) return { ...smallJvm, ...debianSource(kind, file) };
    const sha256 = createHash("sha256").update(readFileSync(file)).digest("hex");
    return { tarball: { source: file, sha256 }, ...smallJvm };
}

/**
 * Adds the real servers to the text of the lab's stack file. A section that exists belongs to the user.
 * @param prefix of the host names
 * @returns the new text, and a note for each section that declares another server
 */
export function declareRealSchedulers(
    text: string,
    prefix: string,
    env = process.env,
): { text: string; notes: string[] } {
    const document = parseDocument(text);
    const places = {
        marathon: { members: [`${prefix}1`] },
        metronome: { members: [`${prefix}3`], principal: "marathon" },
    };
    const notes: string[] = [];
    let isChanged = false;
    for (const kind of ["marathon", "metronome"] as const) {
        if (realPackage(kind, env) === undefined) continue;
        const path = ["config", "pulumi-mesos:site", kind];
        const source = schedulerSource(kind, env);
        const declared = document.getIn([...path, "tarball", "sha256"]) ?? document.getIn([...path, "package", "name"]);
        if (!document.hasIn(path)) {
            document.setIn(path, document.createNode({ ...places[kind], ...source }));
            isChanged = true;
        } else if ((declared ?? kind) !== (source.tarball?.sha256 ?? source.package?.name)) {
            notes.push(`the stack file declares another ${kind}; to run the real one, use ${JSON.stringify(source)}`);
        }
    }
    return { text: isChanged ? document.toString({ lineWidth: 0, flowCollectionPadding: false }) : text, notes };
}
