/** The front page's rights, on a real master with the planned ACLs. */
import { HttpMesosClient } from "../../clients/mesos/client";
import { connectSources } from "../../operations/frontPage/sources";
import type { FrontPageFile } from "../../programs/pages/settings";
import { changed, planOf, textOf } from "../unit/site/sites";
import { Cluster } from "./cluster";

const cluster = new Cluster();
afterAll(() => cluster.remove());

test("the front page reads the roles, but not the master's flags", async () => {
    const plan = planOf(changed({ frontPage: { hosts: ["bm1"], from: ["10.1.0.0/16"] } }));
    const settings = JSON.parse(textOf(plan.services.frontPage, "/etc/pulumi-mesos/front-page.json")) as FrontPageFile;
    const credential = { principal: settings.mesos.credential?.principal ?? "", secret: "a-secret" };
    const { port } = await cluster.startMaster({
        MESOS_AUTHENTICATE_HTTP_READONLY: "true",
        MESOS_AUTHENTICATE_HTTP_READWRITE: "true",
        MESOS_CREDENTIALS: cluster.writeFile("page.json", JSON.stringify({ credentials: [credential] })),
        MESOS_ACLS: textOf(plan.masters.members, "/etc/mesos/acls.json"),
        MESOS_WEIGHTS: "builds=3",
    });
    const masters = [{ name: "bm1", address: "127.0.0.1", port }];
    const [mesos] = connectSources({ ...settings, mesos: { masters, credential } });
    expect(await mesos?.read()).toMatchObject({ roles: [{ name: "builds", weight: 3 }] });
    await expect(new HttpMesosClient(masters, credential, {}).readPath("/flags")).rejects.toThrow();
});
