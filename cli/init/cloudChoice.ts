/** `init --cloud`: chooses zones, image, flavor, network and addresses from what a cloud offers. */
import type { CloudOffer, OfferedFlavor, OfferedImage, OfferedSubnet } from "../../clients/openstack/offer";
import { UserError } from "../../common/errors";
import { addressToNumber, numberToAddress } from "../../site/plan/addresses";
import { UsageError } from "../commandLine";
import { sortNames } from "../text";
import type { SiteAnswers } from "./answers";
import { DEFAULT_SYSTEM, type HostSystem } from "./distribution";

export const VIRTUAL_MASTERS = 3;
export const VIRTUAL_AGENTS = 2;

/** Names or ids from the command line. */
export interface CloudWishes {
    readonly image?: string;
    readonly flavor?: string;
    readonly network?: string;
}

export type NetworkChoice =
    | {
          readonly kind: "existing";
          readonly id: string;
          readonly name: string;
          readonly cidr: string;
          readonly addresses: readonly string[];
      }
    | { readonly kind: "private"; readonly external: string };

export interface CloudChoice {
    readonly zones: readonly string[];
    readonly image: OfferedImage;
    readonly flavor: OfferedFlavor;
    readonly network: NetworkChoice;
}

type Named = Pick<OfferedImage, "id" | "name">;

const imageNames: Readonly<Partial<Record<HostSystem, RegExp>>> = {
    debian11: /debian\D*11(?!\d)|bullseye/i,
    debian12: /debian\D*12(?!\d)|bookworm/i,
    ubuntu22: /ubuntu\D*22\.?04|jammy/i,
    ubuntu24: /ubuntu\D*24\.?04|noble/i,
};

function refuseChoice(problem: string, option: string, offered: readonly Named[]): never {
    const names = sortNames(offered.map(({ id, name }) => name || id)).join(", ");
    throw new UsageError(`${problem}; ${names === "" ? "the project has none" : `give ${option} one of: ${names}`}`);
}

function findNamed<Item extends Named>(option: string, wanted: string, offered: readonly Item[]): Item {
    const found = offered.filter(({ id, name }) => id === wanted || name === wanted);
    if (found.length > 1)
        throw new UsageError(
            `${option} "${wanted}" is ambiguous; give one of the ids: ${found.map(({ id }) => id).join(", ")}`,
        );
    return found[0] ?? refuseChoice(`${option} "${wanted}" is not available`, option, offered);
}

function chooseImage({ images }: CloudOffer, system: HostSystem): OfferedImage {
    const [newest] = images
        .filter(({ name }) => name !== null && imageNames[system]?.test(name) === true && !/arm64|aarch64/i.test(name))
        .sort((a, b) => b.created_at.localeCompare(a.created_at));
    return newest ?? refuseChoice(`no image is named like the system "${system}"`, "--image", images);
}

function chooseFlavor({ flavors }: CloudOffer): OfferedFlavor {
    const bySize = flavors.toSorted((a, b) => a.ram - b.ram || a.vcpus - b.vcpus || a.disk - b.disk);
    const chosen = bySize.find(({ vcpus, ram }) => vcpus >= 2 && ram >= 4096) ?? bySize.at(-1);
    return chosen ?? refuseChoice("a machine needs a flavor", "--flavor", flavors);
}

/** From the end, because routers and DHCP ports, which a project may not see, are at the start. */
function findFreeAddresses(subnet: OfferedSubnet, used: ReadonlySet<string>, count: number): string[] {
    const free: string[] = [];
    for (const { start, end } of subnet.allocation_pools) {
        const first = addressToNumber(start) ?? Infinity;
        for (let number = addressToNumber(end) ?? 0; number >= first && free.length < count; number--)
            if (!used.has(numberToAddress(number))) free.unshift(numberToAddress(number));
    }
    return free;
}

function chooseNetwork(offer: CloudOffer, { masters, agents }: SiteAnswers, wanted: string | undefined): NetworkChoice {
    const registered = [...masters, ...agents];
    const external = offer.networks.find((network) => network["router:external"] === true);
    // Masters and agents connect to each other, and registered hosts have no route into a private network.
    if (wanted === undefined && registered.length === 0 && external !== undefined)
        return { kind: "private", external: external.name };
    const subnetsOf = (id: string): OfferedSubnet[] => offer.subnets.filter((subnet) => subnet.network_id === id);
    const usable = offer.networks.filter(
        (network) => subnetsOf(network.id).length > 0 && (network.shared || network["router:external"] !== true),
    );
    const chosen = wanted ?? (usable.length === 1 ? usable[0]?.id : undefined);
    if (chosen === undefined)
        refuseChoice("the machines need a network that all other hosts can reach", "--network", usable);
    const { id, name } = findNamed("--network", chosen, usable);
    const count = VIRTUAL_AGENTS + (masters.length === 0 ? VIRTUAL_MASTERS : 0);
    const used = new Set([...offer.usedAddresses, ...registered]);
    for (const subnet of subnetsOf(id)) {
        const addresses = findFreeAddresses(subnet, used, count);
        if (addresses.length === count) return { kind: "existing", id, name, cidr: subnet.cidr, addresses };
    }
    throw new UsageError(`no subnet of the network ${name} has ${count} free addresses; give another --network`);
}

/** @throws {UsageError} with what the cloud offers, when an option is wrong or needed */
export function chooseFromCloud(
    offer: CloudOffer,
    answers: SiteAnswers,
    { image, flavor, network }: CloudWishes,
): CloudChoice {
    if (offer.zones.length === 0) throw new UserError("the cloud has no availability zone that is available");
    return {
        zones: offer.zones.slice(0, VIRTUAL_MASTERS),
        image:
            image === undefined
                ? chooseImage(offer, answers.system ?? DEFAULT_SYSTEM)
                : findNamed("--image", image, offer.images),
        flavor: flavor === undefined ? chooseFlavor(offer) : findNamed("--flavor", flavor, offer.flavors),
        network: chooseNetwork(offer, answers, network),
    };
}
