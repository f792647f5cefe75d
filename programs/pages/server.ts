/** The server of each of the site's pages. It decides who is asking, and what they may do, before the page's own code sees a request. */
import type { Server } from "node:http";
import {
    type Answer,
    type HttpOptions,
    type HttpRequest,
    type RequestHandler,
    startHttpServer,
} from "../service/httpServer";
import { hasToken, readLogin, say } from "../service/token";
import { followPageFiles } from "./pageFiles";
import { BALANCER_NAME, FORWARDED, type PageAccess } from "./settings";

export interface PageOptions extends HttpOptions {
    /** With this token, scripts pass the load balancers without a login. @default - the page has none */
    readonly tokenFile?: () => string | undefined;
}

/** No page runs a script or loads anything, so nothing that a job has written into one can act. */
const HEADERS = {
    "Content-Security-Policy":
        "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'",
};
const EVERYBODY = "*";

/** Node.js reads headers as Latin-1. */
const readHeader = ({ headers }: HttpRequest, name: string): string =>
    Buffer.from(String(headers[name.toLowerCase()] ?? ""), "latin1").toString();

/** oauth2-proxy writes each group like a login, `Basic BASE64(GROUP:PASSWORD)`, so a comma in a name separates nothing. */
const readGroups = (request: HttpRequest): string[] =>
    readHeader(request, FORWARDED.groups)
        .split(",")
        .filter((value) => value.startsWith("Basic "))
        .map((value) =>
            Buffer.from(value.slice("Basic ".length), "base64")
                .toString()
                .replace(/:[^:]*$/, ""),
        );

const isMember = (request: HttpRequest, groups: readonly string[]): boolean =>
    groups.includes(EVERYBODY) || readGroups(request).some((group) => groups.includes(group));

const isFromBalancer = ({ clientCertificate }: HttpRequest): boolean =>
    clientCertificate?.checkHost(BALANCER_NAME, { subject: "never", wildcards: false }) !== undefined;

/** A browser adds its login to the forms of other sites too, and to those of the other pages. */
const isForged = ({ method, headers: { origin, host } }: HttpRequest): boolean =>
    method !== "GET" && method !== "HEAD" && origin !== undefined && origin.replace(/^https?:\/\//, "") !== host;

const refuseMember = (name: string, right: string, groups: readonly string[]): Answer =>
    say(
        403,
        groups.length === 0
            ? `You are logged in as ${name}. The stack file names no group that may ${right}.`
            : `You are logged in as ${name}. Only members of these groups may ${right}: ${groups.join(", ")}.`,
    );

/** @param refusal replaces the answer that would make a browser ask for the token */
async function answerWithout(
    handle: RequestHandler,
    request: HttpRequest,
    refusal: Answer,
): Promise<Awaited<ReturnType<RequestHandler>>> {
    const answer = await handle(request);
    return "file" in answer || answer[0] !== 401 ? answer : refusal;
}

/** The public parts of a page stay open to health checks and package managers. */
function answerPlainText(handle: RequestHandler, request: HttpRequest): ReturnType<RequestHandler> {
    const url = `https://${request.headers.host ?? request.clientAddress}${request.path}`;
    const refusal = say(403, `This site accepts tokens only by HTTPS. Use ${url}`);
    return readLogin(request).token === "" ? answerWithout(handle, request, refusal) : refusal;
}

function guard(handle: RequestHandler, readAccess: () => PageAccess, options: PageOptions): RequestHandler {
    return (received) => {
        if (isForged(received)) return say(403, "The request comes from another site's page.");
        const { requiresTls, groups, publicPath } = readAccess();
        const direct = { ...received, hasLogins: groups !== undefined };
        if (requiresTls && received.isEncrypted !== true) return answerPlainText(handle, direct);
        if (!isFromBalancer(received)) return handle(direct);
        const request = { ...direct, clientAddress: readHeader(received, FORWARDED.address) };
        if (groups === undefined || (publicPath !== undefined && request.path.startsWith(publicPath)))
            return handle(request);
        const name = readHeader(received, FORWARDED.name);
        if (name === "")
            return hasToken(request, options.tokenFile?.())
                ? handle(request)
                : say(401, "This needs a login, or the page's token.");
        const readers = [...new Set([...groups.readers, ...groups.owners])];
        if (!isMember(request, readers)) return refuseMember(name, "read this page", readers);
        const person = { name, isOwner: isMember(request, groups.owners) };
        return answerWithout(handle, { ...request, person }, refuseMember(name, "do this", groups.owners));
    };
}

/** Like {@link startHttpServer}, with the certificate and the groups that the site has given the page at this port. */
export function startPage(
    listen: { readonly port: number; readonly host?: string },
    handle: RequestHandler,
    options: PageOptions = {},
): Promise<Server> {
    const { readAccess, readTls } = followPageFiles(listen.port);
    return startHttpServer(listen, guard(handle, readAccess, options), {
        ...options,
        headers: { ...HEADERS, ...options.headers },
        readTls,
    });
}
