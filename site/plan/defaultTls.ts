/** TLS is on for every server that the site runs, unless the stack file says `tls: false`. */
import type { PoolConfig, SiteConfig, SiteDeclaration } from "../schema";
import { balancerTlsSchema, mesosTlsSchema, schedulerTlsSchema } from "../schema/certificates";
import { pagesTlsSchema } from "../schema/pages";
import { ensembleTlsSchema } from "../schema/zookeeper";

/** The sections of the stack file that have a field `tls`. */
export type TlsSection = "zookeeper" | "masters" | "marathon" | "metronome" | "loadBalancer" | "pages";

/** Docker's executors can use neither the agent's socket nor a certificate. */
const hasDockerExecutors = ({ containerizers }: PoolConfig): boolean => containerizers.includes("docker");

/** Whether the file leaves the mode of a section's `tls` to the default. */
function omitsTlsMode(declared: SiteDeclaration, section: "zookeeper" | "masters" | "pages"): boolean {
    const tls = declared[section]?.tls;
    return typeof tls === "object" ? tls.mode === undefined : tls !== false;
}

/**
 * Fills in each `tls` that the stack file leaves out. Afterwards, undefined means plain text.
 * @param declared as written, which tells silence from `false`
 */
export function withDefaultTls(parsed: SiteConfig, declared: SiteDeclaration): SiteConfig {
    const fill = <Section extends { tls?: unknown; existing?: unknown }>(
        name: TlsSection,
        section: Section,
        tls: Section["tls"],
    ): Section =>
        declared[name]?.tls === false || section.existing !== undefined
            ? section
            : { ...section, tls: section.tls ?? tls };
    const { marathon, metronome, loadBalancer } = parsed;
    const masters = fill("masters", parsed.masters, mesosTlsSchema.parse({}));
    const onlyOffers = omitsTlsMode(declared, "masters") && Object.values(parsed.pools).some(hasDockerExecutors);
    return {
        ...parsed,
        zookeeper: fill("zookeeper", parsed.zookeeper, ensembleTlsSchema.parse({})),
        masters: masters.tls && onlyOffers ? { ...masters, tls: { ...masters.tls, mode: "offered" } } : masters,
        ...(marathon && { marathon: fill("marathon", marathon, schedulerTlsSchema.parse({})) }),
        ...(metronome && { metronome: fill("metronome", metronome, schedulerTlsSchema.parse({})) }),
        ...(loadBalancer && {
            loadBalancer: fill("loadBalancer", loadBalancer, balancerTlsSchema.parse({})),
        }),
        pages: fill("pages", parsed.pages ?? {}, pagesTlsSchema.parse({})),
    };
}
