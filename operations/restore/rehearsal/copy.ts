/** What a rehearsal takes from the original, and how it keeps away from the rest. */
import { shortStackName } from "../../../clients/pulumiProject";
import type { RecordedResource } from "../../../clients/pulumiState";
import { withoutStack } from "../../../clients/pulumiUrn";
import { nodesBelow, readTree } from "../../../clients/zookeeper/tree";
import { omitKeys } from "../../../common/json";
import { MOVED } from "../../../site/deployed/place";
import { qualifyName, selectSiteResources, SITE_RECORD } from "../../../site/deployed/record";
import { isWork, recordedId } from "../../../site/deployed/state";
import { removeResources, renameStack } from "../../../stack/stateEdit";
import { isOwnFramework, listFrameworks } from "../catchUp/frameworks";
import { replaceInstances } from "../catchUp/marathon";
import { changeNodes, inSession } from "../catchUp/nodes";
import { markAddresses } from "../place/endpoints";
import { listRecordedHosts } from "../place/move";
import type { RescueContext, RescueSite } from "../../rescue/site";

const KEPT =
    /^(pulumi:pulumi:Stack|pulumi:providers:(mesos|random|tls)|(random|tls):.*|mesos:index:(GeneratedSecret|CertificateAuthority|ZooKeeper\w+|MesosQuota|MesosWeight|MarathonGroup))$/;

const isNamedApp = ({ site }: RescueSite, resource: RecordedResource): boolean =>
    isWork(resource) && site.rehearsal?.apps.includes(recordedId(resource)) === true;

/** The copy's first state: secrets, and what ZooKeeper and the masters bring back. `destroy` would delete whatever else it named. */
export function copyIdentity(site: RescueSite, all: readonly RecordedResource[]): readonly RecordedResource[] {
    const own = new Set(selectSiteResources(site.recorded?.name, all));
    const addresses = listRecordedHosts([...own]).flatMap((host) => host.addresses);
    const isKept = (resource: RecordedResource): boolean => {
        const { type, custom, inputs = {} } = resource;
        if (!type.startsWith("mesos:")) return custom !== true || KEPT.test(type);
        const [marked] = markAddresses([resource], addresses);
        const server = marked?.inputs?.["server"] ?? marked?.inputs?.["servers"] ?? marked?.inputs?.["masters"];
        // A server without a mark is somebody else's, or is encrypted.
        const isRedirected =
            server === undefined
                ? !("definition" in inputs || "role" in inputs)
                : JSON.stringify(server).includes(MOVED);
        return own.has(resource) && isRedirected && (KEPT.test(type) || isNamedApp(site, resource));
    };
    const kept = removeResources(all, (resource) => !isKept(resource)).map((one) => ({
        ...one,
        protect: undefined,
        // Verbs would take the original's declaration from there.
        outputs: omitKeys(one.outputs ?? {}, SITE_RECORD),
    }));
    return renameStack(markAddresses(kept, addresses), shortStackName(site.stack));
}

/** @returns targets of `up` that leave out a program's own resources, such as its jobs and DNS records */
export function limitRehearsal(site: RescueSite): string[] {
    const { recorded } = site;
    if (recorded === undefined || site.site.rehearsal === undefined) return [];
    const apps = recorded.resources.filter((resource) => isNamedApp(site, resource));
    return [
        "**::pulumi:pulumi:Stack::**",
        `**pulumi-mesos:*:*::${qualifyName(recorded.name, "**")}`,
        `**pulumi-mesos:*:*$**::${qualifyName(recorded.name, "**")}`,
        ...recorded.resources.filter(({ custom }) => custom !== true).map(({ urn }) => `**::${withoutStack(urn)}`),
        ...apps.map(({ urn }) => `**::${withoutStack(urn)}`),
    ];
}

/** Even without Mesos, Marathon would check the health of the original's tasks, and forward requests to the original's leader. */
export async function forgetOriginal({ site, stack }: RescueContext): Promise<void> {
    for (const { path, stateOwner } of listFrameworks(site.plan).filter((one) => !isOwnFramework(one))) {
        const digest = { user: stateOwner.user, password: (await stack.readSecret(stateOwner.secret)) ?? "" };
        await inSession(site, digest, async (session) => {
            const nodes = await readTree(session, path);
            const changes = replaceInstances(nodes, path, []);
            for (const node of nodesBelow(nodes, path, 2))
                if (node.names[0]?.startsWith("leader")) changes.set(node.path, undefined);
            await changeNodes(session, changes);
        });
    }
}
