/** Asks an OpenStack project, host by host, which machines it has lost and which it would refuse. */
import { type Flavor, isPresent, type OpenStack, type Server, type Usage } from "../../clients/openstack/client";
import type { CloudRef } from "../../clients/openstack/credentials";
import { lookUp } from "../../common/lookup";
import { siteMark } from "../../site/plan/cloudNames";
import { giveUpHost } from "../gate/consent";
import { type Obstacle, replacementTerms } from "../gate/machines";
import type { PluginFunction } from "../resources/resource";
import { findMissingPart } from "./checkCloud";
import { type MachineReferences, readReferences } from "./cloudReferences";

export interface SurveyedHost extends Pick<MachineReferences, "zone" | "bootVolumeType"> {
    readonly name: string;
    readonly flavor: string;
    /** Id of the image for its next instance. @default - it has yet to be looked up */
    readonly image?: string;
    /** The state has it as a member of an elastic pool. */
    readonly isMember: boolean;
    /** Of its instance. @default - the state has none */
    readonly id?: string;
}

export interface SurveyArgs {
    readonly cloud: CloudRef;
    readonly cluster: string;
    /** The project that the state has. With the credentials of another, every machine would seem deleted. */
    readonly identity?: { readonly id: string; readonly region: string };
    readonly hosts: readonly SurveyedHost[];
}

/** Has only what the cloud has confirmed: a request that fails adds nothing. */
export interface HostFindings {
    readonly name: string;
    /** For a member without a usable machine. */
    readonly loss?: { readonly reason: string; readonly hasFailed: boolean };
    /** Why it would get no new machine. */
    readonly refusal?: Obstacle;
    readonly isZoneDown: boolean;
}

export interface Survey {
    readonly flavors: readonly Flavor[];
    readonly usage: Readonly<Record<string, Usage>>;
    readonly hosts: readonly HostFindings[];
}

const IMAGE_FIX =
    "raise the image's `generation`; with `keepOldImages` in the pool's `autoscale`, only new machines get the new image";

async function findLosses(api: OpenStack, args: SurveyArgs): Promise<Map<string, HostFindings["loss"]>> {
    const { identity, cluster } = args;
    const members = args.hosts.filter(({ isMember }) => isMember);
    if (members.length === 0) return new Map();
    const [{ id: projectId, region = "" }, servers] = await Promise.all([api.getProject(), api.listServers()]);
    if (projectId !== identity?.id || region !== identity.region) return new Map();
    const own = servers.filter(({ metadata }) => metadata["pulumi-mesos-site"] === siteMark(cluster));
    // Nova's list silently leaves out the servers of a cell that is down, but a request for one of them fails.
    const findServer = async ({ name, id }: SurveyedHost): Promise<Server | undefined> =>
        servers.find((server) => server.id === id) ??
        own.find((server) => server.name === name) ??
        (id === undefined ? undefined : api.getServer(id));
    async function findLoss(host: SurveyedHost): Promise<HostFindings["loss"]> {
        const server = await lookUp(findServer(host));
        if (server.kind === "unknown") return undefined;
        if (!isPresent(server.value)) return { reason: "Nova has no such machine", hasFailed: false };
        const fault = server.value.fault?.message?.split("\n")[0]?.trim() ?? "no reason given";
        return server.value.status === "ERROR" ? { reason: `Nova reports: ${fault}`, hasFailed: true } : undefined;
    }
    return new Map(await Promise.all(members.map(async (host) => [host.name, await findLoss(host)] as const)));
}

async function findMissingImages(api: OpenStack, { hosts }: SurveyArgs): Promise<Set<string>> {
    const ids = [...new Set(hosts.flatMap(({ image }) => image ?? []))];
    const answers = await Promise.all(ids.map((id) => lookUp(api.hasImage(id))));
    return new Set(ids.filter((_, index) => answers[index]?.kind === "known" && !answers[index].value));
}

/** @throws {Error} when flavors or quotas cannot be read */
export async function surveyProject(api: OpenStack, args: SurveyArgs): Promise<Survey> {
    const [flavors, usage, losses, missingImages, references] = await Promise.all([
        api.listFlavors(),
        api.getUsage(),
        lookUp(findLosses(api, args)),
        findMissingImages(api, args),
        readReferences(api, args.hosts),
    ]);
    const parts = { missingImages, flavors: new Map(flavors.map((flavor) => [flavor.name, flavor])) };
    const hosts = args.hosts.map((host): HostFindings => {
        const reason = findMissingPart(host, parts);
        const fix = missingImages.has(host.image ?? "") ? IMAGE_FIX : "declare a flavor that exists";
        return {
            name: host.name,
            loss: losses.kind === "known" ? losses.value.get(host.name) : undefined,
            refusal: reason === undefined ? references.findMissing(host) : { reason, fix },
            isZoneDown: references.findMissing({ zone: host.zone }) !== undefined,
        };
    });
    return { flavors, usage, hosts };
}

/** For a program. It also tells the gate, because a deletion gets only the inputs of the last run. */
export function surveyCloud(connect: (cloud: CloudRef) => OpenStack): PluginFunction {
    return async (properties) => {
        const args = properties as unknown as SurveyArgs;
        const survey = await lookUp(Promise.resolve().then(() => surveyProject(connect(args.cloud), args)));
        if (survey.kind === "unknown") return {};
        for (const [index, { name, loss, refusal, isZoneDown }] of survey.value.hosts.entries()) {
            const { id = "", isMember = false } = args.hosts[index] ?? {};
            if (isMember && (loss !== undefined || isZoneDown)) giveUpHost(args.cluster, name);
            const terms = replacementTerms.get(id);
            if (terms !== undefined) replacementTerms.set(id, { ...terms, obstacle: terms.obstacle ?? refusal });
        }
        return { survey: survey.value } as unknown as Awaited<ReturnType<PluginFunction>>;
    };
}
