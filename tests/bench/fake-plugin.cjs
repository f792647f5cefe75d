// A resource plugin that says "done" to everything: with it an `up` makes the state that a real one would, without a host
// or a cloud. Properties pass through as they came, secrets included.
const { spawn } = require("node:child_process");
const { once } = require("node:events");
const { join } = require("node:path");
const grpc = require("@grpc/grpc-js");
const { ResourceProviderClient, ResourceProviderService } = require("@pulumi/pulumi/proto/provider_grpc_pb");
const rpc = require("@pulumi/pulumi/proto/provider_pb");
const { PluginInfo } = require("@pulumi/pulumi/proto/plugin_pb");
const { Empty } = require("google-protobuf/google/protobuf/empty_pb");
const { Struct, Value } = require("google-protobuf/google/protobuf/struct_pb");

const kind = process.argv[2];
const manifests = { mesos: "../..", openstack: "@pulumi/openstack", command: "@pulumi/command" };
const version = require(`${manifests[kind]}/package.json`).version;
let made = 0;
let assigned = 0;

const typeOf = (request) => request.getUrn().split("::")[2].split("$").pop();

let real;
/** Our own plugin, for what needs no host: generated values, and the normal forms of definitions. */
async function askReal(method, request) {
    real ??= once(spawn(process.execPath, [join(__dirname, "../../bin/plugin/plugin.js")]).stdout, "data").then(
        ([port]) => new ResourceProviderClient(`127.0.0.1:${Number(port)}`, grpc.credentials.createInsecure()),
    );
    const client = await real;
    return new Promise((resolve, reject) =>
        client[method](request, (error, response) => (error ? reject(error) : resolve(response))),
    );
}

// What OpenStack adds to what was asked for; without it the real plugin would find something to add.
function answered(type, inputs) {
    const region = "bench";
    switch (type) {
        case "openstack:networking/port:Port":
        case "openstack:networking:Port": {
            const fixedIps = (inputs.fixedIps ?? []).map((ip) => ({ subnetId: "", ...ip }));
            const ips = [fixedIps[0]?.ipAddress ?? `198.51.100.${100 + ++assigned}`];
            return {
                adminStateUp: true,
                allFixedIps: ips,
                allSecurityGroupIds: [],
                allTags: [],
                deviceId: "",
                deviceOwner: "",
                dnsAssignments: [],
                dnsName: "",
                fixedIps,
                macAddress: "fa:16:3e:00:00:01",
                portSecurityEnabled: true,
                qosPolicyId: "",
                region,
                tenantId: "t",
            };
        }
        case "openstack:compute/instance:Instance":
        case "openstack:compute:Instance": {
            const networks = inputs.networks.map(({ port }) => ({
                accessNetwork: false,
                fixedIpV4: "10.0.0.1",
                fixedIpV6: "",
                mac: "fa:16:3e:00:00:01",
                name: "n",
                port,
                uuid: "",
            }));
            return {
                accessIpV4: "10.0.0.1",
                accessIpV6: "",
                allMetadata: {},
                allTags: [],
                created: "",
                flavorId: "1",
                forceDelete: false,
                imageName: "image",
                networks,
                powerState: "active",
                region,
                securityGroups: [],
                stopBeforeDestroy: false,
                updated: "",
            };
        }
        case "openstack:blockstorage/volume:Volume":
        case "openstack:blockstorage:Volume":
            return {
                attachments: [],
                metadata: {},
                region,
                volumeRetypePolicy: "never",
                volumeType: inputs.volumeType ?? "standard",
            };
        case "openstack:networking/secGroup:SecGroup":
        case "openstack:networking:SecGroup":
            return { allTags: [], region };
        case "openstack:compute/serverGroup:ServerGroup":
        case "openstack:compute:ServerGroup":
            return { members: [], region };
        default:
            return {};
    }
}

function created(request) {
    const properties = request.getProperties() ?? new Struct();
    const fields = properties.getFieldsMap();
    const type = typeOf(request);
    const text = (value) => Value.fromJavaScript(value);
    const response = new rpc.CreateResponse();
    let id = `00000000-0000-4000-8000-${String(++made).padStart(12, "0")}`;
    if (/:(GeneratedSecret|Certificate|CertificateAuthority|CloudProject)$/.test(type))
        return askReal("create", request);
    if (type === "mesos:index:HostConfig") {
        const inputs = request.getProperties().toJavaScript();
        id = `${inputs.rollout.tier}/${inputs.host}`;
        const out = Struct.fromJavaScript({
            host: inputs.host,
            address: inputs.connection.address,
            system: "Debian GNU/Linux 12 (bookworm)",
            packages: Object.fromEntries(inputs.packages.map(({ name, version = "1" }) => [name, version])),
        });
        response.setId(id);
        response.setProperties(out);
        return response;
    }
    if (type === "mesos:index:Lookup") {
        fields.set("found", text(id));
        id = `${fields.get("kind").getStringValue()}/${fields.get("alias").getStringValue()}`;
    } else if (type === "mesos:index:Machine") {
        fields.set("hostKeys", text(["ssh-ed25519 AAAA"]));
        id = `machine/${fields.get("host").getStringValue()}`;
    } else if (type === "mesos:index:MetronomeJob") {
        fields.set("jobId", text(properties.toJavaScript().definition.id));
    }
    if (kind === "openstack")
        for (const [key, value] of Object.entries(answered(type, properties.toJavaScript())))
            fields.set(key, text(value));
    fields.set("id", text(id));
    response.setId(id);
    response.setProperties(properties);
    return response;
}

const handlers = {
    handshake: () => {
        const response = new rpc.ProviderHandshakeResponse();
        response.setAcceptSecrets(true);
        return response;
    },
    getPluginInfo: () => {
        const info = new PluginInfo();
        info.setVersion(version);
        return info;
    },
    attach: () => new Empty(),
    getSchema: () => {
        const response = new rpc.GetSchemaResponse();
        response.setSchema(JSON.stringify({ name: kind, version }));
        return response;
    },
    checkConfig: (request) => {
        const response = new rpc.CheckResponse();
        response.setInputs(request.getNews());
        return response;
    },
    diffConfig: () => new rpc.DiffResponse(),
    configure: () => {
        const response = new rpc.ConfigureResponse();
        response.setAcceptsecrets(true);
        response.setSupportspreview(true);
        return response;
    },
    cancel: () => new Empty(),
    check: (request) => {
        if (/:(Marathon|Metronome|Mesos|HostConfig)/.test(typeOf(request))) return askReal("check", request);
        // As Keystone would name it.
        if (typeOf(request).endsWith(":CloudProject"))
            request.getNews().getFieldsMap().set("region", Value.fromJavaScript("bench"));
        const response = new rpc.CheckResponse();
        response.setInputs(request.getNews());
        return response;
    },
    diff: () => new rpc.DiffResponse().setChanges(rpc.DiffResponse.DiffChanges.DIFF_NONE),
    create: created,
    // A cloud where everything is there and nothing is in the way.
    invoke: () => {
        const response = new rpc.InvokeResponse();
        response.setReturn(Struct.fromJavaScript({ problems: [], servers: [], removed: [] }));
        return response;
    },
};
const server = new grpc.Server({ "grpc.max_receive_message_length": -1, "grpc.max_send_message_length": -1 });
const wrapped = Object.entries(handlers).map(([name, serve]) => [
    name,
    async (call, callback) => {
        try {
            callback(null, await serve(call.request));
        } catch (error) {
            callback({ code: grpc.status.UNKNOWN, message: error.stack });
        }
    },
]);
server.addService(ResourceProviderService, Object.fromEntries(wrapped));
server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (error, port) => {
    if (error) throw error;
    process.stdout.write(`${port}\n`);
});
// Bounded: never longer than the longest run, and not without an engine.
const parent = process.ppid;
setInterval(() => process.ppid !== parent && process.exit(1), 1000);
