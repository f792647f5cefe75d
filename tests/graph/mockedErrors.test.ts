/** What a user's unit test sees of a site's files and errors. Jest fails a test for each rejection that is not handled. */
import * as pulumi from "@pulumi/pulumi";
import * as mesos from "../../api";
import { changed } from "../unit/site/sites";
import { register } from "./register";

const run = (program: () => unknown) => register(undefined, {}, undefined, program);

function declareSite(scriptFile: string): void {
    const site = new mesos.ComponentSite("s", {
        distribution: { kind: "apt" },
        frameworks: { marathon: { roles: ["services"] } },
    });
    const hosts = [new mesos.BareMetalHost("m", { address: "10.0.0.1", setup: [{ name: "prepare", scriptFile }] })];
    new mesos.ZooKeeperEnsemble("zk", { site, hosts });
    new mesos.MesosMasters("masters", { site, hosts });
    new mesos.AgentPool("work", { site, hosts, resources: { cpus: 1, memMiB: 512, diskMiB: 1024 } });
    const { server } = new mesos.MarathonService("marathon", { site, hosts });
    new mesos.MarathonApp("web", { server, definition: { id: "/web", cmd: "serve", cpus: 0.1, mem: 32 } });
}

/** Gives late rejections the time to fail the test. */
const settle = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 20));

test("relative paths start at the folder of Pulumi.yaml", async () => {
    const all = await run(() => declareSite("examples/validation/qa.sh"));
    expect(all.map(({ type }) => type)).toContain("command:local:Command");
});

test("an error in components rejects disconnect(), and nothing else", async () => {
    await expect(run(() => declareSite("missing.sh"))).rejects.toThrow(/has 1 error[^]*missing\.sh/);
    await settle();
});

test("so does an error in a MesosSite with Outputs", async () => {
    const site = changed({ "hosts bm7": { kind: "bareMetal", address: pulumi.output("127.0.0.1") } }) as never;
    await expect(run(() => new mesos.MesosSite("s", { site }).marathon)).rejects.toThrow(/hosts\.bm7\.address/);
    await settle();
});
