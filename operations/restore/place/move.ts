/**
 * Takes the old place out of a state. The declaration says where the site is, so what the state has elsewhere is forgotten without being
 * asked, and `up` creates it as on a new site. Secrets, certificates and work stay.
 */
import type { RecordedResource } from "../../../clients/pulumiState";
import { parseConnection, stepVariables } from "../../../clients/setup/step";
import { groupBy } from "../../../common/groupBy";
import { asObject, asString, type Json, objectsIn } from "../../../common/json";
import { FORMER_SERVICES, readFormerServices, toFormer } from "../../../site/deployed/formerServices";
import { SECRETS_TYPE, selectSiteResources } from "../../../site/deployed/record";
import { listRecordedServices } from "../../../site/deployed/resources";
import { expandHosts } from "../../../site/plan/hosts";
import { hasLeader, serviceKinds } from "../../../site/serviceKinds";
import { removeResources } from "../../../stack/stateEdit";
import { resourcesOf } from "../catchUp/evidence";
import type { RescueSite } from "../../rescue/site";
import { markAddresses } from "./endpoints";
import { type CloudSurvey, findLeftProjects, type LeftProject } from "./projects";

type Resources = readonly RecordedResource[];

/** A host as the state has it. */
export interface RecordedHost {
    readonly name: string;
    /** That of SSH, and that of its services if they differ. */
    readonly addresses: readonly string[];
    /** Nova's id; "" for a registered host. */
    readonly instance: string;
    readonly kinds: readonly string[];
    /** Of its services and setup steps. */
    readonly urns: readonly string[];
}

function describeResource({ urn, type, inputs = {} }: RecordedResource): RecordedHost[] {
    if (type === "mesos:index:HostConfig") {
        const { host, connection, machine, service } = inputs;
        const { kind, members } = asObject(service);
        const own = [asObject(connection), ...objectsIn(members).filter(({ name }) => name === host)];
        const addresses = own.map(({ address }) => asString(address));
        const instance = asString(asObject(machine)["instance"]);
        return [{ name: asString(host), addresses, instance, kinds: [asString(kind)], urns: [urn] }];
    }
    const read = (variable: string): string => asString(asObject(inputs["environment"])[variable]);
    if (read(stepVariables.connection) === "") return [];
    const addresses = [parseConnection(read(stepVariables.connection)).address];
    return [
        { name: read(stepVariables.host), addresses, instance: read(stepVariables.machine), kinds: [], urns: [urn] },
    ];
}

/** A host appears twice if an interrupted run has brought only some of its resources to a new machine. */
export function listRecordedHosts(resources: Resources): RecordedHost[] {
    const groups = groupBy(resources.flatMap(describeResource), ({ name, instance }) => `${name} ${instance}`);
    return Array.from(groups.values(), (parts) => ({
        ...parts[0],
        addresses: [...new Set(parts.flatMap(({ addresses }) => addresses))].filter(Boolean),
        kinds: parts.flatMap(({ kinds }) => kinds),
        urns: parts.flatMap(({ urns }) => urns),
    }));
}

const isOfQuorum = ({ kinds }: RecordedHost): boolean => kinds.includes("zookeeper") || kinds.includes("mesosMaster");

/** @param abandoned ids of the resources in the projects that the site has left */
function findLeftHosts(
    site: RescueSite,
    own: Resources,
    cloud: CloudSurvey,
    abandoned: ReadonlySet<string>,
): RecordedHost[] {
    const declared = expandHosts(site.site).hosts;
    const machines = new Map(site.plan.instances.map((instance) => [instance.host, instance]));
    const hasLeft = ({ name, addresses, instance }: RecordedHost): boolean => {
        // A machine that runs is changed by `up`, with its checks.
        if (cloud.ids.has(instance)) return false;
        const now = machines.get(name) ?? declared.get(name);
        if (now === undefined || abandoned.has(instance) || machines.has(name) !== (instance !== "")) return true;
        return addresses.some((address) => address !== now.address && address !== now.connection.address);
    };
    const recorded = listRecordedHosts(own);
    const quorum = recorded.filter(isOfQuorum);
    const hasSiteLeft = quorum.length > 0 && quorum.every(hasLeft);
    // On a site that stays, `up` drains and cleans a registered host that is no longer declared.
    return recorded.filter((host) => hasLeft(host) && (hasSiteLeft || declared.has(host.name) || host.instance !== ""));
}

/** Records the services that do harm if their hosts return, so that `status` can look for them. */
function withAbandoned(secrets: RecordedResource, forgotten: Resources): RecordedResource {
    const abandoned = listRecordedServices(forgotten)
        .filter(
            (spec) =>
                spec.machine === undefined && (hasLeader(spec.service.kind) || serviceKinds()[spec.service.kind].work),
        )
        .map((spec) => ({ ...toFormer(spec, Date.now()), isAbandoned: true }));
    if (abandoned.length === 0) return secrets;
    const services = [...readFormerServices([secrets]), ...abandoned];
    return { ...secrets, outputs: { ...secrets.outputs, [FORMER_SERVICES]: services as unknown as Json } };
}

export interface Move {
    readonly projects: readonly LeftProject[];
    readonly hosts: readonly RecordedHost[];
    /** With marks in place of the old addresses. */
    readonly resources: Resources;
}

export function planMove(site: RescueSite, all: Resources, cloud: CloudSurvey): Move {
    const own = selectSiteResources(site.recorded?.name, all);
    const projects = findLeftProjects(site, all, cloud);
    const rest = removeResources(all, ({ urn }) => projects.some(({ urns }) => urns.includes(urn)));
    const restUrns = new Set(rest.map(({ urn }) => urn));
    const abandoned = new Set(all.flatMap(({ urn, id }) => (restUrns.has(urn) || !id ? [] : id)));
    const hosts = findLeftHosts(site, own, cloud, abandoned);
    // A bastion may have no service.
    const machines = resourcesOf(own, "Machine").filter(({ inputs }) => abandoned.has(asString(inputs?.["instance"])));
    // Otherwise `up` would take the team's keys off the old hosts, even in a rehearsal. Hosts that stay show which keys are the site's.
    const keys = hosts.length + machines.length > 0 ? resourcesOf(own, "AuthorizedKeys") : [];
    const forgotten = new Set([...hosts.flatMap(({ urns }) => urns), ...[...machines, ...keys].map(({ urn }) => urn)]);
    const addresses = [
        ...hosts.flatMap((host) => host.addresses),
        ...machines.map(({ inputs }) => asString(asObject(inputs?.["connection"])["address"])),
    ];
    const ownUrns = new Set(own.map(({ urn }) => urn));
    const hasQuorumMoved = hosts.some(isOfQuorum);
    const resources = removeResources(rest, ({ urn }) => forgotten.has(urn)).flatMap((resource) => {
        if (!ownUrns.has(resource.urn)) return resource;
        if (resource.type === SECRETS_TYPE)
            return withAbandoned(
                resource,
                own.filter(({ urn }) => forgotten.has(urn)),
            );
        const isStranded = hasQuorumMoved && asObject(resource.inputs?.["service"])["kind"] === "mesosAgent";
        return markAddresses(
            [isStranded ? { ...resource, inputs: { ...resource.inputs, isStranded } } : resource],
            addresses,
        );
    });
    return { projects, hosts, resources };
}
