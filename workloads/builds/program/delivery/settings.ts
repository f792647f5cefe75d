/** Settings of a delivery, which takes published releases from the store to their users. For stack files and the program. */
import * as z from "zod";
import { networksSchema } from "../settings";

/** Becomes part of RPM macros and shell commands. */
export const folderSchema = z
    .string()
    .regex(/^(\/\w[\w.+-]*)+$/, { error: "must be an absolute path of letters, digits and . _ + -" });

const cvmfsSchema = z
    .strictObject({
        repository: z
            .string()
            .regex(/^\w[\w-]*(\.[\w-]+)+$/, { error: "must be the full name of a repository, like sw.example.org" })
            .describe("Repository for which the host is the stratum 0 or a release manager. It must exist."),
        prune: z
            .boolean()
            .default(false)
            .describe("Remove releases beyond `keep` from the repository, even if jobs still use them."),
    })
    .describe("Publishes releases in a CVMFS repository.");

const packagesSchema = z
    .strictObject({
        formats: z
            .array(z.enum(["rpm", "deb"]))
            .min(1)
            .describe("Package formats. Each gets a repository for each architecture."),
        name: z
            .string()
            .regex(/^[a-z][a-z0-9]*(-[a-z0-9]+)*$/, {
                error: "must be lower-case letters, digits and single dashes, and start with a letter",
            })
            .describe("First part of all package names. The packages are installed below `/opt/NAME`."),
        signingKeyFile: z
            .string()
            .regex(/^\/.*[^/]$/, { error: "must be the absolute path of a file" })
            .optional()
            .describe(
                "File on the host with a secret OpenPGP key without a passphrase. This stack does not create it. Default: a key derived from the generated secret `builds-signing-key`.",
            ),
    })
    .describe("Serves releases as packages for dnf and apt.");

export const deliveryFields = {
    cvmfs: cvmfsSchema.optional(),
    tarballs: z.boolean().default(false).describe("Serve each release as one relocatable tarball."),
    packages: packagesSchema.optional(),
    candidates: z
        .boolean()
        .default(false)
        .describe("Also deliver the releases' candidates (`pulumi-mesos build` with options), but never as `latest`."),
    keep: z
        .int()
        .min(1)
        .default(5)
        .describe("Number of the newest runs of each build that are delivered and kept. Candidates count separately."),
    everySec: z.int().min(1).max(86_400).default(60).describe("Interval at which the store is read; seconds."),
    freeMiB: z
        .int()
        .min(0)
        .default(10_000)
        .describe("Free disk space that `dir` must have before a package is unpacked; MiB."),
};

export const DEFAULT_PORT = 8732;

export const hasTarget = (config: { cvmfs?: unknown; tarballs: boolean; packages?: unknown }): boolean =>
    config.tarballs || config.cvmfs !== undefined || config.packages !== undefined;

/** The file that the program reads. */
export const deliverySchema = z
    .strictObject({
        /** Address of the store's page. */
        store: z.string().regex(/^https?:\/\/[^\s@?#]+$/, { error: "must be like http://store1:8731" }),
        builds: z.array(z.string().regex(/^[a-z0-9-]+\.[a-z0-9-]+$/, { error: "must be RELEASE.BUILDER" })).min(1),
        dir: folderSchema,
        statusPort: z.int().min(1).max(65_535).default(DEFAULT_PORT),
        /** Set for a delivery of the site: the store's name for it, and the file with their common key. */
        identity: z.strictObject({ part: z.string(), keyFile: z.string() }).optional(),
        /** Has the secret from which its signing key follows. @default - it creates one in its folder */
        signingSecretFile: z.string().optional(),
        /** The networks that may read private releases. With them, all are private. */
        readers: networksSchema.optional(),
        ...deliveryFields,
        cvmfs: cvmfsSchema.extend({ configDir: folderSchema.default("/etc/cvmfs/repositories.d") }).optional(),
    })
    .refine(hasTarget, { error: "needs at least one of cvmfs, tarballs and packages" });

export type DeliveryConfig = z.output<typeof deliverySchema>;
export type DeliveryText = z.input<typeof deliverySchema>;
export type CvmfsConfig = NonNullable<DeliveryConfig["cvmfs"]>;
export type PackagesConfig = z.output<typeof packagesSchema>;
