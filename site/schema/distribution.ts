/** `distribution`: how Mesos is installed. Also archives and images of other programs. */
import * as z from "zod";
import { isImageName } from "../../common/imageName";
import { secretName } from "./certificates";
import { absolutePath, nonEmptyText } from "./values";

const installFields = {
    launcherDir: absolutePath(
        "Directory of mesos-containerizer, mesos-fetcher and the executors. Default: `/usr/libexec/mesos`; for a tarball, `<prefix>/libexec/mesos`.",
    ).optional(),
    binDir: absolutePath(
        "Directory of mesos-master and mesos-agent. Default: `/usr/sbin`, or `/usr/bin` for clusterd; for a tarball, `sbin` or `bin` below `prefix`. Other builds of clusterd are looked for in `bin`, then in `sbin`.",
    ).optional(),
    flavour: z
        .enum(["apache", "clusterd"])
        .default("apache")
        .describe(
            "`apache`: Apache Mesos, which up to version 1.11 supports cgroup v1 only. `clusterd`: the maintained fork, which also supports cgroup v2. Choosing `clusterd` also changes the defaults of `package`, `binDir` and the pools' `systemdSupport`, and installs the SASL modules that clusterd's package lacks.",
        ),
};

const fileFields = {
    source: nonEmptyText(
        "Location of the file: a URL (`http(s)://…`) that the hosts can reach, or a path on the machine that runs Pulumi, absolute or relative to the project's folder.",
    ),
    sha256: z
        .string()
        .regex(/^[0-9a-f]{64}$/, { error: "must be 64 lower-case hexadecimal digits" })
        .describe(
            "SHA-256 checksum of the file. A file with another checksum is not installed. `pulumi-mesos pin` adds it.",
        ),
};

/** A release archive with one folder at its top, as most projects publish it. */
export const releaseArchive = (description: string) => z.strictObject(fileFields).optional().describe(description);

/** A .deb or .rpm file. */
export const packageFile = releaseArchive;

/** @param folder where the makers put the release */
export const releaseImage = (folder: string, description: string) =>
    z
        .strictObject({
            source: z
                .string()
                .refine(isImageName, { error: "must be [REGISTRY/]REPOSITORY[:TAG]; a digest belongs in `sha256`" })
                .describe(
                    "Name of the image, `[REGISTRY/]REPOSITORY[:TAG]`; Docker Hub if it names no registry. The hosts must reach the registry over HTTPS, and trust its certificate.",
                ),
            sha256: fileFields.sha256.describe(
                "Digest of the image's manifest or index, without `sha256:`. It decides what is installed, whatever the tag refers to. `pulumi-mesos pin` adds it.",
            ),
            folder: absolutePath("Folder of the image that has the release's `bin` and `lib`.").default(folder),
            loginSecret: secretName
                .optional()
                .describe("Name of the stack's secret that holds `USER:PASSWORD` for the registry. Default: no login."),
        })
        .optional()
        .describe(description);

const repositoryFields = {
    key: z
        .string()
        .regex(/^(https:\/\/[^\s@]+$|-----BEGIN PGP PUBLIC KEY BLOCK-----\r?\n)/, {
            error: "must be an https URL, or a public key as `gpg --armor --export` prints it",
        })
        .optional()
        .describe(
            "OpenPGP key that signs the repository: an `https` URL that the hosts can reach, or the ASCII-armored key itself. Default: the keys that the hosts already trust.",
        ),
    package: nonEmptyText("Name of the package. Default: `mesos`, or `aventer-mesos` for clusterd.").optional(),
    version: nonEmptyText(
        "Exact version. Default: the installed version, or the newest if none is installed.",
    ).optional(),
    ...installFields,
};

export const distributionSchema = z
    .discriminatedUnion("kind", [
        z.strictObject({
            kind: z.literal("apt").describe("A package from an apt repository."),
            repository: nonEmptyText(
                "One or more lines for `sources.list`, e.g. `deb https://repo.example.org/mesos ./`. Default: none; the hosts already have the repository.",
            ).optional(),
            ...repositoryFields,
        }),
        z.strictObject({
            kind: z.literal("dnf").describe("A package from a dnf repository."),
            repository: z
                .string()
                .regex(/^(https?|file):\/\/[^\s@]+$/, {
                    error: "must be an http, https or file URL without a password",
                })
                .optional()
                .describe(
                    "Base URL, e.g. `https://repo.example.org/el/$releasever/$basearch`. Default: none; the hosts already have the repository.",
                ),
            ...repositoryFields,
        }),
        z.strictObject({
            kind: z.literal("package").describe("A single .deb or .rpm file."),
            ...fileFields,
            ...installFields,
        }),
        z.strictObject({
            kind: z.literal("tarball").describe("An archive of a built tree, unpacked under a prefix."),
            ...fileFields,
            prefix: absolutePath("Directory in which the archive is unpacked.").default("/opt/mesos"),
            ...installFields,
        }),
        z.strictObject({
            kind: z.literal("installed").describe("Mesos is already on the hosts. Nothing is installed."),
            ...installFields,
        }),
    ])
    .describe("How Mesos is installed.");

export const pythonSchema = z
    .strictObject({
        index: z
            .string()
            .regex(/^https?:\/\/[\w.-]+(:\d{1,4}|:[1-5]\d{4})?(\/[^\s@]*)?$/, {
                error: "must be an http or https URL without a password",
            })
            .optional()
            .describe("URL of a package index, e.g. `https://pypi.example.org/simple`."),
        wheels: z
            .string()
            .regex(/^(\/\S*|https?:\/\/[\w.-]+(:\d{1,4}|:[1-5]\d{4})?(\/[^\s@]*)?)$/, {
                error: "must be an absolute path, or an http or https URL without a password",
            })
            .optional()
            .describe("Folder of wheels on the hosts, or the URL of a page that lists them; instead of `index`."),
    })
    .refine(({ index, wheels }) => index === undefined || wheels === undefined, {
        error: "must have either index or wheels, not both",
    })
    .describe(
        "Where hosts get the wheels of the workloads' Python environments. Default: as pip is configured on each host, which is PyPI unless `/etc/pip.conf` says otherwise.",
    );
