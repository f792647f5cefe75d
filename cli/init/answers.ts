import type { HostSystem } from "./distribution";

/** What a new stack file declares; documentation's example addresses stand for what is not known yet. */
export interface SiteAnswers {
    /** Of the stack and the cluster. */
    readonly name: string;
    /** Addresses of the hosts for ZooKeeper and the masters: 1, 3 or 5; none if they are virtual machines. */
    readonly masters: readonly string[];
    readonly agents: readonly string[];
    readonly user: string;
    readonly privateKeyFile: string;
    /** @default - the files that `ssh` uses */
    readonly knownHostsFile?: string;
    /** @default "debian12" */
    readonly system?: HostSystem;
    /** What the hosts themselves report, by address. @default - all run `system` */
    readonly systems?: ReadonlyMap<string, HostSystem>;
}

export const exampleAnswers: Omit<SiteAnswers, "name"> = {
    masters: ["192.0.2.1", "192.0.2.2", "192.0.2.3"],
    agents: ["192.0.2.11", "192.0.2.12"],
    user: "root",
    privateKeyFile: "~/.ssh/id_ed25519",
};
