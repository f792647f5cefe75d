/** Leader election among several servers. The others forward all requests to the leader. */
import { type IncomingMessage, request as httpRequest, type Server, type ServerResponse } from "node:http";
import { request as httpsRequest } from "node:https";
import { findLeaderNode, standForElection } from "../../clients/zookeeper/election";
import type { ZooKeeperSession } from "../../clients/zookeeper/session";
import { type ApiResponse, type RequestHandler, type Keystore, sendResponse, createApiServer } from "./http";
import { omitFields } from "./model";

const PREFIX = "member_";

export interface Membership {
    readonly session: ZooKeeperSession;
    /** ZooKeeper node of the election. */
    readonly path: string;
    /** `host:port` of this server's API. */
    readonly address: string;
    readonly port: number;
    /** Address to listen on. @default all */
    readonly bind?: string;
    readonly credentials?: string;
    /** All members use HTTPS with it and trust its authorities. @default - HTTP */
    readonly keystore?: Keystore;
    /** Called once, when this server becomes the leader. Resolves with the handler of its requests. */
    readonly onElected: () => Promise<RequestHandler>;
    /** Paths that a follower redirects instead of forwarding. */
    readonly redirected: ReadonlySet<string>;
    /** Prefix of the headers with the leader and the forwarding server, e.g. "X-Marathon". */
    readonly header: string;
    /** As in Metronome, only forwarded answers name the leader, and without a scheme. @default false */
    readonly standbyNamesLeader?: boolean;
    /** A follower's answer when there is no leader (undefined), or when the leader does not answer. @default - Marathon's */
    readonly answerWithoutLeader?: (path: string, leader: string | undefined) => ApiResponse;
}

function errorPage(path: string, reason: string, status = 502): ApiResponse {
    const text = `<html>\n<head>\n<meta http-equiv="Content-Type" content="text/html;charset=utf-8"/>\n<title>Error ${status} ${reason}</title>\n</head>\n<body><h2>HTTP ERROR ${status}</h2>\n<p>Problem accessing ${encodeURI(path)}. Reason:\n<pre>    ${reason}</pre></p>\n</body>\n</html>\n`;
    return { status, body: text, type: "text/html;charset=iso-8859-1" };
}

/** Default of the real `--leader_proxy_read_timeout`. */
const READ_TIMEOUT_MS = 10_000;

function forwardRequest(
    leader: string,
    { address, header, keystore, answerWithoutLeader, standbyNamesLeader }: Membership,
    incoming: IncomingMessage,
    text: string,
    response: ServerResponse,
): Promise<void> {
    const colon = leader.lastIndexOf(":");
    return new Promise((resolve) => {
        const headers = omitFields(incoming.headers, "host", "connection");
        const options = {
            host: leader.slice(0, colon),
            port: Number(leader.slice(colon + 1)),
            method: incoming.method,
            path: incoming.url,
            headers: { ...headers, [`${header}-Via`]: `1.1 ${address}` },
            timeout: READ_TIMEOUT_MS,
        };
        const call = keystore === undefined ? httpRequest(options) : httpsRequest({ ...options, ...keystore });
        let isLate = false;
        call.on("timeout", () => {
            isLate = true;
            call.destroy();
        });
        call.on("error", () => {
            // The leader still carries out a request that it was too slow to answer.
            const url = incoming.url ?? "/";
            const page = isLate ? errorPage(url, "Server Error", 500) : errorPage(url, "Connection to leader refused.");
            sendResponse(response, answerWithoutLeader?.(url, leader) ?? page);
            resolve();
        });
        call.on("response", (answer) => {
            if (standbyNamesLeader) response.setHeader(`${header}-Leader`, leader);
            response.writeHead(answer.statusCode ?? 500, { ...answer.headers, [`${header}-Via`]: `1.1 ${address}` });
            answer.pipe(response);
            answer.on("close", resolve);
        });
        call.end(text);
    });
}

/** Starts the server and stands for election. */
export async function joinElection(membership: Membership): Promise<Server> {
    const { session, path, address, header, keystore } = membership;
    const scheme = keystore === undefined ? "http" : "https";
    let leader: string | undefined;
    let handler: RequestHandler | undefined;
    /** Set from the election on: another change of the members must not start a second scheduler with another framework id. */
    let isAscending = false;
    const server = createApiServer(async (request, incoming, response) => {
        if (handler !== undefined) {
            if (!membership.standbyNamesLeader) response.setHeader(`${header}-Leader`, `${scheme}://${address}`);
            return handler(request, incoming, response);
        }
        if (request.path === "/ping") {
            return { status: 200, body: "pong", type: "text/plain" };
        }
        const via = incoming.headers[`${header}-Via`.toLowerCase()];
        if (leader === undefined || leader === address || via !== undefined) {
            return membership.answerWithoutLeader?.(request.path, undefined) ?? errorPage(request.path, "Could not determine the current leader");
        }
        if (membership.redirected.has(request.path)) {
            return { status: 302, headers: { Location: `${scheme}://${leader}${incoming.url ?? ""}` } };
        }
        await forwardRequest(leader, membership, incoming, request.text, response);
        return "taken";
    }, membership.credentials, keystore);
    await new Promise<void>((resolve, reject) => {
        server.once("error", reject);
        server.listen(membership.port, membership.bind, resolve);
    });
    const { node } = await standForElection(session, path, PREFIX, address);
    void followLeader();
    return server;

    async function followLeader(): Promise<void> {
        for (;;) {
            const changed = new Promise<void>((resolve) => {
                void readLeader(resolve);
            });
            await changed;
        }
    }

    /** @param again called after the next change of the members */
    async function readLeader(again: () => void): Promise<void> {
        try {
            const names = await session.getChildren(path, again);
            const first = findLeaderNode(names, PREFIX);
            leader = first === undefined ? undefined : String(await session.getData(`${path}/${first}`));
            if (first !== undefined && node === `${path}/${first}` && !isAscending) {
                isAscending = true;
                handler = await membership.onElected();
            }
        } catch {
            isAscending = handler !== undefined;
            setTimeout(again, 300);
        }
    }
}
