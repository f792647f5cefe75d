/** `pulumi-mesos restore discard`. */
import { connectServers, openSite } from "../../operations/observe/connect";
import { discardOrphans } from "../../operations/work/discardOrphans";
import type { SiteOptions } from "../../stack/recordedSite";

export async function runDiscard(id: string, options: SiteOptions): Promise<void> {
    const site = await openSite(options);
    const { masters } = (await connectServers(site)).withPatience();
    for (const loss of await discardOrphans(masters, id, site.plan)) process.stdout.write(`removed ${loss}\n`);
}
