/** `init --cloud`: chooses zones, image, flavor and network from what a cloud offers. */
import type { CloudOffer, OfferedFlavor, OfferedImage, OfferedSubnet } from "../../clients/openstack/offer";
import { UsageError, UserError } from "../../common/errors";
import { sortNames } from "../../common/wording";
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
          /** Of its subnets. */
          readonly cidrs: readonly string[];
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

/** A snapshot has the data and the keys of its server. */
const isSnapshot = ({ image_type: type, block_device_mapping: volumes }: OfferedImage): boolean =>
    type === "snapshot" || type === "backup" || volumes !== undefined;

function chooseImage({ images }: CloudOffer, system: HostSystem): OfferedImage {
    const rank = ({ visibility }: OfferedImage): number => Number(visibility === "public");
    const systems = images.filter((image) => !isSnapshot(image));
    const [newest] = systems
        .filter(({ name }) => name !== null && imageNames[system]?.test(name) === true && !/arm64|aarch64/i.test(name))
        .sort((a, b) => rank(b) - rank(a) || b.created_at.localeCompare(a.created_at));
    return newest ?? refuseChoice(`no image is named like the system "${system}"`, "--image", systems);
}

function chooseFlavor({ flavors }: CloudOffer): OfferedFlavor {
    const bySize = flavors.toSorted((a, b) => a.ram - b.ram || a.vcpus - b.vcpus || a.disk - b.disk);
    const chosen = bySize.find(({ vcpus, ram }) => vcpus >= 2 && ram >= 4096) ?? bySize.at(-1);
    return chosen ?? refuseChoice("a machine needs a flavor", "--flavor", flavors);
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
    return { kind: "existing", id, name, cidrs: subnetsOf(id).map(({ cidr }) => cidr) };
}

/** @throws {UsageError} with what the cloud offers, when an option is wrong or needed */
export function chooseFromCloud(
    offer: CloudOffer,
    answers: SiteAnswers,
    { image, flavor, network }: CloudWishes,
): CloudChoice {
    if (offer.zones.length === 0) throw new UserError("none of the cloud's availability zones is available");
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
