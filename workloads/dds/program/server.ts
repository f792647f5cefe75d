/** The framework's HTTP server: its status, packages for its agents, and the REST calls of the ALICE plug-in of 2016. */
import type { MiddlewareHandler } from "hono";
import { bodyLimit } from "hono/body-limit";
import { HTTPException } from "hono/http-exception";
import type { ContentfulStatusCode } from "hono/utils/http-status";
import type { Server } from "node:http";
import { BlockList, isIP } from "node:net";
import { startPage } from "../../../programs/pages/server";
import { frameworkRoutes } from "../../../programs/service/frameworkStatus";
import { answer, type HttpEnv, type Routes } from "../../../programs/service/routes";
import type { DdsFramework } from "./framework";
import { type DdsStatus, formatDdsMetrics, formatDdsPage } from "./report";

/** Enough for a package of 64 MiB in base64. */
const MAX_SUBMISSION_BYTES = 90 * 1024 * 1024;
/** Enough for all agents of a large host to fetch a package at once. */
const LIMITS = { answerMs: 300_000, connections: 16_384, connectionsPerClient: 1024 };

/** @param entries addresses and networks */
export function createAllowList(entries: readonly string[]): BlockList {
    const list = new BlockList();
    for (const entry of entries) {
        const [address = "", prefix] = entry.split("/");
        const family = isIP(address) === 6 ? "ipv6" : "ipv4";
        if (prefix === undefined) {
            list.addAddress(address, family);
        } else {
            list.addSubnet(address, Number(prefix), family);
        }
    }
    return list;
}

/** @param address IPv4, also when mapped to IPv6, or IPv6 */
export function isAllowed(list: BlockList, address = ""): boolean {
    const plain = address.replace(/^::ffff:(?=\d+\.)/, "");
    return isIP(plain) !== 0 && list.check(plain, isIP(plain) === 6 ? "ipv6" : "ipv4");
}

/** The plug-in reads errors as JSON. */
function refuse(status: ContentfulStatusCode, text: string): never {
    throw new HTTPException(status, { res: answer("application/json", JSON.stringify({ Error: text })) });
}

export interface ServerOptions {
    readonly bind: string;
    readonly port: number;
    readonly status: () => DdsStatus;
    /** Undefined while another instance leads. */
    readonly framework: () => DdsFramework | undefined;
    /** Addresses and networks that may submit. @default none */
    readonly submitters?: readonly string[] | undefined;
}

function ddsRoutes(options: ServerOptions): Routes {
    const submitters = createAllowList(options.submitters ?? []);
    const framework = (): DdsFramework =>
        options.framework() ??
        refuse(503, `this instance stands by; the leader is ${options.status().leader ?? "unknown"}`);
    const onlySubmitters: MiddlewareHandler<HttpEnv> = (c, next) =>
        isAllowed(submitters, c.var.clientAddress)
            ? next()
            : refuse(403, "your address is not listed in workloads.dds.submissions.from");
    return frameworkRoutes(options.status, formatDdsPage, formatDdsMetrics)
        .get("/dds-work-package", (c) => {
            const { sources } = framework();
            const [key, session = ""] = [c.req.header("x-package-key"), c.req.query("id")];
            if (key === undefined || !sources.isPackageKey(key, session))
                refuse(403, "only a starting agent of this session may download its package");
            const { data } = sources.packages.get(session) ?? refuse(404, "there is no such package");
            return answer("application/octet-stream", data);
        })
        .get("/status", onlySubmitters, (c) =>
            c.json({ Status: { NumSubmissions: framework().sources.submissionCount } }),
        )
        .post("/dds-submit", onlySubmitters, bodyLimit({ maxSize: MAX_SUBMISSION_BYTES }), async (c) => {
            const { receipt, session } = await framework()
                .submitSession(await c.req.text())
                .catch((error: unknown) => refuse(400, (error as Error).message));
            return c.json({ Id: receipt, Session: session });
        })
        .delete("/dds-submit", onlySubmitters, async (c) =>
            (await framework().withdrawSubmission(Number(c.req.query("id") ?? "")))
                ? c.json({})
                : refuse(404, "there is no such submission; give the Id with which it was accepted"),
        );
}

export const startDdsServer = (options: ServerOptions): Promise<Server> =>
    startPage({ port: options.port, host: options.bind }, ddsRoutes(options), {
        limits: LIMITS,
        uploadPath: "/dds-submit",
    });
