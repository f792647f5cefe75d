/**
 * The plugin's resource types for the demo. Checks, differences and previews of hosts and apps are the real ones. A creation is only
 * recorded, and the servers are simulated: all are healthy, and none of these clients can open a connection.
 */
import type { MesosClient } from "../../clients/mesos/client";
import { formatValue, isObject, UNKNOWN } from "../../common/json";
import { certificateType } from "../../provider/resources/certificate";
import { certificateAuthorityType } from "../../provider/resources/certificateAuthority";
import { Connections } from "../../provider/resources/connections";
import { generatedSecretType } from "../../provider/resources/generatedSecret";
import { hostConfigType } from "../../provider/resources/hostConfig";
import { marathonDefinitionType } from "../../provider/resources/marathonDefinition";
import { diffProperties, keptInState, type ResourceType } from "../../provider/resources/resource";
import { createServiceTypes } from "../../provider/resources/serviceTypes";
import { type Clients, hostDependencies } from "../../provider/rollout/tiers";
import type { Properties } from "../../provider/wire";

/** The address of alimesos02. */
const LEADER = "192.0.2.12";

/** A client with only these answers. Any other call fails. */
function answerOnly<Client extends object>(answers: Partial<Client> = {}): Client {
    const refuse = (name: string | symbol) => () =>
        Promise.reject(new Error(`the demo does not simulate ${String(name)}`));
    return new Proxy(answers, { get: (known, name) => known[name as keyof Client] ?? refuse(name) }) as Client;
}

const clients: Clients = {
    ssh: answerOnly(),
    changer: answerOnly(),
    access: answerOnly(),
    serviceMover: answerOnly(),
    schedulers: answerOnly(),
    zookeeper: answerOnly<Clients["zookeeper"]>({
        getMode: (address) => Promise.resolve(address === LEADER ? "leader" : "follower"),
        countSyncedFollowers: () => Promise.resolve(2),
        nodeExists: () => Promise.resolve(true),
    }),
    mesos: ({ host }) =>
        answerOnly<MesosClient>({
            getHealth: ({ address }) =>
                Promise.resolve({ elected: address === LEADER, recovered: true, activeAgents: 1 }),
            readVersion: () => Promise.resolve("1.11.0"),
            listFrameworks: () => Promise.resolve([]),
            listAgents: () =>
                Promise.resolve([
                    {
                        id: host,
                        hostname: host,
                        active: true,
                        deactivated: false,
                        drain: undefined,
                        registration: "1",
                        resources: [],
                    },
                ]),
        }),
};

const idOf = ({ definition }: Properties): string => (isObject(definition) ? formatValue(definition["id"]) : "");

const recordCreation =
    (outputsOf: (inputs: Properties) => Properties): ResourceType["create"] =>
    (inputs, _preview, { name }) =>
        Promise.resolve({ id: idOf(inputs) || name, outputs: outputsOf(inputs) });

/** For the types that the demo does not change. */
const recordedType: ResourceType = {
    ...keptInState(),
    check: () => [],
    diff: (before, after) => diffProperties(before, after, []),
    create: recordCreation(() => ({})),
    update: (id) => Promise.resolve({ id, outputs: {} }),
};

export function createSimulatedTypes(): Readonly<Record<string, ResourceType>> {
    const connections = new Connections();
    const recorded = [
        "BackupAccess",
        "WorkData",
        "ZooKeeperOwner",
        "ZooKeeperRoot",
        ...Object.keys(createServiceTypes(connections)),
    ];
    const app = marathonDefinitionType("app", {
        // No request is sent to a server whose URL is unknown.
        connectMarathon: () => connections.connectMarathon({ urls: [UNKNOWN] }),
        readLiveAgents: () => Promise.resolve(undefined),
        connectMasters: () => answerOnly(),
        askBalancers: () => Promise.resolve([]),
    });
    return {
        ...Object.fromEntries(recorded.map((name) => [name, recordedType])),
        Certificate: certificateType(() => Promise.reject(new Error("simulated hosts have no DNS names"))),
        CertificateAuthority: certificateAuthorityType(),
        GeneratedSecret: generatedSecretType(clients.ssh),
        HostConfig: {
            ...hostConfigType(hostDependencies(clients)),
            create: recordCreation(({ host = "", connection }) => ({
                host,
                address: isObject(connection) ? formatValue(connection["address"]) : "",
                system: "simulated",
                packages: {},
            })),
        },
        MarathonApp: { ...app, create: recordCreation((inputs) => ({ appId: idOf(inputs), version: "1" })) },
        MetronomeJob: { ...recordedType, create: recordCreation((inputs) => ({ jobId: idOf(inputs) })) },
    };
}
