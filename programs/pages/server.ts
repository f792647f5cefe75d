/** The server of each of the site's pages. It decides who is asking, and what they may do, before the page's own code sees a request. */
import type { MiddlewareHandler, Next } from "hono";
import { X509Certificate } from "node:crypto";
import type { Server } from "node:http";
import { TLSSocket } from "node:tls";
import { contentSecurityPolicy } from "../../common/liveBody";
import { type HttpOptions, startHttpServer } from "../service/httpServer";
import { type HttpContext, type HttpEnv, refuse, type Routes, say } from "../service/routes";
import { hasToken, readLogin } from "../service/token";
import { followPageFiles } from "./pageFiles";
import { BALANCER_NAME, FORWARDED, type PageAccess, type PageGroups } from "./settings";

export interface PageOptions extends Omit<HttpOptions, "guard" | "readTls"> {
    /** With this token, scripts pass the load balancers without a login. @default - the page has none */
    readonly tokenFile?: () => string | undefined;
}

const HEADERS = { "Content-Security-Policy": contentSecurityPolicy };
const EVERYBODY = "*";

/** Node.js reads headers as Latin-1. */
const readHeader = (c: HttpContext, name: string): string => Buffer.from(c.req.header(name) ?? "", "latin1").toString();

/** oauth2-proxy writes each group like a login, `Basic BASE64(GROUP:PASSWORD)`, so a comma in a name separates nothing. */
const readGroups = (c: HttpContext): string[] =>
    readHeader(c, FORWARDED.groups)
        .split(",")
        .filter((value) => value.startsWith("Basic "))
        .map((value) =>
            Buffer.from(value.slice("Basic ".length), "base64")
                .toString()
                .replace(/:[^:]*$/, ""),
        );

function isMember(received: readonly string[], declared: readonly string[], { arePaths }: PageGroups): boolean {
    const isReceived = (group: string): boolean =>
        received.includes(group) || (arePaths === true && received.includes(`/${group}`));
    return declared.includes(EVERYBODY) || declared.some(isReceived);
}

function isFromBalancer(c: HttpContext): boolean {
    const { socket } = c.env.incoming;
    if (!(socket instanceof TLSSocket) || !socket.authorized) return false;
    // `getPeerX509Certificate` of Node.js 18 answers only once for each connection.
    const certificate = new X509Certificate(socket.getPeerCertificate().raw);
    return certificate.checkHost(BALANCER_NAME, { subject: "never", wildcards: false }) !== undefined;
}

/** A browser adds its login to the forms of other sites too, and to those of the other pages. */
function isForged({ req }: HttpContext): boolean {
    const { origin, host } = req.header();
    return !["GET", "HEAD"].includes(req.method) && origin !== undefined && origin.replace(/^https?:\/\//, "") !== host;
}

function describeRefusal(name: string, received: readonly string[], right: string, groups: readonly string[]): string {
    const rule =
        groups.length === 0
            ? `The stack file names no group that may ${right}.`
            : `Only members of these groups may ${right}: ${groups.join(", ")}.`;
    const own =
        received.length === 0
            ? "The issuer has sent no groups for you."
            : `The issuer has sent these groups for you: ${received.join(", ")}.`;
    return `You are logged in as ${name}. ${rule}\n${own}`;
}

/** @param refusal replaces the answer that would make a browser ask for the token */
async function answerWithoutToken(c: HttpContext, next: Next, refusal: string): Promise<void> {
    await next();
    if (c.res.status === 401) c.res = say(403, refusal);
}

function createGuard(readAccess: () => PageAccess, options: PageOptions): MiddlewareHandler<HttpEnv> {
    return (c, next) => {
        if (isForged(c)) refuse(403, "The request comes from another site's page.");
        const { requiresTls, groups, publicPath } = readAccess();
        c.set("hasLogins", groups !== undefined);
        if (requiresTls && !(c.env.incoming.socket instanceof TLSSocket)) {
            const refusal = `This site accepts tokens only by HTTPS. Use https://${new URL(c.req.url).host}${c.req.path}`;
            // The public parts of a page stay open to health checks and package managers.
            return readLogin(c).token === "" ? answerWithoutToken(c, next, refusal) : refuse(403, refusal);
        }
        if (!isFromBalancer(c)) return next();
        c.set("clientAddress", readHeader(c, FORWARDED.address));
        if (groups === undefined || (publicPath !== undefined && c.req.path.startsWith(publicPath))) return next();
        const name = readHeader(c, FORWARDED.name);
        if (name === "")
            return hasToken(c, options.tokenFile?.())
                ? next()
                : refuse(401, "This needs a login, or the page's token.");
        const readers = [...new Set([...groups.readers, ...groups.owners])];
        const received = readGroups(c);
        if (!isMember(received, readers, groups))
            refuse(403, describeRefusal(name, received, "read this page", readers));
        c.set("person", { name, isOwner: isMember(received, groups.owners, groups) });
        return answerWithoutToken(c, next, describeRefusal(name, received, "do this", groups.owners));
    };
}

/** Like {@link startHttpServer}, with the certificate and the groups that the site has given the page at this port. */
export function startPage(
    listen: { readonly port: number; readonly host?: string },
    routes: Routes,
    options: PageOptions = {},
): Promise<Server> {
    const { readAccess, readTls } = followPageFiles(listen.port);
    return startHttpServer(listen, routes, {
        ...options,
        headers: { ...HEADERS, ...options.headers },
        guard: createGuard(readAccess, options),
        readTls,
    });
}
