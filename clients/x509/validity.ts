import { once } from "node:events";
import type { Route } from "../ssh/connection";
import { probePort, startTls } from "../ssh/dial";

export interface CertificateValidity {
    readonly from: Date;
    readonly until: Date;
}

/**
 * Reads the validity of a server's certificate, which need not be trusted.
 * @param url `https://…`
 * @param answerMs time for the connection, without the time to pass a bastion
 * @param route by default directly
 * @param servername the name to ask for (SNI); by default the host of the URL
 * @throws {Error} when the server does not answer
 */
export function fetchCertificateValidity(
    url: string,
    answerMs: number,
    route?: Route,
    servername?: string,
): Promise<CertificateValidity> {
    const { hostname, port } = new URL(url);
    return probePort({ address: hostname, port: Number(port || 443), route }, answerMs, async (stream) => {
        const socket = startTls(stream, servername ?? hostname, { rejectUnauthorized: false });
        // The stream may fail again while it closes.
        socket.on("error", () => undefined);
        await once(socket, "secureConnect");
        const { valid_from: from, valid_to: until } = socket.getPeerCertificate();
        socket.destroy();
        return { from: new Date(from), until: new Date(until) };
    });
}
