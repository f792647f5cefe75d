/** Compares the OpenStack projects in a state with the declared ones. Only the declared ones are asked. */
import { isPresent } from "../../../clients/openstack/client";
import type { RecordedResource } from "../../../clients/pulumiState";
import { nameOf, withoutStack } from "../../../clients/pulumiUrn";
import { asObject, asString } from "../../../common/json";
import { cloudRef } from "../../../provider/sdk/cloudRef";
import { readMachines } from "../../../site/deployed/machines";
import { localName, readPlace } from "../../../site/deployed/place";
import { selectSiteResources } from "../../../site/deployed/record";
import { listFoundation } from "../../../stack/program/targets";
import { providerUrn } from "../../../stack/stateEdit";
import { resourcesOf } from "../catchUp/evidence";
import type { Connect } from "../../adopt/adoptMachines";
import type { RescueSite } from "../../rescue/site";

type Resources = readonly RecordedResource[];

/** What exists in the declared projects. */
export interface CloudSurvey {
    /** By the stack file's names. */
    readonly projectIds: ReadonlyMap<string, string>;
    /** Of servers and volumes. */
    readonly ids: ReadonlySet<string>;
}

export const NO_CLOUD: CloudSurvey = { projectIds: new Map(), ids: new Set() };

const PROVIDER = "pulumi:providers:openstack";

/** @throws {CloudUnreachable} when a cloud does not answer: it is not known then what is lost */
export async function surveyCloud(site: RescueSite, resources: Resources, connect: Connect): Promise<CloudSurvey> {
    const { projects = [], instances = [] } = site.plan.openstack ?? {};
    const own = selectSiteResources(site.recorded?.name, resources);
    const survey = { projectIds: new Map<string, string>(), ids: new Set<string>() };
    for (const project of projects) {
        const recorded = resourcesOf(own, "CloudProject").find(({ inputs }) => inputs?.["project"] === project.name);
        // The recorded region counts only in the recorded cloud.
        const isElsewhere = recorded !== undefined && namesOtherProject(recorded.inputs?.["cloud"], cloudRef(project));
        const region = project.region ?? (isElsewhere ? undefined : readPlace(own).regions[project.name]);
        const api = connect(cloudRef({ ...project, region }));
        const { id: projectId } = await api.getProject();
        survey.projectIds.set(project.name, projectId);
        for (const { id } of await api.listServers()) survey.ids.add(id);
        // Nova's list leaves out the servers of a cell that is down, but a request for one of them fails.
        const isRecorded = recorded?.outputs?.["projectId"] === projectId;
        for (const [host, { id }] of isRecorded ? readMachines(own) : []) {
            const isUnlisted =
                !survey.ids.has(id) && instances.some((one) => one.host === host && one.project === project.name);
            if (isUnlisted && isPresent(await api.getServer(id))) survey.ids.add(id);
        }
        if (instances.some((instance) => instance.project === project.name && instance.dataVolume !== undefined))
            for (const { id } of await api.listVolumes()) survey.ids.add(id);
    }
    return survey;
}

const namesOtherProject = (recorded: unknown, declared: unknown): boolean =>
    ["cloud", "authUrl", "tenant", "tenantName", "region"].some((key) => {
        const value = asString(asObject(declared)[key]);
        return value !== "" && value !== asObject(recorded)[key];
    });

export interface LeftProject {
    readonly name: string;
    /** Its resources and their providers. */
    readonly urns: readonly string[];
    /** False if only the credentials lead elsewhere, which may be a mistake. */
    readonly isIntended: boolean;
}

function judgeProject({ plan }: RescueSite, name: string, children: Resources, cloud: CloudSurvey): LeftProject[] {
    const used = children.filter(({ type }) => type.startsWith("openstack:"));
    const urns = [...children.map(({ urn }) => urn), ...used.map(providerUrn)];
    const declared = plan.openstack?.projects.find((project) => project.name === name);
    const { projectId, region, cloud: ref } = resourcesOf(children, "CloudProject")[0]?.inputs ?? {};
    if (declared === undefined) return [{ name, urns, isIntended: true }];
    if (region && declared.region && region !== declared.region) return [{ name, urns, isIntended: true }];
    if (projectId !== undefined)
        return projectId === cloud.projectIds.get(name)
            ? []
            : [{ name, urns, isIntended: namesOtherProject(ref, cloudRef(declared)) }];
    // Early versions recorded no id.
    const { inputs } = children.find(({ type }) => type === PROVIDER) ?? {};
    const isOther = inputs && namesOtherProject({ ...inputs, tenant: inputs["tenantName"] }, declared);
    return isOther === true ? [{ name, urns, isIntended: true }] : [];
}

/** For a program that creates the site's machines itself. */
function findLeftProviders({ plan, recorded }: RescueSite, resources: Resources): LeftProject[] {
    if (recorded === undefined || plan.openstack !== undefined) return [];
    return listFoundation({ name: recorded.name, resources }).flatMap(({ type, urn, inputs }) => {
        const declared = recorded.resources.find((other) => withoutStack(other.urn) === withoutStack(urn));
        const isLeft = type === PROVIDER && namesOtherProject(inputs, declared?.inputs);
        return isLeft ? { name: nameOf(urn), urns: [urn], isIntended: true } : [];
    });
}

/** The projects that the site has left. One that still shows a recorded machine is the same under another name. */
export function findLeftProjects(site: RescueSite, resources: Resources, cloud: CloudSurvey): LeftProject[] {
    const projects = selectSiteResources(site.recorded?.name, resources)
        .filter(({ type }) => type === "pulumi-mesos:openstack:Project")
        .flatMap((project) => {
            const children = resources.filter(({ parent }) => parent === project.urn);
            return children.length === 0 ? [] : judgeProject(site, localName(project), children, cloud);
        })
        .filter(({ urns }) => !resources.some((one) => cloud.ids.has(one.id ?? "") && urns.includes(providerUrn(one))));
    return [...projects, ...findLeftProviders(site, resources)];
}
