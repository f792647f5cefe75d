/** The connections with which rollouts reach a real site. */
import { readDiscoveryReport } from "../../clients/discoveryReport";
import { HttpMesosClient } from "../../clients/mesos/client";
import { probeClient } from "../../clients/probe";
import { schedulerClient } from "../../clients/schedulerHealth";
import { routeOf } from "../../clients/ssh/connection";
import type { Ssh } from "../../clients/ssh/ssh";
import { zookeeperClient } from "../../clients/zookeeper/client";
import { UpdateGate } from "../gate/unfinishedUpdates";
import { createHostChanger } from "../host/change";
import { type HostConfigInputs, resolveMastersTls } from "../host/config";
import { type Connections, getOrCreate } from "../resources/connections";
import { AgentTester } from "./agentTest";
import { listMasterAddresses } from "./masters";
import { MarathonServiceMover } from "./moving";
import { findReachFault } from "./reach";
import type { Clients } from "./tiers";

/** Shared by the hosts of a site: each client remembers the leading master. */
const masterClients = new Map<string, HttpMesosClient>();

function connectMesos(config: HostConfigInputs): HttpMesosClient {
    const masters = "masters" in config.service ? config.service.masters : listMasterAddresses(config);
    const { operator, previous } = config;
    const options = {
        route: routeOf(config.connection),
        previousOperator: previous?.operator,
        tls: resolveMastersTls(config),
    };
    return getOrCreate(
        masterClients,
        JSON.stringify([masters, operator, options]),
        () => new HttpMesosClient(masters, operator, options),
    );
}

export const createLiveClients = (ssh: Ssh, connections: Connections): Clients => ({
    ssh,
    changer: createHostChanger(ssh),
    findReachFault,
    zookeeper: zookeeperClient,
    schedulers: schedulerClient,
    access: { ...probeClient, readReport: readDiscoveryReport },
    serviceMover: new MarathonServiceMover((marathon) => connections.connectMarathon(marathon)),
    updates: new UpdateGate((marathon) => connections.connectMarathon(marathon).client),
    agentTester: new AgentTester(ssh, connectMesos),
    mesos: connectMesos,
});
