/** Makes sure that a rehearsal has a stack, hosts and projects of its own, before anything connects to them. */
import { lookup } from "node:dns/promises";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { parseDocument } from "yaml";
import { HttpOpenStack } from "../../../clients/openstack/client";
import { shortStackName } from "../../../clients/pulumiProject";
import { parseExport, type RecordedResource } from "../../../clients/pulumiState";
import { UserError } from "../../../common/errors";
import { asObject, asString } from "../../../common/json";
import { formatNames } from "../../../common/wording";
import { hostUses } from "../../../site/checks/hostUses";
import { expandHosts } from "../../../site/plan/hosts";
import { REHEARSAL_DROPPED, REHEARSAL_KEY } from "../../../site/plan/rehearsal";
import type { SiteConfig } from "../../../site/schema";
import { listItems } from "../../../stack/declaredWork";
import { stackNameOf } from "../../../stack/stateEdit";
import { readWork } from "../catchUp/compare";
import { resourcesOf } from "../catchUp/evidence";
import type { Connect } from "../../adopt/adoptMachines";
import { listRecordedHosts } from "../place/move";
import { leaveOldPlace } from "../place/newPlace";
import { NO_CLOUD, surveyCloud } from "../place/projects";
import type { RestoreOptions } from "../restorePlan";
import { requirePlan } from "../../../stack/location";
import type { RescueContext, RescueSite } from "../../rescue/site";
import { requireIdleHosts } from "./idleHosts";

type Resources = readonly RecordedResource[];

function refuse(problem: string, fix: string): never {
    throw new UserError(`nothing was changed: ${problem}\n  fix: ${fix}`);
}

async function withResolved(address: string): Promise<string[]> {
    const found = await lookup(address, { all: true }).catch(() => []);
    return [address, ...found.map((one) => one.address)];
}

/** Masters redirect frameworks to the leader's host name, and Marathon checks tasks at their agent's. */
async function requireOwnHostnames(site: SiteConfig, taken: ReadonlySet<string>): Promise<void> {
    const uses = hostUses(site).filter(({ role }) => role === "mesosMaster" || role === "mesosAgent");
    const announced = new Set(uses.map(({ host }) => host));
    const hosts = [...expandHosts(site).hosts.values()].filter(({ name }) => announced.has(name));
    const found = await Promise.all(
        hosts.map(async ({ hostname, address }) =>
            (await withResolved(hostname)).some((one) => one !== address && taken.has(one)) ? [hostname] : [],
        ),
    );
    const shared = found.flat();
    if (shared.length > 0)
        refuse(
            `the copy would announce host names that lead to the original site: ${formatNames(shared)}`,
            "set `hostname: address` on these hosts, or the spare hosts' own names",
        );
}

/** @throws {UserError} if the address or the host name of one of the copy's hosts leads to the original */
export async function requireOwnHosts(site: SiteConfig, original: Resources): Promise<void> {
    const bastions = original.map(({ inputs }) =>
        asString(asObject(asObject(inputs?.["connection"])["jump"])["address"]),
    );
    const recorded = new Set([...listRecordedHosts(original).flatMap(({ addresses }) => addresses), ...bastions]);
    const taken = new Set((await Promise.all([...recorded].filter(Boolean).map(withResolved))).flat());
    const shared: string[] = [];
    // A new machine gets no address that is in use, and a private network may repeat the original's.
    for (const { name, address, vm } of expandHosts(site).hosts.values())
        if (vm === undefined && (await withResolved(address)).some((one) => taken.has(one)))
            shared.push(`${name} at ${address}`);
    if (shared.length > 0)
        refuse(
            `these hosts belong to the original site: ${formatNames(shared)}`,
            "give them the addresses of spare hosts, or remove them",
        );
    await requireOwnHostnames(site, taken);
}

async function requireOwnProjects(site: RescueSite, original: Resources, connect: Connect): Promise<void> {
    const { projectIds, ids } = await surveyCloud(site, [], connect);
    const used = resourcesOf(original, "CloudProject").map(({ inputs }) => inputs?.["projectId"]);
    if ([...projectIds.values()].some((id) => used.includes(id)) || original.some(({ id = "" }) => ids.has(id)))
        refuse(
            "the copy would be in an OpenStack project of the original site",
            "name a spare project in openstack.projects",
        );
}

/**
 * @param context with the site as a rehearsal
 * @throws {UserError} if the copy could touch the original
 */
export async function admitRehearsal(
    context: RescueContext,
    options: RestoreOptions,
    connect: Connect = (cloud) => new HttpOpenStack(cloud),
): Promise<void> {
    const original = parseExport((await options.openParts(["pulumi"])).pulumi?.state ?? "{}");
    const state = await context.stack.exportState();
    const isMarked = requirePlan({ ...context.site, rehearsal: undefined }).site.rehearsal !== undefined;
    const name = shortStackName(context.site.stack);
    if (stackNameOf(original) === name || (state !== undefined && !isMarked))
        refuse(
            `a rehearsal needs a new stack, and ${name} is in use`,
            `copy its file to Pulumi.drill.yaml, declare spare hosts there, and run with -s drill`,
        );
    const site =
        (state === undefined && (await options.readEdited?.(leaveOldPlace(context.site, NO_CLOUD)))) || context.site;
    const declared = listItems(readWork(site, [])).map(({ id }) => id);
    const unknown = site.site.rehearsal?.apps.find((id) => !declared.includes(id));
    if (unknown !== undefined)
        refuse(`the site declares no app or pod ${unknown}`, "name it by its full id, as pulumi-mesos plan lists it");
    await requireOwnHosts(site.site, original);
    await requireOwnProjects(site, original, connect);
    // The backup does not know the hosts that the original has gained since.
    if (state === undefined) await requireIdleHosts(site.plan);
    for (const { code, message } of site.plan.warnings)
        if (code === REHEARSAL_DROPPED) context.progress.conclude(message);
}

/** In the stack file, so that every later command treats the site as a copy too. */
export function markAsRehearsal({ file, recorded, site: { rehearsal } }: RescueSite): void {
    const document = parseDocument(existsSync(file) ? readFileSync(file, "utf8") : "");
    if (recorded === undefined) {
        const key = Object.keys(asObject(asObject(document.toJS())["config"])).find((name) => /(^|:)site$/.test(name));
        document.setIn(["config", key, "rehearsal"], document.createNode(rehearsal, { flow: true }));
    } else document.setIn(["config", REHEARSAL_KEY], JSON.stringify(rehearsal));
    writeFileSync(file, document.toString({ lineWidth: 0 }));
}
