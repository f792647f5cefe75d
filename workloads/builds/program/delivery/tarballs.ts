/** Delivers each release as one tarball that works wherever it is unpacked. */
import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { groupBy } from "../../../../common/groupBy";
import { sha256OfFile } from "../../../../programs/service/files";
import { formatJson } from "../../../../programs/service/statusServer";
import { listNames, moveDurably, putLink, putText, readLinkTarget, removeTree } from "./files";
import { BASE_MODULE, findOwnFile, formatBaseModule, formatEnvironment, modulePath, packagePath } from "./layout";
import type { Orders } from "./orders";
import { readReleaseFile, type Release, type ReleaseName, type Target } from "./release";
import type { Workspace } from "./workspace";

/** aliBuild's scripts start from `.unrelocated` copies, so the tree can be moved again. They do not quote paths. */
const formatRelocation = ({ packages }: Release): string => `#!/bin/sh
# Adapts the packages to the folder that they are in. env.sh runs this.
set -e
CDPATH= cd -P "$(dirname "$0")"
is_done() { [ "$(cat .location 2>/dev/null)" = "$PWD" ]; }
if is_done; then exit 0; fi
case $PWD in *[!A-Za-z0-9/._+~@=,-]*)
    echo "$PWD: move the release to a path without spaces or special characters" >&2
    exit 1
esac
# Several jobs may start at once.
exec 9>.lock
flock 9
if is_done; then exit 0; fi
rm -f .location
for package in ${packages.map(packagePath).join(" ")}; do
    WORK_DIR=$PWD PKGPATH=$package bash -e "$package/relocate-me.sh"
done
mkdir -p ${dirname(BASE_MODULE)}
cat >${BASE_MODULE} <<END
${formatBaseModule("$PWD")}END
echo "$PWD" >.location
`;

const formatLoader = (release: Release): string => `# Source this file in bash.
_release_root=$(CDPATH= cd -P "$(dirname "\${BASH_SOURCE:?source this file in bash}")" && pwd) || return
sh "$_release_root/relocate.sh" || return
${formatEnvironment(release, '"$_release_root"')}`;

export class TarballTarget implements Target {
    public readonly format = "tarball";
    public readonly takesUnreleased = true;

    public constructor(private readonly workspace: Workspace) {}

    private fileOf({ build, run }: ReleaseName, extension = "tar.gz"): string {
        return this.workspace.pathTo("files", "tarballs", build, `${run}.${extension}`);
    }

    public locate({ build, run }: ReleaseName): string {
        return `/files/tarballs/${build}/${run}.tar.gz`;
    }

    public readDigest(release: ReleaseName): string {
        return readFileSync(this.fileOf(release, "sha256"), "utf8").slice(0, 64);
    }

    public list(): Promise<Release[]> {
        const top = this.workspace.pathTo("files", "tarballs");
        const releases = listNames(top)
            .flatMap((build) => listNames(join(top, build)).map((name) => join(top, build, name)))
            .filter((file) => file.endsWith(".json") && existsSync(file.replace(/json$/, "tar.gz")))
            .map(readReleaseFile);
        return Promise.resolve(releases);
    }

    private linkOf({ build }: ReleaseName): string {
        return this.workspace.pathTo("files", "tarballs", build, "latest.tar.gz");
    }

    public readLatest(release: ReleaseName): string | undefined {
        return readLinkTarget(this.linkOf(release))?.replace(/\.tar\.gz$/, "");
    }

    public async add(release: Release): Promise<void> {
        const scratch = this.workspace.makeScratch();
        const tree = join(scratch, release.run);
        for (const pkg of release.packages) {
            await this.workspace.unpack(release, pkg, tree);
            const modulefile = findOwnFile(tree, pkg, `etc/modulefiles/${pkg.name}`);
            const link = join(tree, modulePath(pkg));
            if (modulefile !== undefined) putLink(link, relative(dirname(link), modulefile));
        }
        putText(join(tree, "relocate.sh"), formatRelocation(release));
        putText(join(tree, "env.sh"), formatLoader(release));
        putText(join(tree, "release.json"), formatJson(release));
        const packed = `${tree}.tar.gz`;
        await this.workspace.run("tar", ["-czf", packed, "--owner=0", "--group=0", "-C", scratch, release.run]);
        putText(this.fileOf(release, "sha256"), `${await sha256OfFile(packed)}  ${basename(packed)}\n`);
        await moveDurably(join(tree, "release.json"), this.fileOf(release, "json"));
        await moveDurably(packed, this.fileOf(release));
        await removeTree(scratch);
    }

    public async settle(kept: readonly Release[], old: readonly Release[], orders: Orders): Promise<void> {
        for (const present of groupBy([...kept, ...old], ({ build }) => build).values()) {
            const [link, current] = [this.linkOf(present[0]), this.readLatest(present[0])];
            const latest = orders.chooseLatest(present, current);
            if (latest === undefined) await removeTree(link);
            else if (latest !== current) putLink(link, `${latest}.tar.gz`);
        }
        for (const release of old)
            for (const extension of ["tar.gz", "sha256", "json"]) await removeTree(this.fileOf(release, extension));
    }
}
