/** Debian packages and their flat repositories. */
import { existsSync, readFileSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { sha256Of, sha256OfFile } from "../../../../programs/service/files";
import { putText } from "./files";
import { machineOf, type PackageFormat, type PackageHeader } from "./packageFormat";
import type { Signer } from "./signing";
import type { Workspace } from "./workspace";

const ARCHITECTURES: Readonly<Record<string, string>> = { x86_64: "amd64", aarch64: "arm64", ppc64le: "ppc64el" };

const formatFields = (fields: Readonly<Record<string, string | number>>): string =>
    Object.entries(fields)
        .flatMap(([name, value]) => (value === "" ? [] : `${name}: ${value}\n`))
        .join("");

export class DebFormat implements PackageFormat {
    public readonly extension = "deb";
    public readonly indexFile = "Packages";

    public constructor(private readonly workspace: Workspace) {}

    public async pack(header: PackageHeader, tree: string, file: string): Promise<void> {
        const control = formatFields({
            Package: header.name,
            Version: header.version,
            Architecture: ARCHITECTURES[machineOf(header)] ?? machineOf(header),
            Maintainer: "pulumi-mesos <root@localhost>",
            "Installed-Size": Number.parseInt(await this.workspace.run("du", ["-sk", tree])),
            Depends: header.requires.join(", "),
            Section: "science",
            Priority: "optional",
            Description: header.summary,
        });
        putText(join(tree, "DEBIAN", "control"), control);
        // dpkg-deb writes the whole package to TMPDIR first.
        const env = { ...process.env, TMPDIR: this.workspace.makeScratch() };
        await this.workspace.run("dpkg-deb", ["--root-owner-group", "-Zgzip", "-z6", "--build", tree, file], { env });
    }

    /** `FILE.note` keeps the package's entry, so that large packages are read once. */
    private async describePackage(file: string): Promise<string> {
        const note = `${file}.note`;
        const known = existsSync(note) ? readFileSync(note, "utf8") : "";
        if (known !== "") return known;
        const place = { Filename: `./${basename(file)}`, Size: statSync(file).size, SHA256: await sha256OfFile(file) };
        const entry = (await this.workspace.run("dpkg-deb", ["--field", file])) + formatFields(place);
        putText(note, entry);
        return entry;
    }

    public async index(dir: string, files: readonly string[], signer: Signer): Promise<void> {
        let packages = "";
        for (const file of files) packages += `${await this.describePackage(join(dir, file))}\n`;
        const date = new Date().toUTCString().replace("GMT", "UTC");
        const release = `Date: ${date}\nSHA256:\n ${sha256Of(packages)} ${Buffer.byteLength(packages)} Packages\n`;
        const draft = join(this.workspace.makeScratch(), "Release");
        putText(draft, release);
        const signed = await signer.runGpg("--output=-", "--clearsign", draft);
        putText(join(dir, "Packages"), packages);
        putText(join(dir, "Release"), release);
        putText(join(dir, "InRelease"), signed);
    }
}
