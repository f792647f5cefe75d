/** Whoever changes a default adds a finder here, or to the workload. */
import { findBackupDefaults } from "./backups";
import type { Finder } from "./changedDefault";
import { findFirewallChanges } from "./firewall";
import { findMesosDefaults } from "./mesos";
import { findAutoInitialize } from "./registry";
import { findServerDefaults } from "./servers";
import { findSharedUsers } from "./taskUsers";
import { findTls } from "./tls";

export const finders: readonly Finder[] = [
    findBackupDefaults,
    // One for each file of this folder.
    findMesosDefaults,
    findServerDefaults,
    findAutoInitialize,
    findSharedUsers,
    findTls,
    findFirewallChanges,
];
