/** Typed fields of definitions, of which any value can be unknown in a preview. */
import { isObject, type Json, type JsonObject, UNKNOWN } from "../../../common/json";
import { demandOfApp, demandOfPod, inspectApp, inspectPod, plainMarathon } from "../../../definitions/marathon";
import { parseApp } from "../../../definitions/marathon/parsed";
import { inspectJob } from "../../../definitions/metronome";

test("a missing field stays missing, and a hidden one keeps its type", () => {
    const secret = { ciphertext: "…" };
    const container = { docker: UNKNOWN, volumes: UNKNOWN };
    expect(parseApp({ cmd: secret, cpus: UNKNOWN, mem: 0, user: null, container, other: 1 })).toStrictEqual({
        cmd: UNKNOWN,
        cpus: NaN,
        mem: 0,
        container: { docker: {}, volumes: [] },
    });
});

const server = { ...plainMarathon, role: "web", features: ["secrets"] };
const secrets = { db: { source: "/db" } };
const app = {
    id: "/app",
    cpus: 1,
    secrets,
    env: { DB: { secret: "db" } },
    networks: [{ mode: "container/bridge" }],
    container: {
        type: "DOCKER",
        docker: { image: "nginx" },
        portMappings: [{ containerPort: 80, hostPort: 0 }],
        volumes: [{ containerPath: "data", mode: "RW", persistent: { size: 10 } }],
    },
    upgradeStrategy: { maximumOverCapacity: 0, minimumHealthCapacity: 0 },
    healthChecks: [{ protocol: "COMMAND", command: { value: "true" }, timeoutSeconds: 5 }],
};
const pod = {
    id: "/pod",
    secrets,
    networks: [{ mode: "host" }],
    containers: [
        {
            name: "web",
            resources: { cpus: 1, mem: 64 },
            exec: { command: { shell: "serve" } },
            environment: { DB: { secret: "db" } },
            endpoints: [{ name: "http", hostPort: 0 }],
            check: { exec: { command: { shell: "true" } }, timeoutSeconds: 5 },
        },
    ],
    scheduling: { placement: { constraints: [{ fieldName: "hostname", operator: "UNIQUE" }] } },
};
const volumes = [{ containerPath: "/data", hostPath: "/srv", mode: "RW" }];
const job = { id: "job", run: { cpus: 1, mem: 64, disk: 0, docker: { image: "debian" }, volumes } };

/** The definition once for each number, list and map in it, with that value unknown. */
function hideEach(value: Json): Json[] {
    if (typeof value === "string") return [];
    if (Array.isArray(value))
        return [UNKNOWN, ...value.flatMap((item, index) => hideEach(item).map((one) => value.with(index, one)))];
    const members = isObject(value) ? Object.entries(value) : [];
    return [
        UNKNOWN,
        ...members.flatMap(([key, item]) => hideEach(item).map((one) => ({ ...(value as JsonObject), [key]: one }))),
    ];
}

test.each([
    ["an app", app, (one: Json) => inspectApp(one, server), demandOfApp],
    ["a pod", pod, (one: Json) => inspectPod(one, server), demandOfPod],
    ["a job", job, (one: Json) => inspectJob(one), undefined],
])("no unknown value gets %s refused, or spoils its demand", (_what, definition, inspect, demandOf) => {
    for (const variant of [definition, ...hideEach(definition).slice(1)]) {
        const { findings, normal } = inspect(variant);
        const refused = findings.filter(({ severity }) => severity === "refused").map(({ code }) => code);
        expect({ variant, refused }).toEqual({ variant, refused: [] });
        expect(Object.values(demandOf?.(normal) ?? {})).not.toContainEqual(NaN);
    }
});
