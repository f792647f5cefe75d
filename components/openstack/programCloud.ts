/** What a program's hosts add to the section `openstack`: their providers, and ports whose addresses Neutron assigns. */
import type * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import { readRunContext } from "../../common/runContext";
import { checkCloud } from "../../provider/sdk";
import { HOST_COMPONENTS } from "../../site/deployed/resources";
import { siteMark } from "../../site/plan/cloudNames";
import type { SiteDeclaration } from "../../schema/declaration";
import type { DeclaredHost } from "../shared/host";
import { resolveOutput } from "../shared/outputs";
import { hasEngine, oncePerRun, readOwnResources } from "../shared/ownState";
import { scopedName } from "../shared/scope";
import type { WithInputs } from "../site/inputs";

type Section = WithInputs<NonNullable<SiteDeclaration["openstack"]>>;

/** The section [`openstack`](../../docs/reference.md#openstack). Projects whose hosts have a provider are left out. */
export type CloudSettings = Omit<Section, "projects"> & Partial<Pick<Section, "projects">>;

export interface ProgramCloud {
    /** The section, with the projects of the providers. */
    readonly openstack: unknown;
    /** The entries under `hosts` that have changed. */
    readonly hosts: Readonly<Record<string, object>>;
    /** By project. */
    readonly providers: ReadonlyMap<string, openstack.Provider>;
    /** By host. */
    readonly ports: ReadonlyMap<string, openstack.networking.Port>;
}

type HostFields = Partial<Record<"project" | "zone" | "address", pulumi.Input<string>>>;

const DEFAULT_PROJECT = "main";

const refuse = ({ declaration }: DeclaredHost, fault: string, fix: string): pulumi.RunError =>
    new pulumi.RunError(`${declaration.title} ${fault}\n  fix: ${fix}`);

const readText = (input: pulumi.Input<string> | undefined): Promise<string | undefined> =>
    resolveOutput(pulumi.output(input));

/** The plugin `mesos` asks the same project. To a preview, a setting that the provider lacks looks unknown. */
async function describeProject({ cloud, authUrl, tenantName, region }: openstack.Provider): Promise<object> {
    const ifSet = async (setting: pulumi.Output<string | undefined>): Promise<object | undefined> =>
        (await resolveOutput(setting)) ? setting : undefined;
    const named = await ifSet(cloud);
    return {
        cloud: named,
        authUrl: named ? undefined : await ifSet(authUrl),
        tenant: await ifSet(tenantName),
        region: await ifSet(region),
    };
}

function requireCurrentPlugin(host: DeclaredHost, provider: openstack.Provider): void {
    const { __version: version = "" } = provider as { __version?: string };
    const isSubstituted = readRunContext().substitutes?.includes(`openstack ${version.replace(/^v/, "")}`) === true;
    if (hasEngine() && /^v?[0-4]\./.test(version) && !isSubstituted)
        throw refuse(
            host,
            `has a provider of version ${version}, but needs 5 or later`,
            'give the provider the option version: "5.4.0"',
        );
}

/** The address that Neutron has assigned in an earlier run. The host's component keeps it, even if the port is lost. */
async function findAssignedAddress({ component }: DeclaredHost): Promise<string | undefined> {
    const [resources, own] = [readOwnResources(), await readText(component?.urn)];
    const recorded = resources instanceof Error ? undefined : resources.find(({ urn }) => urn === own);
    return HOST_COMPONENTS.read(recorded)?.outputs.assignedAddress || undefined;
}

async function isForeign(provider: openstack.Provider, networkId: string): Promise<boolean> {
    const { foreignNetworks = [] } = await checkCloud({
        project: DEFAULT_PROJECT,
        cloud: (await resolveOutput(pulumi.output(await describeProject(provider)))) ?? {},
        machines: [],
        surroundings: { networks: [], subnets: [], routers: [], securityGroups: [] },
        networks: [networkId],
    });
    return foreignNetworks.length > 0;
}

/** The answers of {@link isForeign}, by provider and network. */
const foreignAnswers = oncePerRun(() => new Map<string, boolean>());

/**
 * A lost port gets its address back, except in another project's network, where Neutron refuses that. The state cannot tell whether
 * the port is lost: the engine saves the result of `--refresh` only with the first change.
 */
async function findAddressToKeep(
    host: DeclaredHost,
    provider: openstack.Provider,
    network: pulumi.Input<string>,
): Promise<string | undefined> {
    const [address, id] = [await findAssignedAddress(host), await readText(network)];
    if (address === undefined || id === undefined) return address;
    const [answers, key] = [foreignAnswers(), [await readText(provider.urn), id].join(" ")];
    if (!answers.has(key)) answers.set(key, await isForeign(provider, id));
    return answers.get(key) === true ? undefined : address;
}

/**
 * The plan needs the address, so this port comes before the site's own resources. It gets its security groups later.
 *
 * @returns undefined if it needs the site's provider or network; the site then creates it
 */
async function createPort(
    host: DeclaredHost,
    { networks, failureDomains }: CloudSettings,
    cluster: pulumi.Input<string>,
): Promise<openstack.networking.Port | undefined> {
    const { name, component: parent, declaration } = host;
    const { zone, address }: HostFields = declaration.fields;
    const choose = <T>(all: Readonly<Record<string, T>>, key: string | undefined): T | undefined =>
        all[key ?? Object.keys(all).join()];
    const domain = choose(failureDomains, await readText(zone));
    const network = choose(networks, await readText(domain?.network));
    const subnetId = domain?.subnet ?? network?.subnet;
    const provider = declaration.provider as openstack.Provider | undefined;
    if (provider === undefined || network?.id === undefined) {
        if ((await findAssignedAddress(host)) === undefined) return undefined;
        throw refuse(
            host,
            "has a port that was created with the program's provider",
            "give the host the option `provider` again, and a `zone` whose network has an `id`",
        );
    }
    const ipAddress = address ?? (await findAddressToKeep(host, provider, network.id));
    // Loaded only when it is needed: the OpenStack SDK takes most of the time that a program needs to start.
    // oxlint-disable-next-line typescript/no-require-imports
    const { networking } = require("@pulumi/openstack") as typeof openstack;
    return new networking.Port(
        scopedName(parent, `${name}-port`),
        {
            name,
            description: pulumi.output(cluster).apply(siteMark),
            networkId: network.id,
            fixedIps: (ipAddress ?? subnetId) === undefined ? undefined : [{ ipAddress, subnetId: subnetId ?? "" }],
        },
        { parent, provider, ignoreChanges: address === undefined ? ["fixedIps"] : [] },
    );
}

/** @throws {pulumi.RunError} */
export async function completeCloud(
    section: unknown,
    declared: readonly DeclaredHost[],
    cluster: pulumi.Input<string>,
): Promise<ProgramCloud> {
    const settings: CloudSettings = {
        networks: {},
        failureDomains: {},
        images: {},
        keyPairs: {},
        ...(section as object | undefined),
    };
    const projects: Record<string, object> = { ...settings.projects };
    const hosts: Record<string, object> = {};
    const providers = new Map<string, openstack.Provider>();
    const ports = new Map<string, openstack.networking.Port>();
    for (const host of declared.filter(({ component }) => component !== undefined)) {
        const fields: HostFields = { ...host.declaration.fields };
        hosts[host.name] = fields;
        const provider = host.declaration.provider as openstack.Provider | undefined;
        if (provider !== undefined) {
            const project = (await readText(fields.project)) ?? DEFAULT_PROJECT;
            if (project in projects && providers.get(project) !== provider)
                throw refuse(
                    host,
                    `has a provider, but its project "${project}" is already defined by ${providers.has(project) ? "another one" : "`openstack.projects`"}`,
                    "define each project once, or give the host another `project`",
                );
            requireCurrentPlugin(host, provider);
            providers.set(project, provider);
            projects[project] ??= await describeProject(provider);
            fields.project = project;
        }
        if (fields.address === undefined || (await findAssignedAddress(host)) !== undefined) {
            const port = await createPort(host, settings, cluster);
            if (port === undefined) continue;
            ports.set(host.name, port);
            fields.address ??= port.allFixedIps.apply((all: string[] | undefined) =>
                all?.find((one) => !one.includes(":")),
            ) as pulumi.Output<string>;
        }
    }
    return { openstack: providers.size === 0 ? section : { ...settings, projects }, hosts, providers, ports };
}
