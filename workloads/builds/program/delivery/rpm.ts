/** RPM packages and their repositories. */
import { existsSync, readFileSync, rmSync, statSync, utimesSync } from "node:fs";
import { copyFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { flush, flushTree } from "../../../../programs/service/files";
import { moveDurably, putText } from "./files";
import { machineOf, type PackageFormat, type PackageHeader } from "./packageFormat";
import type { Signer } from "./signing";
import type { Workspace } from "./workspace";

const defineMacros = (macros: Readonly<Record<string, string>>): string[] =>
    Object.entries(macros).flatMap((macro) => ["--define", macro.join(" ")]);

function readSystemRequirements({ name, rpmRequires = "" }: PackageHeader): string[] {
    const lines = rpmRequires.split("\n").map((line) => line.replace(/#.*/, "").trim());
    // rpmbuild would expand macros, which can run commands.
    const bad = lines.find((line) => !/^[\w \t.,:+~^/()<=>-]*$/.test(line));
    if (bad !== undefined) throw new Error(`.rpm-extra-deps of ${name} has a line that is not a requirement: ${bad}`);
    return lines.filter(Boolean);
}

/** With automatic dependencies, the release's own libraries would be offered to the system's packages. */
const formatSpec = (header: PackageHeader, tree: string): string => `Name: ${header.name}
Version: ${header.version}
Release: 1
Summary: ${header.summary}
License: Unspecified
AutoReqProv: no
${[...header.requires, ...readSystemRequirements(header)].map((name) => `Requires: ${name}\n`).join("")}
%description
${header.summary}

%install
mkdir -p %{buildroot}
mv ${tree}/* %{buildroot}

%files
%defattr(-,root,root,-)
${header.prefix}
`;

export class RpmFormat implements PackageFormat {
    public readonly extension = "rpm";
    public readonly indexFile = "repodata/repomd.xml";

    public constructor(private readonly workspace: Workspace) {}

    public async pack(header: PackageHeader, tree: string, file: string): Promise<void> {
        const scratch = this.workspace.makeScratch();
        const spec = join(scratch, "package.spec");
        putText(spec, formatSpec(header, tree));
        const macros = defineMacros({
            _topdir: scratch,
            _dbpath: scratch,
            _tmppath: scratch,
            _rpmdir: dirname(file),
            _rpmfilename: basename(file),
            _binary_payload: "w6.gzdio",
            // These links would conflict between versions.
            _build_id_links: "none",
            // The files stay as they have passed QA.
            __spec_install_post: "%{nil}",
            debug_package: "%{nil}",
            _invalid_encoding_terminates_build: "0",
        });
        const target = `--target=${machineOf(header)}-linux`;
        await this.workspace.run("rpmbuild", ["-bb", "--quiet", target, ...macros, spec]);
    }

    /** `FILE.note` records the key, so that each package is signed once with each. */
    private async signPackage(file: string, { fingerprint, env }: Signer): Promise<void> {
        const note = `${file}.note`;
        const describe = (): string => `${fingerprint} ${statSync(file).mtimeMs}\n`;
        if (existsSync(note) && readFileSync(note, "utf8") === describe()) return;
        const scratch = this.workspace.makeScratch();
        const copy = join(scratch, basename(file));
        await copyFile(file, copy);
        const macros = defineMacros({ _gpg_name: fingerprint, __gpg: "/usr/bin/gpg", _dbpath: scratch });
        await this.workspace.run("rpmsign", ["--resign", ...macros, copy], { env });
        // createrepo_c keeps a package's old checksum if its size and its time, in whole seconds, are the same. Signing keeps the size.
        const later = new Date(Math.max(Date.now(), statSync(file).mtimeMs + 1000));
        utimesSync(copy, later, later);
        await moveDurably(copy, file);
        putText(note, describe());
    }

    public async index(dir: string, files: readonly string[], signer: Signer): Promise<void> {
        for (const file of files) await this.signPackage(join(dir, file), signer);
        const list = join(this.workspace.makeScratch(), "list");
        putText(list, files.map((file) => `${file}\n`).join(""));
        // The lock of an interrupted createrepo_c.
        rmSync(join(dir, ".repodata"), { recursive: true, force: true });
        const options = ["--quiet", "--update", "--no-database", "--general-compress-type=gz", `--pkglist=${list}`];
        await this.workspace.run("createrepo_c", [...options, dir]);
        await flushTree(join(dir, "repodata"));
        await flush(dir);
        const index = join(dir, this.indexFile);
        putText(`${index}.asc`, await signer.runGpg("--output=-", "--detach-sign", index));
    }
}
