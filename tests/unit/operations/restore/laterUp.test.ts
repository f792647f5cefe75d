/** An edit of a rehearsal's file must not turn a later `up` against the original. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readFiles } from "../../../../operations/rescue/hosts";
import { admitNewHosts } from "../../../../operations/restore/rehearsal/idleHosts";
import { planSite } from "../../../../site";
import { listServices } from "../../../../site/plan/services";
import { inspectProgram } from "../../../../stack/program/inspect";
import { changed, planOf, type Tree } from "../../site/sites";

jest.mock("../../../../operations/rescue/hosts", () => ({
    ...jest.requireActual<object>("../../../../operations/rescue/hosts"),
    readFiles: jest.fn(),
}));
jest.mock("../../../../stack/program/inspect", () => ({ inspectProgram: jest.fn() }));

const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-rehearsal-"));
const location = { stack: "drill", folder, file: join(folder, "Pulumi.drill.yaml") };
const copy = (changes: Tree = {}): Tree => changed({ rehearsal: {}, ...changes });
const { cluster } = planOf(copy());
const resources = [
    { urn: "urn:pulumi:drill::p::mesos:index:GeneratedSecret::rehearsal", type: "mesos:index:GeneratedSecret" },
    ...listServices(planOf(copy())).map(({ host, connection: { address } }) => ({
        urn: host,
        type: "mesos:index:HostConfig",
        inputs: { host, connection: { address } },
    })),
];

afterEach(() => {
    delete process.env["PULUMI_MESOS_CONFIRM"];
});
afterAll(() => rmSync(folder, { recursive: true }));

test("without `rehearsal`, the copy is refused unless that very change is confirmed", () => {
    const plan = (changes: Tree) => planSite(changed(changes), () => resources);
    expect(plan({ rehearsal: {} })).toHaveProperty("plan");
    expect(plan({})).toMatchObject({ issues: [{ code: "REHEARSAL_REMOVED" }] });
    expect(plan({ confirm: `${cluster}:move:rehearsal` })).toHaveProperty("plan");
});

describe("a host at a new address", () => {
    const SPARE = "10.9.9.9";
    const withHost = (address: string): Tree => ({
        "hosts bm7": { kind: "bareMetal", address },
        "pools work hosts": ["bm[4-7]"],
    });

    function admit(site: Tree, form: "file" | "program" = "file"): Promise<void> {
        jest.mocked(readFiles).mockImplementation(({ connection }, [path = ""]) =>
            Promise.resolve(connection.address === SPARE ? {} : { [path]: "" }),
        );
        const sites = form === "file" ? [] : [{ cluster, config: site, secrets: {}, resources: [] }];
        jest.mocked(inspectProgram).mockResolvedValue({ sites });
        const config = form === "file" ? { "pulumi-mesos:site": site } : { "pulumi-mesos:rehearsal": {} };
        writeFileSync(location.file, JSON.stringify({ config }));
        return admitNewHosts(location, { exportState: () => Promise.resolve({ text: "", resources }) });
    }

    test("is admitted if it is empty, beside the copy's own hosts", async () => {
        await expect(admit(copy(withHost(SPARE)))).resolves.toBeUndefined();
    });

    test("is refused if it runs a site, until the variable has the consent", async () => {
        const site = copy(withHost("10.9.9.1"));
        await expect(admit(site)).rejects.toThrow(new RegExp(`bm7 is not a spare host[^]*=${cluster}:move:bm7$`));
        process.env["PULUMI_MESOS_CONFIRM"] = `${cluster}:move:bm7`;
        await expect(admit(site)).resolves.toBeUndefined();
    });

    test("is refused in a program too", async () => {
        await expect(admit(copy(withHost("10.9.9.1")), "program")).rejects.toThrow("bm7 is not a spare host");
    });

    test("is not checked in a real site", async () => {
        await expect(admit(changed(withHost("10.9.9.1")))).resolves.toBeUndefined();
    });
});
