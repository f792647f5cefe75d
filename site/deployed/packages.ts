/** The packages that the last `up` or `refresh` found on the site's hosts. */
import type { RecordedResource } from "../../clients/pulumiState";
import type { HostSpec, ManagedPackage } from "../plan/types";
import { SERVICES } from "./resources";

/** Their servers must agree on a version. The system's own packages follow its security updates. */
const SITE_SOFTWARE: readonly string[] = ["mesos", "marathon", "metronome", "mesos-dns"];

const [MASTERS, WHOLE_SITE] = ["kind mesosMaster", "site"];

export class DeployedPackages {
    /** By host and package. */
    private readonly installed = new Map<string, string>();
    /** The number of services with each version, by part of the site and package. */
    private readonly counts = new Map<string, Map<string, number>>();
    /** By host. */
    private readonly systems: Map<string, string>;

    /** @param systems those that hosts have reported in this run, by host */
    public constructor(resources: readonly RecordedResource[], systems: Readonly<Record<string, string>> = {}) {
        this.systems = new Map(Object.entries(systems));
        for (const { host, rollout, service, outputs } of SERVICES.list(resources)) {
            if (outputs.system && !this.systems.has(host)) this.systems.set(host, outputs.system);
            const parts = [`tier ${rollout.tier}`, `kind ${service.kind}`, WHOLE_SITE];
            for (const [name, version] of Object.entries(outputs.packages ?? {})) {
                if (version === undefined) continue;
                this.installed.set(`${host} ${name}`, version);
                for (const part of parts) this.count(`${part} ${name}`, version);
            }
        }
    }

    public findVersion(host: string, name: string): string | undefined {
        return this.installed.get(`${host} ${name}`);
    }

    public findSystem(host: string): string | undefined {
        return this.systems.get(host);
    }

    private count(key: string, version: string): void {
        const counts = this.counts.get(key) ?? new Map<string, number>();
        this.counts.set(key, counts.set(version, (counts.get(version) ?? 0) + 1));
    }

    /** Of equally common versions, the oldest: agents must not be newer than their masters. */
    private findCommonest(key: string): string | undefined {
        const counts = [...(this.counts.get(key) ?? [])];
        return counts.sort(([a, ofA], [b, ofB]) => ofB - ofA || a.localeCompare(b, "en", { numeric: true }))[0]?.[0];
    }

    /** A version for dnf may have an epoch and lack the release. */
    public listMissing({ host, packages }: HostSpec): ManagedPackage[] {
        return packages.filter(({ name, version }) => {
            const installed = this.installed.get(`${host} ${name}`);
            if (installed === undefined) return true;
            return (
                version !== undefined &&
                version !== installed &&
                !`${installed}-`.startsWith(`${version.replace(/^\d+:/, "")}-`)
            );
        });
    }

    /** For packages without a declared version: that of the service's tier, or else of the masters. @returns undefined if there is none */
    public findSiteVersions({ packages, rollout }: HostSpec): Record<string, string> | undefined {
        const versions = packages.flatMap(({ name, provides = name, version }) => {
            if (version !== undefined || !SITE_SOFTWARE.includes(provides)) return [];
            const found = [`tier ${rollout.tier}`, MASTERS, WHOLE_SITE]
                .map((part) => this.findCommonest(`${part} ${name}`))
                .find(Boolean);
            return found === undefined ? [] : [[name, found] as const];
        });
        return versions.length === 0 ? undefined : Object.fromEntries(versions);
    }
}
