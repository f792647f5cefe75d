/** Which certificates a restore renews before it starts a server. long/expiry does so on hosts. */
import { describeRenewal } from "../../../../operations/restore/expiredCertificates";
import { prepareHosts } from "../../../../operations/restore/prepareHosts";
import { Progress } from "../../../../operations/rescue/progress";
import { planSite } from "../../../../site";
import { smallSite } from "../../site/sites";

const inDays = (days: number) => new Date(Date.now() + days * 86_400_000).toISOString();
const planned = planSite(smallSite());
if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
const servers = planned.plan.certificates?.servers ?? [];
const site = { ...planned, plan: { ...planned.plan, secrets: [] } };

/** Servers without a number of days have valid certificates. */
const stateOf = (authorityDays: number, ...serverDays: number[]) => [
    {
        urn: "authority",
        type: "mesos:index:CertificateAuthority",
        outputs: { notAfter: inDays(authorityDays) },
    },
    ...servers.map(({ name }, index) => ({
        urn: `urn:pulumi:prod::site::mesos:index:Certificate::${name}`,
        type: "mesos:index:Certificate",
        outputs: { notAfter: inDays(serverDays[index] ?? 3000) },
    })),
];

async function listRenewedTypes(resources: object[]) {
    const repairResources = jest.fn<Promise<number>, [string[]]>().mockResolvedValue(0);
    const context = {
        site,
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

test("a certificate that the state lacks, as after adopt, is issued before a server needs it", async () => {
    expect(await listRenewedTypes(stateOf(3000).slice(0, -1))).toEqual(["Certificate"]);
});

test("an expired authority is replaced", async () => {
    expect(await listRenewedTypes(stateOf(-1, -1, -1))).toEqual(["CertificateAuthority", "Certificate"]);
    expect(describeRenewal(stateOf(-1, -1, -1))).toMatch(/^replace the expired certificate authority, and renew 2 /);
});
