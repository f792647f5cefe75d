/** Health probes of services without a quorum or a leader. They use plain TCP, which passes through a bastion. */
import type { Duplex } from "node:stream";
import { type DecodedPacket, type Question, streamDecode, streamEncode } from "dns-packet";
import { coreKinds, type ServiceKind } from "../common/serviceKind";
import type { Route } from "./ssh/connection";
import { probePort } from "./ssh/dial";

export interface ProbedService {
    readonly kind: string;
    readonly port: number;
    /** Set for a name server: a domain that it is responsible for. */
    readonly domain?: string;
    /** @default - that of its kind in the core, or "/" */
    readonly healthPath?: string;
}

export interface ProbeClient {
    /** Never throws. */
    isHealthy(service: ProbedService, address: string, route: Route): Promise<boolean>;
}

const TIMEOUT_MS = 3000;

const kinds: Readonly<Record<string, ServiceKind>> = coreKinds;

interface ProbedPort {
    readonly address: string;
    readonly port: number;
    readonly route: Route;
}

type DnsAnswer = DecodedPacket & { readonly rcode?: string };

/**
 * @param parse returns undefined until enough has arrived
 * @returns undefined without such an answer
 */
function ask<T>(
    target: ProbedPort,
    request: Buffer,
    parse: (received: Buffer) => T | undefined,
): Promise<T | undefined> {
    // Leaving a `for await` would make an error with a stack trace for each of thousands of probes.
    const exchange = (stream: Duplex): Promise<T | undefined> =>
        new Promise((resolve) => {
            let received = Buffer.alloc(0);
            stream.on("data", (data: Buffer) => {
                received = Buffer.concat([received, data]);
                const answer = parse(received);
                if (answer !== undefined) resolve(answer);
            });
            stream.on("end", () => resolve(undefined)).on("close", () => resolve(undefined));
            stream.write(request);
        });
    return probePort(target, TIMEOUT_MS, exchange).catch(() => undefined);
}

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
export const askNameServer = (target: ProbedPort, question: Question): Promise<DnsAnswer | undefined> =>
    ask(target, streamEncode({ type: "query", id: 1, questions: [question] }), parseDnsAnswer);

export const probeClient: ProbeClient = {
    async isHealthy({ kind, port, domain, healthPath = kinds[kind]?.healthPath ?? "/" }, address, route) {
        const target = { address, port, route };
        if (domain !== undefined)
            return (await askNameServer(target, { type: "SOA", name: domain }))?.rcode === "NOERROR";
        const request = Buffer.from(`GET ${healthPath} HTTP/1.0\r\nHost: ${address}\r\n\r\n`);
        const status = await ask(
            target,
            request,
            (received) => /^HTTP\/1\.\d (\d+) /.exec(received.toString("latin1"))?.[1],
        );
        return status === "200";
    },
};
