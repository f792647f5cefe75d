/** What must precede data and services: restic, new secrets, new and renewed certificates, and setup steps, which may mount disks. */
import { qualifyName } from "../../site/deployed/record";
import { listServices } from "../../site/plan/services";
import { listSetupSections } from "../../site/plan/setup";
import { findResource, type StackState } from "../../stack/pulumiStack";
import { AUTHORITY, CERTIFICATE, hasValidAuthority, listExpiredCertificates } from "./expiredCertificates";
import { type ReachableServices, selectTargets } from "./reachable";
import type { RescueContext, RescueSite } from "../rescue/site";

const SECRET = "mesos:index:GeneratedSecret";
/** A host or pool with a new name may have a new component, without which its services cannot be created. */
const COMPONENTS = "pulumi-mesos:*:*";

export const describeChanges = (changes: number): string => `${changes} resources changed`;

/** @returns patterns for the secrets that are newer than Pulumi's state */
const listNewSecrets = ({ plan, recorded }: RescueSite, { resources }: StackState): string[] =>
    plan.secrets
        .filter(({ given }) => given !== true)
        .map(({ name }) => qualifyName(recorded?.name, name))
        .filter((name) => findResource(resources, SECRET, name) === undefined)
        .map((name) => `**${SECRET}::${name}`);

/** As after `adopt`, if the stack file has since lost the adopted certificates. */
const lacksCertificate = ({ plan, recorded }: RescueSite, { resources }: StackState): boolean =>
    (plan.certificates?.servers ?? []).some(
        ({ name }) => findResource(resources, CERTIFICATE, qualifyName(recorded?.name, name)) === undefined,
    );

/**
 * @param only names of hosts. @default - all
 * @returns whether setup steps may have run
 */
export async function prepareHosts(
    { site, stack, progress }: RescueContext,
    state: StackState,
    services: ReachableServices,
    only?: readonly string[],
): Promise<boolean> {
    const isChosen = (host: string): boolean => !services.silentHosts.includes(host) && (only?.includes(host) ?? true);
    const patternFor = (type: string, name: string): string => `**${type}::${qualifyName(site.recorded?.name, name)}`;
    const withSteps = new Set(listSetupSections(site.site).flatMap(({ hosts }) => hosts.filter(isChosen)));
    const tools = site.plan.services.dataBackup.filter(({ host }) => isChosen(host));
    // A pattern among the recorded ones has a new parent.
    const hasNew =
        services.targets.length > services.recorded.length || services.recorded.some((urn) => urn.startsWith("**"));
    const hasExpired = only === undefined && listExpiredCertificates(state.resources).length > 0;
    const needsCertificates = hasNew || hasExpired || lacksCertificate(site, state);
    const newSecrets = listNewSecrets(site, state);
    // The restore of a whole site installs restic together with ZooKeeper.
    const needsTools = tools.length > 0 && only !== undefined;
    if (withSteps.size === 0 && !needsCertificates && !needsTools && newSecrets.length === 0) return false;
    const inspected = listServices(site.plan).filter(
        (spec) => withSteps.has(spec.host) || tools.some(({ host }) => host === spec.host),
    );
    // A valid authority takes no step of its own renewal here: hosts that are down would miss it.
    const certificateTypes = hasValidAuthority(state.resources) ? [CERTIFICATE] : [AUTHORITY, CERTIFICATE];
    const targets = [
        patternFor(COMPONENTS, "**"),
        ...newSecrets,
        ...(needsCertificates ? certificateTypes.map((type) => patternFor(type, "*")) : []),
        ...Array.from(withSteps, (host) => patternFor("command:local:Command", `${host}/*`)),
        ...selectTargets(site, services.targets, tools),
    ];
    const prepare = async (): Promise<number> => {
        await stack.refreshResources(selectTargets(site, services.recorded, inspected));
        return stack.repairResources(targets);
    };
    return (await progress.runStep("hosts prepared", prepare, describeChanges)) > 0 && withSteps.size > 0;
}
