/** Plans the services that deliver published releases. */
import type { PlanContext } from "../../../site/plan/context";
import { enabledUnit, jsonFile, managedDirectory, managedFile, unitPath } from "../../../site/plan/files";
import { type Host, resolveMembers } from "../../../site/plan/hosts";
import { makeHostSpec } from "../../../site/plan/makeHostSpec";
import { secretMark } from "../../../site/plan/secrets";
import type { HostSpec } from "../../../site/plan/types";
import { renderText } from "../../../site/render/templates";
import type { SiteConfig } from "../../../site/schema";
import { planProgram } from "../../../site/workloads/hostProgram";
import type { DeclaredDelivery } from "../deliverySchema";
import type { DeliveryText } from "../program/delivery/settings";
import hostProgram from "../program.json";
import type { BuildsConfig } from "../schema";
import type { DeliveryPlan } from "../types";
import { buildName } from "./definitions";
import unitTemplate from "./delivery.service.j2";
import { chainKeySecret } from "./logins";

export const DELIVERY_USER = "mesos-delivery";

const etc = "/etc/mesos-delivery";

const keyFileOf = (name: string): string => `${etc}/${name}.key`;

export const signingSecret = "builds-signing-key";
export const usesSigningSecret = ({ packages }: DeclaredDelivery): boolean =>
    packages !== undefined && packages.signingKeyFile === undefined;

export const listDeliveries = ({ workloads }: Pick<SiteConfig, "workloads">): [string, DeclaredDelivery][] =>
    Object.entries(workloads.builds?.deliveries ?? {});

export const deliveryDir = (name: string, { dir }: DeclaredDelivery): string =>
    dir ?? `/var/lib/mesos-delivery/${name}`;

/** provider/host/packages.ts has their names on each system. */
function listTools({ packages }: DeclaredDelivery): string[] {
    const hasRpm = packages?.formats.includes("rpm") === true;
    const needs = {
        tar: true,
        dpkg: packages?.formats.includes("deb") === true,
        "rpm-build": hasRpm,
        "createrepo-c": hasRpm,
        "rpm-sign": hasRpm,
        gnupg: packages !== undefined,
    };
    return Object.entries(needs).flatMap(([name, isNeeded]) => (isNeeded ? name : []));
}

function deliverySettings(name: string, config: DeclaredDelivery, builds: BuildsConfig, store: Host): DeliveryText {
    const { statusPort, cvmfs, tarballs, packages, candidates, keep, everySec, freeMiB } = config;
    return {
        store: `http://${store.address}:${builds.store.statusPort}`,
        builds: [...new Set(config.releases)].flatMap((release) =>
            (builds.releases[release]?.builders ?? []).map((builder) => buildName(release, builder)),
        ),
        dir: deliveryDir(name, config),
        statusPort,
        identity: { part: `delivery-${name}`, keyFile: keyFileOf(name) },
        signingSecretFile: usesSigningSecret(config) ? `${etc}/${name}.signing-secret` : undefined,
        readers: config.readers ?? builds.readers,
        cvmfs,
        tarballs,
        packages,
        candidates,
        keep,
        everySec,
        freeMiB,
    };
}

function planMember(name: string, config: DeclaredDelivery, text: DeliveryText, host: Host): HostSpec {
    const { user = DELIVERY_USER, cvmfs, statusPort } = config;
    const settings = `${etc}/${name}.json`;
    const unit = `mesos-delivery-${name}`;
    const unitText = renderText("delivery.service", unitTemplate, {
        name,
        user,
        settings,
        hasCvmfs: cvmfs !== undefined,
    });
    const secretFile = (secret: string) => ({ ...managedFile(secretMark(secret)), owner: user });
    const software = planProgram(hostProgram);
    const files = { ...software.files, [settings]: jsonFile(text), [unitPath(unit)]: managedFile(unitText) };
    return makeHostSpec(host, {
        rollout: { tier: `delivery/${name}`, healthTimeoutSec: 60 },
        packages: [...software.packages, ...listTools(config).map((tool) => ({ name: tool }))],
        users: [{ name: user }],
        // The group stays root: not every user has a group of the same name.
        directories: { [etc]: managedDirectory(), [text.dir]: { ...managedDirectory(), owner: user } },
        files: {
            ...files,
            [keyFileOf(name)]: secretFile(chainKeySecret(`delivery-${name}`)),
            ...(text.signingSecretFile !== undefined && { [text.signingSecretFile]: secretFile(signingSecret) }),
        },
        units: { [`${unit}.service`]: enabledUnit(Object.keys(files)) },
        service: {
            kind: "delivery",
            port: statusPort,
            members: resolveMembers([host.name], new Map([[host.name, host]])),
        },
    });
}

export function planDeliveries({ site, hosts }: PlanContext): DeliveryPlan | undefined {
    const { builds } = site.workloads;
    const store = builds && hosts.get(builds.store.host);
    if (builds === undefined || store === undefined) return undefined;
    const members: HostSpec[] = [];
    const urls: Record<string, string> = {};
    for (const [name, config] of listDeliveries(site)) {
        const host = hosts.get(config.host);
        if (host === undefined) continue;
        members.push(planMember(name, config, deliverySettings(name, config, builds, store), host));
        urls[name] = `http://${host.address}:${config.statusPort}/`;
    }
    return members.length === 0 ? undefined : { members, urls };
}
