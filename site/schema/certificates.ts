/** TLS of the site's servers, and the site's own certificate authority. */
import * as z from "zod";
import { booleanField, integerField, tcpPort } from "./values";

export const secretName = z
    .string()
    .regex(/^[a-z0-9][a-z0-9-]*$/, { error: "must be lower-case letters, digits and dashes" });

/** @param signed what the authorities sign */
export const authorityCertificates = (signed: string) =>
    z
        .string()
        .optional()
        .describe(
            `Certificates, in PEM format, of the authorities that may have signed ${signed}. Default: the public authorities that Node.js trusts.`,
        );

const subjectName = z
    .string()
    .regex(/^(\*\.)?[A-Za-z0-9]([A-Za-z0-9.:-]*[A-Za-z0-9])?$/, { error: "must be a host name or an address" });

const keySecret = secretName.describe(
    "Name of the stack's secret that holds the certificate's private key, in PEM format and without a passphrase (`pulumi-mesos config set --secret NAME < key.pem`).",
);

/** @param servers whose names they are */
const additionalNames = (servers: string) =>
    z
        .array(subjectName)
        .default([])
        .describe(
            `Additional names and addresses of the ${servers}, e.g. of a proxy in front of them. A certificate always has its host's name and address.`,
        );

/**
 * A field `tls`. It may also be `true`, which means `{}`, or `false`, which is parsed as undefined. `withDefaultTls` fills in those that
 * the file leaves out.
 */
export const tlsField = <Settings extends z.ZodType>(settings: Settings, description: string) =>
    z
        .union([z.boolean(), settings])
        .transform((value): z.output<Settings> | undefined => {
            if (value === false) return undefined;
            return value === true ? settings.parse({}) : value;
        })
        .optional()
        .describe(description);

const givenFields = {
    certificate: z
        .string()
        .describe(
            "Your own certificate for the servers in PEM format, followed by any intermediate certificates. All members share it, so it must contain the address of each.",
        ),
    keySecret,
    ca: authorityCertificates("the certificate"),
};

const issuedSchema = z.discriminatedUnion("issuer", [
    z.strictObject({ issuer: z.literal("given"), ...givenFields }),
    z.strictObject({ issuer: z.literal("site"), names: additionalNames("servers") }),
]);

export const schedulerTlsSchema = z
    .strictObject({
        issuer: z
            .enum(["site", "given"])
            .describe(
                "`site`: the site's own authority signs a certificate for each member (see `certificates`). `given`: use `certificate`. Default: `given` if there is a `certificate`, otherwise `site`.",
            ),
        names: z.array(subjectName).describe(additionalNames("servers").description ?? ""),
        ...givenFields,
    })
    .partial()
    .transform((tls) => {
        const isGiven = tls.certificate !== undefined || tls.keySecret !== undefined;
        return { ...tls, issuer: tls.issuer ?? (isGiven ? "given" : "site") } as z.input<typeof issuedSchema>;
    })
    .pipe(issuedSchema);

/** There is no variant with a given certificate: each host needs one of its own. */
export const mesosTlsSchema = z.strictObject({
    mode: z
        .enum(["offered", "required"])
        .optional()
        .describe(
            "`required`: refuse plain text. `offered`: use TLS with peers that support it, and plain text with others. A running site can only move one step in each `up`: from no TLS to `offered` to `required`, or back. Default: `required`, or `offered` if a pool has the containerizer `docker`.",
        )
        .transform((mode) => mode ?? "required"),
    names: additionalNames("masters"),
});

const givenCertificateSchema = z.strictObject({
    certificate: z.string().describe("Certificate in PEM format, followed by any intermediate certificates."),
    keySecret,
});

export const balancerTlsSchema = z.strictObject({
    port: tcpPort("for HTTPS to apps with a host name", 443),
    names: z
        .array(subjectName)
        .default([])
        .describe(
            "Host names of apps, such as `*.apps.example.org`, for which the site's own authority signs a certificate (see `certificates`). The host names of JupyterLabs are added, unless one of your own certificates covers them.",
        ),
    certificates: z
        .record(z.string(), givenCertificateSchema)
        .default({})
        .describe("Your own certificates, by a name of your choice."),
});

/** The longest lifetime that Apple's systems accept, even from a private authority. */
export const BROWSER_DAYS = 825;

export const certificatesSchema = z
    .strictObject({
        days: z
            .int()
            .min(1)
            .max(BROWSER_DAYS)
            .optional()
            .describe(
                `Lifetime of a server's certificate, in days. \`pulumi-mesos up\` renews the certificate when less than a third of its lifetime is left. If a certificate expires without being renewed, the site stops working. Default: the authority's lifetime, or ${BROWSER_DAYS} for the certificate that load balancers present to browsers.`,
            ),
        authority: z
            .strictObject({
                days: z
                    .int()
                    .min(3)
                    .max(7300)
                    .default(3650)
                    .describe(
                        "Lifetime of the authority's certificate, in days. When less than a third is left, a new authority takes over.",
                    ),
                overlapHours: integerField(
                    "Minimum time between the steps in which a new authority takes over, in hours. Each step needs one `up`: first both authorities are trusted, then the new one signs the certificates, and finally the old one is no longer trusted.",
                    24,
                    0,
                ),
                generation: integerField(
                    "Change this number to replace the authority now, e.g. because its key may have been disclosed.",
                    1,
                ),
                protect: booleanField(
                    "Make `pulumi-mesos up` and `pulumi-mesos destroy` refuse to delete the authority, even with the consent to destroy the site. Clients would have to trust a new one.",
                    false,
                ),
            })
            .prefault({})
            .describe("The site's own certificate authority. A site without any TLS has none."),
    })
    .describe("Certificates that the site's own authority signs, for every `tls` field that uses it.");
