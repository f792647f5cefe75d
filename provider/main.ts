/** The plugin `mesos`: prints its port, and serves until the engine ends it. */
import { HttpOpenStack, type OpenStack } from "../clients/openstack/client";
import type { CloudRef } from "../clients/openstack/credentials";
import { sessionSsh } from "../clients/ssh/pythonSession";
import { endSshCommands } from "../clients/ssh/command";
import { zookeeperClient } from "../clients/zookeeper/client";
import { rootClient } from "../clients/zookeeper/root";
import { checkCloud, serverFault } from "./functions/checkCloud";
import { checkHosts } from "./functions/checkHosts";
import { checkImages } from "./functions/checkImages";
import { checkLostWork } from "./functions/checkLostWork";
import { checkPackages } from "./functions/checkPackages";
import { checkRemovals } from "./functions/checkRemovals";
import { checkSecrets } from "./functions/checkSecrets";
import { checkVolumes } from "./functions/checkVolumes";
import { clearLeftovers } from "./functions/clearLeftovers";
import { closeAgents } from "./functions/closeAgents";
import { listRefreshed } from "./functions/listRefreshed";
import { readRoom } from "./functions/readRoom";
import { surveyCloud } from "./functions/surveyCloud";
import { settleRemovals } from "./functions/settleRemovals";
import { readServiceStatus } from "./host/lostWork";
import { ownAddressFinder } from "./host/ownAddress";
import { InstallationSimulator } from "./host/simulation";
import { createPluginLock, lockChanges } from "./lock/lockedTypes";
import { authorizedKeysType } from "./resources/authorizedKeys";
import { backupAccessType } from "./resources/backupAccess";
import { certificateType } from "./resources/certificate";
import { certificateAuthorityType } from "./resources/certificateAuthority";
import { withClaims } from "./resources/claims";
import { cloudProjectType } from "./resources/cloudProject";
import { Connections, getOrCreate, readPluginConfig } from "./resources/connections";
import { generatedSecretType } from "./resources/generatedSecret";
import { hostConfigType } from "./resources/hostConfig";
import { lookupType } from "./resources/lookup";
import { machineType } from "./resources/machine";
import { PresentServers } from "./resources/presentServers";
import { createServiceTypes } from "./resources/serviceTypes";
import { workDataType } from "./resources/workData";
import { zookeeperOwnerType } from "./resources/zookeeperOwner";
import { zookeeperRootType } from "./resources/zookeeperRoot";
import { createLiveClients } from "./rollout/liveClients";
import { hostDependencies } from "./rollout/tiers";
import { ProviderServer } from "./server";
import { liveVolumeSources } from "./volumes/inventory";

declare const PULUMI_MESOS_VERSION: string;

const connections = new Connections();
const presentServers = new PresentServers();
const simulator = new InstallationSimulator(sessionSsh);
const clients = { ...createLiveClients(sessionSsh, connections), simulator };

const sessions = new Map<string, OpenStack>();

/** One session per project, for as long as the plugin runs. */
const openSession = (cloud: CloudRef): OpenStack =>
    getOrCreate(sessions, JSON.stringify(cloud), () => new HttpOpenStack(cloud));

const ORPHAN_CHECK_MS = 1000;

function exitPlugin(code: number): void {
    endSshCommands();
    process.exit(code);
}

async function startPlugin(): Promise<void> {
    const dependencies = hostDependencies(clients);
    const server = new ProviderServer({
        version: PULUMI_MESOS_VERSION,
        types: lockChanges(
            createPluginLock(() => dependencies.stop()),
            {
                HostConfig: hostConfigType(dependencies, readServiceStatus),
                AuthorizedKeys: authorizedKeysType(sessionSsh),
                BackupAccess: backupAccessType(),
                Certificate: certificateType(ownAddressFinder(sessionSsh)),
                CertificateAuthority: certificateAuthorityType(),
                GeneratedSecret: generatedSecretType(sessionSsh),
                Lookup: lookupType(openSession),
                CloudProject: cloudProjectType(openSession),
                Machine: machineType({ ssh: sessionSsh, openstack: openSession }),
                WorkData: workDataType({ ssh: sessionSsh, connectMarathon: (one) => connections.connectMarathon(one) }),
                ZooKeeperOwner: zookeeperOwnerType(zookeeperClient),
                ZooKeeperRoot: zookeeperRootType(rootClient),
                ...withClaims(createServiceTypes(connections, presentServers)),
            },
        ),
        functions: {
            checkCloud: checkCloud(openSession),
            checkHosts: checkHosts(sessionSsh),
            checkImages: checkImages(sessionSsh),
            checkLostWork: checkLostWork(readServiceStatus),
            checkPackages: checkPackages(simulator),
            checkRemovals: checkRemovals(sessionSsh),
            checkSecrets: checkSecrets(sessionSsh),
            checkVolumes: checkVolumes(liveVolumeSources),
            clearLeftovers: clearLeftovers(openSession),
            closeAgents: closeAgents(dependencies),
            listRefreshed,
            noteServer: presentServers.noteServer,
            readRoom: readRoom(readServiceStatus),
            serverFault: serverFault(openSession),
            surveyCloud: surveyCloud(openSession),
            settleRemovals: settleRemovals(sessionSsh),
        },
        onConfigure: (config) => connections.configure(readPluginConfig(config)),
        onCancel: () => dependencies.stop(),
    });
    const engine = process.argv.slice(2).find((argument) => !argument.startsWith("-"));
    if (engine !== undefined) server.connectEngine(engine);
    // When the engine is killed, nobody records what is still done here, so the plugin must end at once. The next run inspects the
    // hosts and continues.
    const parent = process.ppid;
    setInterval(() => {
        if (process.ppid !== parent) exitPlugin(1);
    }, ORPHAN_CHECK_MS).unref();
    for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => exitPlugin(0));
    process.stdout.write(`${await server.listen()}\n`);
}

void startPlugin();
