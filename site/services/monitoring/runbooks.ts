/** The part of the manual that says what to do about an alert. */
export const runbooks = {
    agents: "docs/runbooks/agents.md",
    alerting: "docs/on-call.md#alerts-do-not-arrive",
    backup: "docs/runbooks/backup.md",
    data: "docs/runbooks/data.md",
    logins: "docs/logins.md#when-nobody-can-log-in",
    masters: "docs/runbooks/masters.md",
    oldData: "docs/load-balancer.md#old-data",
    rescue: "docs/runbooks/rescue.md",
    secrets: "docs/runbooks/secrets.md",
    serverErrors: "docs/load-balancer.md#server-errors",
    servers: "docs/on-call.md#check-the-servers",
    storage: "docs/runbooks/storage.md",
    tasks: "docs/on-call.md#why-does-it-not-run",
    work: "docs/on-call.md#failed-or-skipped-work",
} as const;

export type Runbook = keyof typeof runbooks;
