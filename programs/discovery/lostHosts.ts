/** Notices agents that have fallen silent. Mesos needs a minute and a half for that, and ten minutes under a new leader. */
import { connect } from "node:net";
import pLimit from "p-limit";
import type { Service } from "./services";

/** Allows for one lost packet. */
const ANSWER_MS = 2500;
const MAX_PROBES = 200;

/** A refusal is an answer too. */
function probeHost(host: string, port: number): Promise<boolean> {
    return new Promise((resolve) => {
        const socket = connect({ host, port, timeout: ANSWER_MS });
        const end = (hasAnswered: boolean): void => {
            socket.destroy();
            resolve(hasAnswered);
        };
        socket.on("connect", () => end(true)).on("timeout", () => end(false));
        socket.on("error", ({ code }: NodeJS.ErrnoException) => end(code !== "EHOSTUNREACH" && code !== "ENETUNREACH"));
    });
}

export class LostHosts {
    /** Whether each address answers. One that never has is missing: it may be behind a firewall. */
    private answers = new Map<string, boolean>();
    private readonly limit = pLimit(MAX_PROBES);

    public constructor(
        private readonly ports: readonly number[],
        private readonly probe = probeHost,
    ) {}

    /** @returns whether a host was lost or has come back */
    public async probeAll(services: readonly Service[]): Promise<boolean> {
        const addresses = new Set(
            services.flatMap(({ tasks }) => (tasks.length > 1 ? tasks.map(({ address }) => address) : [])),
        );
        const [before, answers] = [this.answers, new Map<string, boolean>()];
        const probeAddress = async (address: string): Promise<void> => {
            const isUp = (await Promise.all(this.ports.map((port) => this.probe(address, port)))).includes(true);
            if (isUp || before.has(address)) answers.set(address, isUp);
        };
        await Promise.all([...addresses].map((address) => this.limit(() => probeAddress(address))));
        this.answers = answers;
        return [...answers].some(([address, isUp]) => isUp !== (before.get(address) ?? true));
    }

    /** An app keeps its tasks if all of them seem lost, because the fault may be this host's. */
    public omitTasks(services: readonly Service[]): Service[] {
        return services.map((service) => {
            const tasks = service.tasks.filter(({ address }) => this.answers.get(address) !== false);
            return tasks.length === 0 ? service : { ...service, tasks };
        });
    }
}
