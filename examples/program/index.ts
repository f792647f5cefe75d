/** A site with a resource beside it: a file with the URLs of its masters, for other tools. */
import { local } from "@pulumi/command";
import { MesosSite } from "pulumi-mesos";

// The site in Pulumi.STACK.yaml, under config: pulumi-mesos:site:
const site = new MesosSite();

new local.Command("masters", {
    create: "cat >masters.txt",
    delete: "rm -f masters.txt",
    stdin: site.masters.endpoints.map(({ address, port }) => `https://${address}:${port}\n`).join(""),
});

export const { cluster, endpoints, operator, authorities, frameworks, workloads } = site.outputs;
