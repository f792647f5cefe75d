/** What a name server knows, and what it cannot know yet. */
import { LostHosts } from "./lostHosts";
import { buildNames, type Names } from "./names";
import { SavedServices } from "./savedServices";
import type { Service } from "./services";
import type { NamesFile } from "./settings";

export class NameTable {
    /** Undefined until Marathon has answered once, in this run or an earlier one. */
    public services: readonly Service[] | undefined;
    private isConfirmed = false;
    private leader: string | undefined;
    private records: Names | undefined;
    private readonly saved: SavedServices;
    private readonly lostHosts: LostHosts;

    public constructor(private readonly settings: Pick<NamesFile, "names" | "everyMs" | "savedFile" | "probePorts">) {
        this.saved = new SavedServices(settings.savedFile);
        this.lostHosts = new LostHosts(settings.probePorts);
        this.services = this.saved.read();
    }

    public setServices(services: readonly Service[]): void {
        this.services = services;
        this.isConfirmed = true;
        this.records = undefined;
        // Labels may hold secrets.
        this.saved.save(services.map((service) => ({ ...service, labels: {} })));
    }

    public setLeader(leader: string | undefined): void {
        this.leader = leader;
        this.records = undefined;
    }

    public async probeHosts(): Promise<void> {
        if (await this.lostHosts.probeAll(this.services ?? [])) this.records = undefined;
    }

    public readNames(): Names {
        const { names, everyMs } = this.settings;
        const report = this.saved.reportAge(everyMs);
        this.records ??= buildNames(this.lostHosts.omitTasks(this.services ?? []), this.leader, names);
        const isUncertain = (name: string): boolean => {
            // Health probes ask for the domain itself.
            if (name === names.domain) return this.services === undefined;
            if (`.${name}`.endsWith(`.${names.framework}.${names.domain}`))
                return !this.isConfirmed || report.isOutdated;
            return this.leader === undefined;
        };
        return { ...this.records, isUncertain, report };
    }
}
