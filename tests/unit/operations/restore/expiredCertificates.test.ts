/** Which certificates a restore renews before it starts a server. long/expiry does so on hosts. */
import { describeRenewal } from "../../../../operations/restore/expiredCertificates";
import { prepareHosts } from "../../../../operations/restore/prepareHosts";
import { Progress } from "../../../../operations/rescue/progress";
import { planSite } from "../../../../site";
import { smallSite } from "../../site/sites";

const inDays = (days: number) => new Date(Date.now() + days * 86_400_000).toISOString();
const stateOf = (authorityDays: number, ...serverDays: number[]) => [
    {
        urn: "authority",
        type: "mesos:index:CertificateAuthority",
        outputs: { notAfter: inDays(authorityDays) },
    },
    ...serverDays.map((days) => ({
        urn: "server",
        type: "mesos:index:Certificate",
        outputs: { notAfter: inDays(days) },
    })),
];

async function listRenewedTypes(resources: object[]) {
    const repairResources = jest.fn<Promise<number>, [string[]]>().mockResolvedValue(0);
    const planned = planSite(smallSite());
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    const context = {
        site: { ...planned, plan: { ...planned.plan, secrets: [] } },
        stack: { refreshResources: jest.fn(), repairResources },
        progress: new Progress(jest.fn()),
    };
    await prepareHosts(context as never, { resources } as never, {
        recorded: [],
        targets: [],
        silentHosts: [],
    });
    return repairResources.mock.calls.flat(2).flatMap((target) => /:(Certificate\w*)::\*$/.exec(target)?.[1] ?? []);
}

test("valid certificates are left to the last run", async () => {
    expect(await listRenewedTypes(stateOf(3000, 3000, 5))).toEqual([]);
    expect(describeRenewal(stateOf(3000, 3000, 5))).toBeUndefined();
});

test.each([-400, 0.01])("a certificate with %d days left is renewed, by the same authority", async (days) => {
    const state = stateOf(3000, 3000, days);
    expect(await listRenewedTypes(state)).toEqual(["Certificate"]);
    expect(describeRenewal(state)).toBe(`renew 1 certificate (valid until ${state[2]?.outputs.notAfter.slice(0, 10)})`);
});

test("an expired authority is replaced", async () => {
    expect(await listRenewedTypes(stateOf(-1, -1, -1))).toEqual(["CertificateAuthority", "Certificate"]);
    expect(describeRenewal(stateOf(-1, -1, -1))).toMatch(/^replace the expired certificate authority, and renew 2 /);
});
