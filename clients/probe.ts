/** Health probes of services without a quorum or a leader. They use plain TCP, which passes through a bastion. */
import type { Duplex } from "node:stream";
import { type DecodedPacket, streamDecode, streamEncode } from "dns-packet";
import type { Route } from "./ssh/connection";
import { probePort } from "./ssh/dial";

export interface ProbedService {
    readonly kind: string;
    readonly port: number;
    /** Set for a name server: a domain that it is responsible for. */
    readonly domain?: string;
    /** @default - the usual one of its kind, or "/" */
    readonly healthPath?: string;
}

export interface ProbeClient {
    /** Never throws. */
    isHealthy(service: ProbedService, address: string, route: Route): Promise<boolean>;
}

const TIMEOUT_MS = 3000;

const HEALTH_PATHS: Readonly<Record<string, string>> = {
    loadBalancer: "/healthy",
    monitoring: "/-/ready",
    autoscaler: "/health",
};

/** A question, and the test of what has arrived so far. */
interface Probe {
    readonly request: Buffer;
    readonly isPassed: (received: Buffer) => boolean;
}

function createProbe(service: ProbedService, address: string): Probe {
    if (service.domain !== undefined) {
        const question = { type: "SOA", name: service.domain } as const;
        return { request: streamEncode({ type: "query", id: 1, questions: [question] }), isPassed: isDnsAnswer };
    }
    const path = service.healthPath ?? HEALTH_PATHS[service.kind] ?? "/";
    return {
        request: Buffer.from(`GET ${path} HTTP/1.0\r\nHost: ${address}\r\n\r\n`),
        isPassed: (received) => /^HTTP\/1\.\d 200 /.test(received.toString("latin1")),
    };
}

function isDnsAnswer(received: Buffer): boolean {
    const isComplete = received.length >= 2 && received.length >= 2 + received.readUInt16BE(0);
    if (!isComplete) return false;
    try {
        const answer = streamDecode(received) as DecodedPacket & { readonly rcode?: string };
        return answer.type === "response" && answer.rcode === "NOERROR";
    } catch {
        return false;
    }
}

export const probeClient: ProbeClient = {
    isHealthy(service, address, route) {
        const { request, isPassed } = createProbe(service, address);
        // Leaving a `for await` would make an error with a stack trace for each of thousands of probes.
        const exchange = (stream: Duplex): Promise<boolean> =>
            new Promise((resolve) => {
                let received = Buffer.alloc(0);
                stream.on("data", (data: Buffer) => {
                    received = Buffer.concat([received, data]);
                    if (isPassed(received)) resolve(true);
                });
                stream.on("end", () => resolve(false)).on("close", () => resolve(false));
                stream.write(request);
            });
        return probePort({ address, port: service.port, route }, TIMEOUT_MS, exchange).catch(() => false);
    },
};
