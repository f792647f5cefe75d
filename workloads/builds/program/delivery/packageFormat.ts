/** What differs between RPM and Debian packages. */
import type { Signer } from "./signing";

export interface PackageHeader {
    readonly name: string;
    readonly version: string;
    readonly summary: string;
    /** As in `el9-x86_64`. */
    readonly platform: string;
    /** The top folder that the package owns. */
    readonly prefix: string;
    readonly requires: readonly string[];
    /** Text of a recipe's `.rpm-extra-deps`: system packages, one on each line. */
    readonly rpmRequires?: string;
}

export interface PackageFormat {
    readonly extension: "rpm" | "deb";
    /** The file that clients read first, relative to a repository. */
    readonly indexFile: string;
    /** @param tree stands for the root of the file system, and is used up */
    pack(header: PackageHeader, tree: string, file: string): Promise<void>;
    /** Makes a signed repository of these files in `dir`. Other packages there are left out. */
    index(dir: string, files: readonly string[], signer: Signer): Promise<void>;
}

/** As `uname -m` prints it. aliBuild's `ppc64` is little-endian. */
export const machineOf = ({ platform }: PackageHeader): string =>
    platform
        .replace(/^.*-/, "")
        .replace(/^ppc64$/, "ppc64le")
        .replace("arm64", "aarch64");
