/** Where each verb that takes a site runs on the site of a program. `tests/unit/cli/programVerbs.test.ts` finds those that are missing. */

export interface VerbRun {
    readonly verb: string;
    /** `KEY` is the file of the backups' key, and `COMMIT` that of the checkout. */
    readonly args: string;
    /** In its output. */
    readonly shows: RegExp;
    /** @default 0 */
    readonly status?: number;
}

/** In `program.test.ts`, in this order. */
export const RUNS: readonly VerbRun[] = [
    { verb: "check", args: "", shows: /site shop: no errors/ },
    { verb: "plan", args: "", shows: /\/shop\/web/ },
    { verb: "picture", args: "", shows: /w1/ },
    { verb: "pin", args: "", shows: /every source already has a checksum/ },
    { verb: "preview", args: "--expect-no-changes", shows: /unchanged/ },
    { verb: "stack", args: "output cluster", shows: /^shop$/m },
    { verb: "config", args: "--json", shows: /\{/ },
    // Nothing answers for ZooKeeper.
    { verb: "status", args: "", shows: /\/shop\/web.*1 of 1[^]*production +mc.*running/, status: 1 },
    { verb: "why", args: "/shop/web", shows: /as declared/ },
    { verb: "tasks", args: "w1", shows: /6f42aa48\.2/ },
    { verb: "tasks", args: "mc", shows: /job-000001 +failed/ },
    { verb: "logs", args: "production/mc job-000001", shows: /no field map/ },
    { verb: "run", args: "mc --list", shows: /run-3f9a6c01d2e4/ },
    { verb: "run", args: "mc --pause", shows: /paused/ },
    { verb: "run", args: "mc", shows: /queued again/ },
    { verb: "run", args: "mc --try", shows: /is done after/ },
    { verb: "restart", args: "/shop/web", shows: /restarted/ },
    { verb: "capture", args: "--dry-run", shows: /would write 0 files; 1 declared already/ },
    { verb: "ssh", args: "w1 uptime", shows: /ssh .*w1\.invalid.*uptime/s },
    { verb: "exec", args: "6f42aa48.2 uptime", shows: /ssh .*w1\.invalid.*c0ffee\/pid/s },
    { verb: "unlock", args: "", shows: /the site is not locked/ },
    { verb: "autoscale", args: "", shows: /only the site of a stack file/, status: 2 },
    { verb: "backup list", args: "", shows: /shop-\w+-pulumi/ },
    { verb: "backup inspect", args: "-i KEY", shows: /decrypted with the key/ },
    { verb: "restore state", args: "-i KEY --discard-state --check", shows: /stack test, \d+ resources/ },
    { verb: "restore discard", args: "id-other", shows: /not the id of a framework without a scheduler/, status: 2 },
    { verb: "export ansible", args: "exported", shows: /Exported \d+ services on 2 hosts/ },
    { verb: "ci preview", args: "--request 7 --commit COMMIT", shows: /deploys this plan/ },
    { verb: "ci deploy", args: "", shows: /^## (?!Nothing was deployed)/m },
    // No host has made a backup.
    { verb: "ci audit", args: "", shows: /Audit of test[^]*zookeeper/, status: 1 },
    { verb: "refresh", args: "--preview-only", shows: /unchanged/ },
    { verb: "destroy", args: "--preview-only", shows: /to delete/ },
];

/** Those that need real hosts, or have a test of their own, with their suites. */
export const SUITES: Readonly<Record<string, string>> = {
    up: "engine/program",
    import: "engine/program",
    init: "engine/program",
    report: "engine/program",
    backup: "long/expiry",
    restore: "long/expiry",
    adopt: "long/mixedSystems",
    reboot: "long/reboot",
    build: "long/delivery",
};
