/** The plugin `mesos` of the demo: prints its port, and serves until the engine ends. */
import "../../workloads/traits";
import { ProviderServer } from "../../provider/server";
import { createSimulatedTypes } from "./simulation";

declare const PULUMI_MESOS_VERSION: string;

const ORPHAN_CHECK_MS = 1000;

const server = new ProviderServer({
    version: PULUMI_MESOS_VERSION,
    types: createSimulatedTypes(),
    // The simulated agents have no volumes, reach no registry, and can install every package.
    functions: {
        checkHosts: () => Promise.resolve({}),
        checkImages: () => Promise.resolve({}),
        checkLostWork: () => Promise.resolve({}),
        checkPackages: () => Promise.resolve({}),
        checkRemovals: () => Promise.resolve({}),
        checkSecrets: () => Promise.resolve({}),
        checkVolumes: () => Promise.resolve({}),
        closeAgents: () => Promise.resolve({}),
        listRefreshed: () => Promise.resolve({}),
        noteServer: () => Promise.resolve({}),
    },
    onConfigure: () => undefined,
    onCancel: () => undefined,
});
const engine = process.argv.slice(2).find((argument) => !argument.startsWith("-"));
if (engine !== undefined) server.connectEngine(engine);
const parent = process.ppid;
setInterval(() => {
    if (process.ppid !== parent) process.exit(1);
}, ORPHAN_CHECK_MS).unref();
void server.listen().then((port) => process.stdout.write(`${port}\n`));
