/** Our plugin's real resources and functions over a fake world, and a stand-in for the instances of the OpenStack plugin. */
import { asObject, asString, objectsIn, UNKNOWN } from "../../../common/json";
import { checkCloud } from "../../../provider/functions/checkCloud";
import { checkVolumes } from "../../../provider/functions/checkVolumes";
import { clearLeftovers } from "../../../provider/functions/clearLeftovers";
import { surveyCloud } from "../../../provider/functions/surveyCloud";
import { setVerdict } from "../../../provider/gate/consent";
import { hostConfigType } from "../../../provider/resources/hostConfig";
import { lookupType } from "../../../provider/resources/lookup";
import { machineType } from "../../../provider/resources/machine";
import { keptInState, type PluginFunction, type ResourceType } from "../../../provider/resources/resource";
import { workDataType } from "../../../provider/resources/workData";
import { hostDependencies } from "../../../provider/rollout/tiers";
import { usedRamMiB } from "../../fakes/openstack";
import type { Requests } from "./requests";
import { connectCloud, connectMesos, connectSite, failCloud, type World } from "./world";

export interface Plugins {
    findType(token: string): ResourceType;
    readonly functions: Readonly<Record<string, PluginFunction>>;
}

/** Secrets and everything else that these tests do not change. */
const constant: ResourceType = {
    ...keptInState(),
    check: () => [],
    diff: () => ({ changes: [] }),
    create: (inputs, _preview, { name }) =>
        Promise.resolve({ id: name, outputs: { ...inputs, value: `value-of-${name}`, device: "/dev/vdb" } }),
    update: (id, _before, outputs) => Promise.resolve({ id, outputs }),
};

/** Certificates and their authority. */
const signed: ResourceType = {
    ...constant,
    create: (inputs, _preview, { name }) =>
        Promise.resolve({ id: name, outputs: { ...inputs, certificate: name, key: `key-of-${name}`, trusted: name } }),
};

const portType = (world: World): ResourceType => ({
    ...constant,
    create(inputs, preview, { name }) {
        if (preview) return Promise.resolve({ id: UNKNOWN, outputs: inputs });
        const address = objectsIn(inputs["fixedIps"])[0]?.["ipAddress"] ?? `192.0.2.${100 + world.ports.length}`;
        world.ports.push({ id: name, name: asString(inputs["name"]), description: "", device_id: "" });
        return Promise.resolve({ id: name, outputs: { ...inputs, allFixedIps: [address] } });
    },
});

function instanceType(world: World, requests: Requests): ResourceType {
    const cloud = connectCloud(world, requests);
    return {
        ...constant,
        diff(before, after) {
            const replaces = ["flavorName", "imageId"].filter((key) => before[key] !== after[key]).map((key) => [key]);
            return { changes: replaces.map((path) => ({ path, kind: "update" })), replaces };
        },
        async create(inputs, preview) {
            if (preview) return { id: UNKNOWN, outputs: inputs };
            const name = asString(inputs["name"]);
            const port = asString(objectsIn(inputs["networks"])[0]?.["port"]);
            const metadata = asObject(inputs["metadata"]) as Record<string, string>;
            // The program's hook.
            await clearLeftovers(() => cloud)({
                cloud: {},
                kind: "server",
                name,
                port,
                mark: metadata["pulumi-mesos-site"] ?? "",
            });
            const id = `server-${++world.lastId}`;
            const boot = (): void => {
                const flavor = world.flavors.find((one) => one.name === inputs["flavorName"]);
                if (flavor === undefined || usedRamMiB(world) + flavor.ram > world.ramQuotaMiB)
                    throw new Error(`Nova refuses ${name}`);
                if (world.servers.some((server) => server.port === port)) throw new Error(`${port} is still in use`);
                world.servers.push({ id, name, status: "ACTIVE", metadata, flavor: { id: flavor.id }, port });
            };
            await requests.send(`cloud: create ${name}`, boot, failCloud, true);
            return { id, outputs: inputs };
        },
        async read(id, recorded) {
            const server = await cloud.getServer(id);
            const inputs = {
                ...recorded,
                flavorName: world.flavors.find((one) => one.id === server?.flavor?.id)?.name ?? "",
            };
            return server && { id, inputs, outputs: inputs };
        },
        delete: (id) => cloud.deleteServer(id),
    };
}

/** For one run. */
export function startPlugins(world: World, requests: Requests): Plugins {
    setVerdict(undefined);
    const clients = connectSite(world, requests);
    const { ssh } = clients;
    const openstack = () => connectCloud(world, requests);
    const workData = workDataType({ ssh, connectMarathon: () => failCloud("403") });
    const types: Record<string, ResourceType> = {
        "mesos:index:HostConfig": hostConfigType(hostDependencies(clients)),
        "mesos:index:Machine": machineType({ ssh, openstack }),
        // The hosts have no files to move.
        "mesos:index:WorkData": { ...constant, delete: (...args) => workData.delete(...args) },
        "mesos:index:CloudProject": {
            ...constant,
            create: ({ project = "" }) =>
                Promise.resolve({ id: "project", outputs: { project, projectId: world.identity.id, region: "" } }),
        },
        "mesos:index:Certificate": signed,
        "mesos:index:CertificateAuthority": signed,
        "mesos:index:Lookup": lookupType(openstack),
        "openstack:networking/port:Port": portType(world),
        "openstack:compute/instance:Instance": instanceType(world, requests),
    };
    return {
        findType: (token) => types[token] ?? constant,
        functions: {
            "mesos:index:checkCloud": checkCloud(openstack),
            "mesos:index:surveyCloud": surveyCloud(openstack),
            "mesos:index:checkVolumes": checkVolumes({
                ssh,
                listAgents: () => connectMesos(world, requests).listAgents(),
            }),
        },
    };
}
