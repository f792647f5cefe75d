/** The addresses that OpenStack has yet to assign, in a preview or in a run with other targets. The plan has placeholders for them. */
import * as pulumi from "@pulumi/pulumi";
import { abbreviateList } from "../../common/wording";
import type { SitePlan } from "../../site";
import { listAssigned } from "../../site/plan/elastic";
import { listServices } from "../../site/plan/services";
import { listPlaceholders } from "../../site/unknownValues";
import type { AssignedPort } from "../openstack";
import { tieTexts } from "./inputs";

/** It depends on nothing, like the address in the `up` that follows: a saved plan allows no other dependencies. */
const createUnknown = (): pulumi.Output<unknown> => pulumi.output(pulumi.unknown);

export class MissingAddresses {
    /** By placeholder. */
    private readonly sources = new Map<string, pulumi.Output<unknown>>();

    public get isEmpty(): boolean {
        return this.sources.size === 0;
    }

    /** A preview also says which other hosts the addresses will be written to. */
    public note(plan: SitePlan, ports: ReadonlyMap<string, AssignedPort>): void {
        const isPreview = pulumi.runtime.isDryRun();
        const hosts = new Set<string>();
        for (const { host, address } of listAssigned(plan.openstack)) {
            const assigned = ports.get(host);
            if (assigned === undefined || assigned.address !== undefined) continue;
            hosts.add(host);
            // The engine refuses to change what depends on a port that it has skipped.
            this.sources.set(address, isPreview ? createUnknown() : assigned.port.id);
        }
        if (!isPreview || this.isEmpty) return;
        const touched = listServices(plan)
            .filter(({ host, files }) => !hosts.has(host) && this.findSources(JSON.stringify(files)).length > 0)
            .map(({ host }) => host);
        const others = touched.length === 0 ? "no other host" : [...new Set(touched)].sort().join(", ");
        void pulumi.log.info(
            `OpenStack will assign an address to ${abbreviateList([...hosts]).join(", ")}; that changes files on ${others}`,
        );
    }

    private readonly findSources = (text: string): pulumi.Output<unknown>[] =>
        listPlaceholders(text).flatMap((placeholder) => this.sources.get(placeholder) ?? []);

    /** @returns the value with an Output in place of each text that has a placeholder */
    public readonly tie = <T>(value: T): T => (this.isEmpty ? value : tieTexts(value, this.findSources));
}
