import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import type { OpenSite } from "../../../../operations/observe/connect";
import { readWorkSecrets } from "../../../../operations/observe/logs/workSecrets";
import { requirePlan } from "../../../../stack/location";

const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-work-secrets-"));
const location = { stack: "test", folder, file: join(folder, "Pulumi.test.yaml") };
const config = {
    "pulumi-mesos:site": {
        cluster: "small",
        distribution: { kind: "installed" },
        zookeeper: { existing: { servers: ["127.0.0.1:1"] } },
        masters: { existing: { addresses: { m1: "127.0.0.1" } } },
        marathon: { existing: { urls: ["http://127.0.0.1:1"] } },
        apps: ["apps"],
    },
    "pulumi-mesos:token": { secure: "v1:a" },
    "pulumi-mesos:unused": { secure: "v1:b" },
    "pulumi-mesos:greeting": "hello",
};

function readWithApp(fields: object) {
    const app = { id: "/web", cmd: "sleep 9", cpus: 1, mem: 64, env: { TOKEN: "${secret:token}" }, ...fields };
    writeFileSync(join(folder, "apps", "web.json"), JSON.stringify(app));
    const { site, plan } = requirePlan(location);
    const state = { readSecrets: (names: string[]) => new Map(names.map((name) => [name, `value of ${name}`])) };
    return readWorkSecrets({ ...location, site, declared: plan, state } as unknown as OpenSite);
}

beforeAll(() => {
    mkdirSync(join(folder, "apps"));
    writeFileSync(location.file, stringify({ config }));
});
afterAll(() => rmSync(folder, { recursive: true }));

test("only the secrets that definitions use are decrypted", async () => {
    expect(await readWithApp({})).toEqual(["value of token"]);
});

test("a definition with an error does not unmask its secrets", async () => {
    const secrets = await readWithApp({ cpus: "many" });
    expect(secrets).toContain("value of token");
    expect(secrets).not.toContain("value of greeting");
});
