/** Health probes of services without a quorum or a leader. DNS is asked over TCP, which passes through a bastion. */
import type { Duplex } from "node:stream";
import { type DecodedPacket, type Question, streamDecode, streamEncode } from "dns-packet";
import { coreKinds, type ProbedService, type ServiceKind } from "../common/serviceKind";
import { joinHostPort, sendRequest } from "./http/request";
import type { Route } from "./ssh/connection";
import { type ProbedPort, probeInTurn, probePort } from "./ssh/dial";

export interface ProbeClient {
    /** Never throws. */
    isHealthy(service: ProbedService, address: string, route: Route): Promise<boolean>;
}

const TIMEOUT_MS = 3000;

const kinds: Readonly<Record<string, ServiceKind>> = coreKinds;

type DnsAnswer = DecodedPacket & { readonly rcode?: string };

function parseDnsAnswer(received: Buffer): DnsAnswer | undefined {
    const isComplete = received.length >= 2 && received.length >= 2 + received.readUInt16BE(0);
    if (!isComplete) return undefined;
    try {
        const answer = streamDecode(received) as DnsAnswer;
        return answer.type === "response" ? answer : undefined;
    } catch {
        return undefined;
    }
}

/** @returns undefined without an answer */
export function askNameServer(target: ProbedPort, question: Question): Promise<DnsAnswer | undefined> {
    async function exchange(stream: Duplex): Promise<DnsAnswer | undefined> {
        stream.write(streamEncode({ type: "query", id: 1, questions: [question] }));
        let received = Buffer.alloc(0);
        for await (const data of stream as AsyncIterable<Buffer>) {
            received = Buffer.concat([received, data]);
            const answer = parseDnsAnswer(received);
            if (answer !== undefined) return answer;
        }
        return undefined;
    }
    return probePort(target, TIMEOUT_MS, exchange).catch(() => undefined);
}

export const probeClient: ProbeClient = {
    async isHealthy({ kind, port, domain, healthPath = kinds[kind]?.healthPath ?? "/" }, address, route) {
        const target = { address, port, route };
        if (domain !== undefined)
            return (await askNameServer(target, { type: "SOA", name: domain }))?.rcode === "NOERROR";
        const url = `http://${joinHostPort(target)}${healthPath}`;
        // CCTools' catalog ends its lines without CR.
        const send = () => sendRequest(url, { route, insecureHTTPParser: true }, TIMEOUT_MS);
        const response = await probeInTurn(target, send).catch(() => undefined);
        return response?.destroy().statusCode === 200;
    },
};
