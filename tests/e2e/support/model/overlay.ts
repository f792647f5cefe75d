/** All that differs between Pulumi.prod.yaml and the site that the lab deploys. tests/unit/lab/modelOverlay.test.ts keeps it short. */
import { extname, join } from "node:path";
import { parse } from "yaml";
import { listTree } from "../../../../common/listTree";
import { schedulerSource } from "../../../../lab/schedulers";
import { addressOf, PREFIX } from "../hosts";
import { ROOT } from "../places";
import { baseSite, type Site } from "../stack";

/** One host for each kind of the model's. */
export const MODEL_HOSTS = {
    alimesos: `${PREFIX}11`,
    alifrontend: `${PREFIX}12`,
    alibuild: `${PREFIX}13`,
    alirelval: `${PREFIX}14`,
    alimetal: `${PREFIX}15`,
    alicvmfs: `${PREFIX}16`,
} as const;
/** Has the servers that are no part of the site. */
export const OUTSIDE = `${PREFIX}17`;
export const OWN_KERNEL = `${PREFIX}18`;
/** A second host of the kinds that hold work, which takes it over. */
export const SPARE_HOSTS = {
    alibuild: `${PREFIX}19`,
    alirelval: `${PREFIX}20`,
    alimetal: `${PREFIX}21`,
    alicvmfs: `${PREFIX}22`,
} as const;
export const GATEWAY = addressOf(OUTSIDE).replace(/\d+$/, "1");
export const DOMAIN = "model.test";
export const PAGES_DOMAIN = `mesos.alice.${DOMAIN}`;
/** What the small recipe needs, by Debian's names. */
export const BUILD_PACKAGES = ["gcc", "libc6-dev", "make"];

export interface Surroundings {
    readonly downloadsUrl: string;
    /** Of the files there, by name. */
    readonly checksums: Readonly<Record<string, string>>;
    readonly forgeUrl: string;
    readonly s3Url: string;
    readonly issuer: { readonly url: string; readonly ca: string };
    readonly recipient: string;
    readonly hasOwnKernel: boolean;
}

/** Below prod/. */
export const listModelFiles = (): string[] => listTree(join(ROOT, "prod")).filter((name) => extname(name) !== "");

/** For the stack file, and for the files in prod/. */
export const fillPlaceholders = (text: string, around: Surroundings): string =>
    text
        .replace(/([\w.]+)\nsha256=0+/, (_, file: string) => `${file}\nsha256=${around.checksums[file]}`)
        .replace(/age1q+/, around.recipient)
        .replaceAll("https://downloads.example.org", around.downloadsUrl)
        .replaceAll("https://s3.example.org", around.s3Url)
        .replaceAll("https://sso.example.org", around.issuer.url)
        .replaceAll("https://git.example.org", `git://${addressOf(OUTSIDE)}`)
        .replaceAll(/(eos|alertmanager)\.example\.org/g, addressOf(OUTSIDE))
        .replaceAll("stratum1.example.org", addressOf(MODEL_HOSTS.alicvmfs))
        .replaceAll("example.org", DOMAIN)
        .replaceAll("203.0.113.64/26", `${addressOf(MODEL_HOSTS.alimesos)}/32`)
        .replaceAll("203.0.113.", GATEWAY.replace(/1$/, ""));

function replaceHosts(site: Site, hasOwnKernel: boolean): void {
    const names = [...Object.values(MODEL_HOSTS), ...Object.values(SPARE_HOSTS), ...(hasOwnKernel ? [OWN_KERNEL] : [])];
    site.hosts = Object.fromEntries(
        names.map((name) => [name, { kind: "bareMetal", address: addressOf(name), zone: "lab" }]),
    );
    site.zookeeper.members = { [MODEL_HOSTS.alimesos]: 1 };
    site["ssh"] = baseSite()["ssh"];
    const firewall = site["firewall"] as { clients: string[] };
    firewall.clients.push(`${GATEWAY}/32`);
    // The lab's network also has the hosts outside the site, and User-mode Linux lacks the tables of nftables.
    Object.assign(firewall, { hostNetworks: undefined, bareMetal: hasOwnKernel ? "open" : undefined });
    delete site["openstack"];
    const { build, relval, metal, shared } = site.pools;
    if (!build || !relval || !metal || !shared) throw new Error("the overlay does not know the model's pools");
    build["packages"] = BUILD_PACKAGES;
    // Each CPU beyond the services' guarantee becomes a running job. This leaves room for the largest build.
    relval.resources["cpus"] = 13;
    metal.resources["cpus"] = 10;
    const spares = [
        [build, SPARE_HOSTS.alibuild, 1],
        [relval, SPARE_HOSTS.alirelval, 1],
        // Both notebooks fit.
        [metal, SPARE_HOSTS.alimetal, 6],
    ] as const;
    for (const [pool, host, cpus] of spares) {
        pool.hosts.push(host);
        pool["overrides"] = { [host]: { resources: { cpus } } };
    }
    const { workQueue } = site["workloads"] as { workQueue: { catalog: { hosts: string[] } } };
    workQueue.catalog.hosts.push(SPARE_HOSTS.alirelval);
    shared.hosts = [];
    delete shared["overrides"];
    for (const pool of [build, relval, metal]) pool["systemdSupport"] = false;
    // Without the reservation, Mesos might keep this very agent free for the guarantee.
    if (hasOwnKernel)
        site.pools["kernel"] = {
            ...shared,
            hosts: [OWN_KERNEL],
            defaultRole: "montecarlo",
            resources: { ...shared.resources, cpus: 1 },
        };
}

function replaceSources(site: Site, { forgeUrl, issuer, checksums }: Surroundings): void {
    site["distribution"] = baseSite()["distribution"];
    for (const kind of ["marathon", "metronome"] as const)
        site[kind] = { ...(site[kind] as object), image: undefined, tarball: undefined, ...schedulerSource(kind) };
    const { builds } = site["workloads"] as { builds: { checks: { o2: object } } };
    Object.assign(builds.checks.o2, { api: forgeUrl, repository: "site/app" });
    const { login } = site["pages"] as { login: { tarball: object } };
    Object.assign(login, { ca: issuer.ca, tarball: { ...login.tarball, sha256: checksums["oauth2-proxy.tar.gz"] } });
}

/** @param model the text of Pulumi.prod.yaml */
export function applyOverlay(model: string, around: Surroundings): Site {
    let text = fillPlaceholders(model, around);
    for (const [kind, host] of Object.entries(MODEL_HOSTS))
        text = text.replaceAll(new RegExp(`${kind}(\\d+|\\[[\\d,-]+\\])`, "g"), host);
    const { config } = parse(text, { uniqueKeys: false }) as { config: { "pulumi-mesos:site": Site } };
    const site = config["pulumi-mesos:site"];
    replaceHosts(site, around.hasOwnKernel);
    replaceSources(site, around);
    return JSON.parse(JSON.stringify(site)) as Site;
}
