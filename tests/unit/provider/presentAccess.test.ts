import type { HostConfigInputs } from "../../../provider/host/config";
import { type HostConfigDependencies, hostConfigType } from "../../../provider/resources/hostConfig";
import type { Request } from "../../../provider/rollout/batch";
import type { Properties } from "../../../provider/wire";
import { agentService, hostConfig, masterService } from "../../fakes/host";

const accessOf = (secret: string) => ({
    operator: { principal: "operator", secret },
    mastersTls: { mode: "required" as const, ca: `${secret} authority` },
    marathon: { urls: [`https://${secret}:8443`], username: "marathon", password: secret },
});
const contextOf = (name: string) => ({ urn: name, name, log: () => undefined });
const leaving = hostConfig("a1", agentService, { ...accessOf("old"), connection: { address: "10.0.0.7" } });

/** @returns the inputs with which the agent is drained and removed */
async function removeBeside(staying: HostConfigInputs, isReplaced = false): Promise<HostConfigInputs | undefined> {
    const submitted: Request[] = [];
    const noteDeclared = () => undefined;
    const type = hostConfigType({
        gate: { listReplaced: () => (isReplaced ? [leaving] : []), admitRemoval: () => Promise.resolve() },
        tier: () => ({ noteDeclared, submit: (request: Request) => Promise.resolve(void submitted.push(request)) }),
        startGate: () => ({ noteDeclared }),
    } as unknown as HostConfigDependencies);
    await type.check(staying as unknown as Properties, undefined, contextOf("staying"));
    await type.delete("pool/a1", leaving as unknown as Properties, {}, contextOf("leaving"));
    return submitted[0]?.config;
}

const members = [{ name: "m4", address: "10.0.0.4", zone: "z", id: 4 }];
const master = hostConfig("m4", { ...masterService, members }, accessOf("new"));

test("an agent is removed with the logins, authority and masters that the run declares", async () => {
    expect(await removeBeside(master)).toMatchObject({
        ...accessOf("new"),
        service: { masters: [{ name: "m4", address: "10.0.0.4", port: 5050 }] },
        previous: { operator: { secret: "old" }, mastersCa: "old authority" },
    });
});

test("one whose machine is replaced, perhaps before Marathon has changed, has both logins of the masters", async () => {
    expect(await removeBeside(master, true)).toMatchObject({
        marathon: leaving.marathon,
        operator: { secret: "new" },
        previous: { operator: { secret: "old" } },
    });
});

test("another cluster of the program lends it nothing", async () => {
    expect(await removeBeside({ ...master, cluster: "other" })).toEqual(leaving);
});
