/**
 * Adopts a running site whose Pulumi state is lost: a new stack gets the secrets that are on the hosts. Its first `pulumi up` then finds
 * everything as planned.
 */
import { HttpOpenStack } from "../../clients/openstack/client";
import { formatCommand } from "../../common/commandText";
import { UsageError, UserError } from "../../common/errors";
import { ownConfigKey } from "../../site/deployed/record";
import { adoptedCertificatesKey, formerAuthoritiesKey, privateKeySecret } from "../../site/plan/certificates";
import { executorKeySecret } from "../../site/plan/principals";
import { dataSecret, listDataSets } from "../../site/services/backup/dataSets";
import { listServices } from "../../site/plan/services";
import { KEY_SEED } from "../../site/services/backup/storeAccess";
import type { SitePlan } from "../../site/plan/types";
import { findSecretTraits } from "../../site/workloads/traits";
import { holdMachines } from "../../stack/lock/hold";
import type { StackState } from "../../stack/pulumiStack";
import { adoptMachines } from "./adoptMachines";
import { collectCertificates, type FoundSecrets, readHostSecrets, selectSecrets } from "../rescue/hostSecrets";
import { sharePaths } from "../rescue/owners";
import { hasUnknowns, type RescueContext } from "../rescue/site";

type Contexts = readonly [RescueContext, ...RescueContext[]];

/**
 * @param contexts one for each site of the stack
 * @param preferredHosts decide where hosts have different secrets; the first that has one counts
 * @param canDiscard replaces a state that the stack has
 * @throws {UserError} when the stack has a state, or not everything can be found; nothing is changed then
 */
export async function adoptSites(
    contexts: Contexts,
    preferredHosts: readonly string[],
    canDiscard = false,
): Promise<void> {
    const { site, stack, progress } = contexts[0];
    const former = await requireAdoptable(contexts, preferredHosts, canDiscard);
    if (former !== undefined) await stack.discardState();
    try {
        for (const context of contexts) {
            const connectedSite = await adoptMachines(context, (cloud) => new HttpOpenStack(cloud));
            await holdMachines(connectedSite, () => adoptSecrets({ ...context, site: connectedSite }, preferredHosts));
        }
    } catch (error) {
        // The next run finds the machines again.
        if (former !== undefined) await stack.importState(former.text);
        else if ((await stack.exportState()) !== undefined) await stack.discardState();
        throw error;
    }
    progress.log(
        `next: pulumi-mesos preview -s ${site.stack} --diff, then up: services that run as planned are not changed`,
    );
}

/** Reports what {@link adoptSites} would do, or fails as it would. */
export async function checkAdoption(
    contexts: Contexts,
    preferredHosts: readonly string[],
    canDiscard = false,
): Promise<void> {
    const { progress } = contexts[0];
    if (contexts.some(({ site }) => site.plan.openstack !== undefined || hasUnknowns(site)))
        throw new UsageError(
            "nothing was changed: adopt --check cannot inspect virtual machines, whose host keys are known only once a stack records them",
        );
    const former = await requireAdoptable(contexts, preferredHosts, canDiscard);
    if (former !== undefined) progress.log(`would discard a state with ${former.resources.length} resources`);
    for (const context of contexts) await describeSecrets(context, preferredHosts);
    progress.log("nothing was changed: --check");
}

async function describeSecrets(context: RescueContext, preferredHosts: readonly string[]): Promise<void> {
    const { site, progress } = context;
    const { found, secrets, outdatedHosts } = await findSecrets(context, preferredHosts);
    progress.log(`would create the stack ${site.stack}, and save ${secrets.size} secrets in ${site.file}, encrypted`);
    if (outdatedHosts.length > 0)
        progress.log(
            `would give the selected passwords access in ZooKeeper; these hosts have other secrets: ${outdatedHosts.join(", ")}`,
        );
    const { servers, authorities } = collectCertificates(site.plan, found);
    if (authorities !== "") progress.log(`would save the certificates of ${Object.keys(servers).length} servers`);
}

/** @returns the state to discard, if there is one */
async function requireAdoptable(
    contexts: Contexts,
    preferredHosts: readonly string[],
    canDiscard: boolean,
): Promise<StackState | undefined> {
    const { site, stack } = contexts[0];
    requireSecretsOn(preferredHosts, contexts);
    const state = await stack.exportState();
    if (state !== undefined && !canDiscard)
        throw new UserError(
            `the stack ${site.stack} has a state: there is nothing to adopt, ${formatCommand("up")} continues from it\n  fix: if this state was created after the original state was lost, replace it, which changes neither hosts nor clouds: pulumi-mesos adopt -s ${site.stack} --discard-state`,
        );
    return state;
}

function requireSecretsOn(preferredHosts: readonly string[], contexts: Contexts): void {
    const services = contexts
        .flatMap(({ site }) => listServices(site.plan))
        .filter(({ files }) => Object.values(files).some(({ secrets }) => secrets.length > 0));
    const hosts = new Set(services.map(({ host }) => host));
    for (const host of preferredHosts)
        if (!hosts.has(host))
            throw new UserError(
                `--as-on ${host}: this host has no secrets; hosts with secrets: ${[...hosts].sort().join(", ")}`,
            );
}

/** The first word of the names of a section's certificates, and a unit whose secrets show that its servers are installed. */
const TLS_SECTIONS = [
    { section: "zookeeper", kind: "zookeeper", unit: "mesos-master" },
    { section: "masters", kind: "mesos", unit: "mesos-master" },
    { section: "marathon", kind: "marathon", unit: "marathon" },
    { section: "metronome", kind: "metronome", unit: "metronome" },
] as const;

/** Without a state, the next `up` would turn TLS on at once, and servers would refuse each other and their clients. */
function refusePlainServers({ certificates }: SitePlan, found: FoundSecrets): void {
    const units = new Set([...found.values()].flat().map(({ service }) => service));
    const plain = TLS_SECTIONS.filter(({ kind, unit }) => {
        const planned = certificates?.servers.filter(({ name }) => name.startsWith(`${kind}-`)) ?? [];
        return units.has(unit) && planned.length > 0 && !planned.some(({ name }) => found.has(privateKeySecret(name)));
    }).map(({ section }) => section);
    if (plain.length > 0)
        throw new UserError(
            `nothing was changed: no host that answers has a certificate for ${plain.join(", ")}\n  fix: if these services run without TLS, write \`tls: false\` in each of these sections, and turn TLS on later (docs/runbooks/tls.md)`,
        );
}

/** Reads every secret from the hosts, or else from the stack file. */
async function findSecrets({ site, stack, progress }: RescueContext, preferredHosts: readonly string[]) {
    const { found, errors } = await progress.runStep("secrets read from the hosts", () => readHostSecrets(site.plan));
    refusePlainServers(site.plan, found);
    const names = site.plan.secrets.map(({ name }) => name);
    const { values, missing, conflicts, outdatedHosts } = selectSecrets(names, found, preferredHosts);
    const secrets = new Map(values);
    for (const name of missing) {
        const value = await stack.readConfigSecret(name);
        if (value !== undefined) secrets.set(name, value);
    }
    // Data that no entry names may never have been saved.
    const implied = listDataSets(site.site).flatMap(({ name, isImplied }) => (isImplied ? dataSecret(name) : []));
    const mayBeAbsent = (name: string): boolean =>
        implied.includes(name) || findSecretTraits(name)?.mayBeAbsent === true;
    const isNew = (name: string): boolean => name === KEY_SEED || (errors.length === 0 && mayBeAbsent(name));
    const unknown = missing.filter((name) => !secrets.has(name) && !isNew(name));
    if (unknown.length + conflicts.length > 0)
        throw new UserError(explainMissingSecrets(site.stack, unknown, conflicts, errors));
    return { names: names.filter((name) => secrets.has(name)), found, values, secrets, outdatedHosts };
}

async function adoptSecrets(context: RescueContext, preferredHosts: readonly string[]): Promise<void> {
    const { site, stack, progress } = context;
    const { names, found, values, secrets, outdatedHosts } = await findSecrets(context, preferredHosts);
    await progress.runStep(
        "permissions in ZooKeeper",
        () => sharePaths(site, found, values),
        (paths) => (paths.length === 0 ? "unchanged" : `extended to the selected passwords: ${paths.join(", ")}`),
    );
    await progress.runStep(
        "secrets saved in the new stack, encrypted",
        async () => {
            await stack.selectOrCreate();
            for (const name of names)
                await stack.setSecret(ownConfigKey(site.recorded?.name, name), secrets.get(name) ?? "");
        },
        () => `${names.length} secrets in ${site.file}`,
    );
    if (outdatedHosts.length > 0)
        progress.log(`these hosts have other secrets, which the next up replaces: ${outdatedHosts.join(", ")}`);
    if (found.get(executorKeySecret)?.some(({ value }) => value !== secrets.get(executorKeySecret)))
        progress.log(`the next up drains the agents that have a different ${executorKeySecret}`);
    await adoptCertificates(context, found);
}

function explainMissingSecrets(
    stackName: string,
    unknown: readonly string[],
    conflicts: readonly string[],
    errors: readonly string[],
): string {
    const lines = [...unknown.map((name) => `${name}: on no host`), ...conflicts, ...errors];
    if (unknown.length > 0)
        lines.push(
            `fix: bring the hosts with these secrets back, or set them yourself: ${formatCommand("config set", stackName)} --secret NAME`,
        );
    if (conflicts.length > 0)
        lines.push(
            `fix: hosts have different values, separated by "|", because a rotation was interrupted. Use --as-on HOST to choose the host whose values to keep, and name a second host for any secrets that the first does not have. Prefer the leading master and the leading server of a scheduler; the next up changes the other hosts`,
        );
    return `nothing was changed: not all secrets can be read from the hosts\n  ${lines.join("\n  ")}`;
}

/** Saves the certificates of the site's lost authority, so that hosts stay trusted until a new authority replaces it. */
async function adoptCertificates({ site, stack, progress }: RescueContext, found: FoundSecrets): Promise<void> {
    const { servers, authorities } = collectCertificates(site.plan, found);
    if (authorities === "") return;
    await progress.runStep(
        "certificates of the lost authority saved",
        async () => {
            await stack.setConfig(ownConfigKey(site.recorded?.name, formerAuthoritiesKey), authorities);
            await stack.setSecret(ownConfigKey(site.recorded?.name, adoptedCertificatesKey), JSON.stringify(servers));
        },
        () => `${Object.keys(servers).length} of ${site.plan.certificates?.servers.length ?? 0} servers`,
    );
    progress.log("a new certificate authority replaces the lost one over three runs: docs/runbooks/secrets.md#adopted");
}
