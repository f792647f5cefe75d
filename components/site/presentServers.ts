/** Tells the plugin how a site's servers are reached now, for the deletions of this run (provider/resources/presentServers.ts). */
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import type { ServerName } from "../../provider/resources/connections";
import type { NoteServerArgs } from "../../provider/resources/presentServers";
import { listServerSources } from "../../site/deployed/record";
import { resolveOutput } from "../shared/outputs";
import { findScope } from "../shared/scope";
import { readRecorded } from "../shared/stackState";
import { endpointArgs } from "../shared/work";
import type { Site } from "./site";

const TYPE_PREFIXES: Readonly<Record<ServerName, string>> = {
    marathon: "mesos:index:Marathon",
    metronome: "mesos:index:Metronome",
    masters: "mesos:index:Mesos",
};

/** @returns undefined if the site has no such server */
function findAccess(site: Site, name: ServerName): object | undefined {
    if (name === "masters") return site.mastersArgs();
    const server = site.servers[name];
    return server && { server: endpointArgs(server, site.readSecret) };
}

async function noteServer(site: Site, server: ServerName, owner: pulumi.Resource | undefined): Promise<void> {
    const isOnServer = ({ type }: RecordedResource): boolean => type.startsWith(TYPE_PREFIXES[server]);
    const own = readRecorded(findScope(owner)).filter(isOnServer);
    if (own.length === 0 && !readRecorded(undefined).some(isOnServer)) return;
    // If a secret has failed, the engine reports that, and deletes nothing.
    const access = await resolveOutput(pulumi.output(findAccess(site, server))).catch(() => undefined);
    if (access === undefined) return;
    // What neither belongs to the site nor has its server from there may be on any server, so the plugin goes by its address.
    const urns = own
        .filter((resource) =>
            [resource.urn, ...listServerSources(resource)].some((urn) => /pulumi-mesos:\w+:\w+\$/.test(urn)),
        )
        .map(({ urn }) => urn);
    const args: NoteServerArgs = { server, access, urns };
    await pulumi.runtime.invoke("mesos:index:noteServer", args, { parent: owner });
}

/** The engine deletes after the program's end, which waits for these calls. @param owner the site's component */
export function notePresentServers(site: Site, owner: pulumi.Resource | undefined): Site {
    if (!pulumi.runtime.isDryRun())
        for (const server of ["marathon", "metronome", "masters"] as const) void noteServer(site, server, owner);
    return site;
}
