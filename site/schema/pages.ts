/** `pages`: TLS for the site's own HTTP servers, one domain for them, and logins. */
import * as z from "zod";
import { authorityCertificates, tlsField } from "./certificates";
import { releaseArchive } from "./distribution";
import { absolutePath, durationSec, nonEmptyText, rolloutFields, tcpPort } from "./values";

/** @param right completes "Groups at the issuer of `pages.login` whose members may …" */
export const loginGroups = (right: string) =>
    z
        .array(z.string().min(1))
        .optional()
        .describe(
            `Groups at the issuer of [\`pages.login\`](logins.md) whose members may ${right}. Default: none; access by token works with or without groups.`,
        );

const loginSchema = z
    .strictObject({
        issuer: z
            .string()
            .regex(/^https:\/\/[^\s/?#@]+(\/[^\s?#]*)?$/, {
                error: "must be an HTTPS address such as https://sso.example.org/realms/main",
            })
            .describe("The OpenID Connect issuer, exactly as its tokens name it. The load balancers must reach it."),
        ca: authorityCertificates("the issuer's certificate").describe(
            "Certificates, in PEM format, of the authorities that may have signed the issuer's certificate. Default: those that the hosts trust.",
        ),
        clientId: nonEmptyText(
            "The site's client at the issuer. Its secret is the stack's secret `login-client-secret`, and its redirect address is `https://DOMAIN/oauth2/callback`.",
        ),
        readers: z
            .array(z.string().min(1))
            .describe(
                "Groups whose members may read all pages; `*` stands for everybody with an account. A campaign's `owners` and the `releaseManagers` can always read their own page.",
            ),
        scope: nonEmptyText(
            "Scopes to ask for. Dex lists groups only with the scope `groups`; Keycloak refuses that scope.",
        ).default("openid email profile"),
        nameClaim: nonEmptyText("Claim with the name that is recorded with each action.").default("email"),
        groupsClaim: nonEmptyText("Claim with a person's groups.").default("groups"),
        sessionSec: durationSec("Time after which a user's login is checked with the issuer again", 300, {
            remark: "A user who is removed from a group keeps the group's rights for at most this long.",
        }),
        tarball: releaseArchive(
            "Release archive of oauth2-proxy 7.15.6 or newer, with `oauth2-proxy` in its top folder. Default: none; `program` is required then.",
        ),
        program: absolutePath(
            "Path of an oauth2-proxy that the hosts already have. Default: that of `tarball`.",
        ).optional(),
        port: tcpPort("of the login proxy's health check and metrics", 4180),
        ...rolloutFields(120),
    })
    .describe(
        "People [log in](logins.md) at an OpenID Connect issuer, through oauth2-proxy on each load balancer. It needs `domain`. Default: no logins.",
    );

export const pagesTlsSchema = z.strictObject({
    mode: z
        .enum(["offered", "required"])
        .default("required")
        .describe(
            "`offered`: each server speaks HTTPS beside HTTP, on the same port. `required`: the same, but tokens that arrive by HTTP are refused. You can change the mode at any time, and no server restarts.",
        ),
});

export const pagesSchema = z
    .strictObject({
        tls: tlsField(
            pagesTlsSchema,
            "HTTPS. The site's own authority signs a certificate for each server (see `certificates`). `false`: only HTTP. Default: on.",
        ),
        domain: z
            .string()
            .regex(/^(?=.*[a-z])([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z0-9]([a-z0-9-]*[a-z0-9])?$/, {
                error: "must be a domain in lower case, such as site.example.org",
            })
            .optional()
            .describe(
                "The load balancers serve the front page at `https://DOMAIN/`, and each other page at a name of its own, such as `https://builds.DOMAIN/`. No app can have these names. Default: each page has only its host's address.",
            ),
        login: loginSchema.optional(),
    })
    .describe(
        "The site's own HTTP servers: the front page, and the pages of campaigns, builds, deliveries, frameworks and the autoscaler.",
    );
