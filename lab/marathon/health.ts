/** The health and readiness checks that Marathon itself runs: HTTP, HTTPS and TCP. */
import { request as httpRequest } from "node:http";
import { request as httpsRequest } from "node:https";
import { connect } from "node:net";
import type { JsonObject } from "../../common/json";
import type { Marathon } from "./marathon";
import { type Health, healthChecksOf, type Instance, isHealthy, isOwnCheck, isRunning, type Spec } from "./model";
import { portDefinitionsOf } from "./taskInfo";
import { parseApp, type ParsedApp } from "../../definitions/marathon/parsed";

const secondsOr = (value: unknown, otherwise: number): number => (typeof value === "number" ? value : otherwise);

const isPassing = ({ httpStatusCodesForReady: codes }: JsonObject, status: number): boolean =>
    Array.isArray(codes) ? codes.includes(status) : status >= 200 && status < 400;

/** Runs a check once. @returns the cause of a failure; undefined after a success */
function runProbe(check: JsonObject, host: string, port: number): Promise<string | undefined> {
    const timeoutMs = secondsOr(check["timeoutSeconds"], 20) * 1000;
    return new Promise((resolve) => {
        const { protocol, path } = check;
        const options = { host, port, path: typeof path === "string" ? path : "/", agent: false, rejectUnauthorized: false } as const;
        const attempt =
            protocol === "TCP" ? connect({ host, port }) : protocol === "HTTPS" ? httpsRequest(options) : httpRequest(options);
        const endProbe = (cause?: string): void => {
            clearTimeout(timer);
            attempt.destroy();
            resolve(cause);
        };
        const timer = setTimeout(() => endProbe(`no answer within ${timeoutMs} ms`), timeoutMs);
        attempt.on("error", (error: Error) => endProbe(error.message));
        if (protocol === "TCP") {
            attempt.on("connect", () => endProbe());
            return;
        }
        attempt.on("response", ({ statusCode = 0 }: { statusCode?: number }) =>
            endProbe(isPassing(check, statusCode) ? undefined : `HTTP status ${statusCode}`),
        );
        attempt.end();
    });
}

/** Adds the result of a check to its history. @param cause of a failure; undefined after a success */
export function afterProbe(known: Health | null, cause: string | undefined, now: string): Health {
    if (cause === undefined) {
        return { alive: true, consecutiveFailures: 0, firstSuccess: known?.firstSuccess ?? now, lastSuccess: now };
    }
    return {
        ...known,
        alive: false,
        consecutiveFailures: (known?.consecutiveFailures ?? 0) + 1,
        lastFailure: now,
        lastFailureCause: cause,
    };
}

const LOOK_MS = 200;

export class HealthChecker {
    private readonly due = new Map<string, number>();
    private readonly clock: NodeJS.Timeout;

    public constructor(private readonly marathon: Marathon) {
        this.clock = setInterval(() => this.runDueChecks(), LOOK_MS);
    }

    public close(): void {
        clearInterval(this.clock);
    }

    private runDueChecks(): void {
        const now = Date.now();
        const seen = new Set<string>();
        for (const instance of this.marathon.instances.values()) {
            const spec = this.marathon.specOf(instance);
            if (spec === undefined || instance.goal === "Stopped" || !isRunning(instance)) {
                continue;
            }
            const [readiness] = parseApp(spec.definition).readinessChecks ?? [];
            if (readiness !== undefined && instance.readiness?.ready !== true && this.marathon.deploymentsOf(spec.id).length > 0) {
                const key = `${instance.tasks[0] ?? ""} readiness`;
                seen.add(key);
                if ((this.due.get(key) ?? now) <= now) {
                    this.due.set(key, now + secondsOr(readiness.intervalSeconds, 30) * 1000);
                    void this.checkReadiness(instance, spec, readiness);
                }
            }
            healthChecksOf(spec).forEach((check, index) => {
                const key = `${instance.tasks[0] ?? ""} ${index}`;
                seen.add(key);
                const due = this.due.get(key) ?? now;
                if (isOwnCheck(check) && index < instance.health.length && due <= now) {
                    this.due.set(key, now + secondsOr(check["intervalSeconds"], 60) * 1000);
                    void this.runCheck(instance.id, instance.tasks[0] ?? "", check, index);
                }
            });
        }
        [...this.due.keys()].filter((key) => !seen.has(key)).forEach((key) => this.due.delete(key));
    }

    private async checkReadiness({ id, tasks, ports, agent }: Instance, spec: Spec, check: NonNullable<ParsedApp["readinessChecks"]>[number]): Promise<void> {
        const index = portDefinitionsOf(spec.definition).findIndex(({ name }) => name === check.portName);
        const cause = await runProbe(check, agent?.hostname ?? "", ports[index] ?? 0);
        const instance = this.marathon.instances.get(id);
        if (instance !== undefined && instance.tasks[0] === tasks[0])
            this.marathon.setInstance({ ...instance, readiness: { name: check.name ?? "", ready: cause === undefined } });
    }

    private async runCheck(id: string, task: string, check: JsonObject, index: number): Promise<void> {
        const { marathon } = this;
        const before = marathon.instances.get(id);
        const port = Number(check["port"] ?? before?.ports[Number(check["portIndex"] ?? 0)] ?? 0);
        const cause = await runProbe(check, before?.agent?.hostname ?? "", port);
        const instance = marathon.instances.get(id);
        if (instance?.tasks[0] !== task || !isRunning(instance)) {
            return;
        }
        const known = instance.health[index] ?? null;
        if (cause !== undefined && this.isForgiven(instance, known, check)) {
            // The failure does not count, but from now on the check is listed.
            const listed = instance.health.map((entry, at) => (at === index ? { alive: false, consecutiveFailures: 0 } : entry));
            if (known === null) marathon.setInstance({ ...instance, health: listed });
            return;
        }
        const health = instance.health.map((entry, at) => (at === index ? afterProbe(entry, cause, new Date().toISOString()) : entry));
        const next = { ...instance, health };
        this.emitResult(instance, next, cause);
        marathon.setInstance(next);
        const most = secondsOr(check["maxConsecutiveFailures"], 3);
        if (most > 0 && (health[index]?.consecutiveFailures ?? 0) >= most) {
            this.replaceInstance(next, cause ?? "");
        }
    }

    /** Failures do not count during the grace period, until the first success. */
    private isForgiven({ startedAt = "" }: Instance, known: Health | null, check: JsonObject): boolean {
        const grace = secondsOr(check["gracePeriodSeconds"], 300) * 1000;
        return known?.firstSuccess === undefined && Date.now() - Date.parse(startedAt) < grace;
    }

    private emitResult(before: Instance, after: Instance, cause: string | undefined): void {
        const { events } = this.marathon;
        const subject = { appId: after.spec, taskId: after.tasks[0] ?? "", instanceId: after.id, version: after.version };
        if (cause !== undefined) {
            events.emitEvent("failed_health_check_event", subject);
        }
        if (isHealthy(before) !== isHealthy(after)) {
            const alive = isHealthy(after) === true;
            events.emitEvent("health_status_changed_event", { ...subject, alive });
            events.emitEvent("instance_health_changed_event", {
                instanceId: after.id,
                runSpecId: after.spec,
                runSpecVersion: after.version,
                healthy: alive,
            });
        }
    }

    /** Kills the tasks of an instance whose goal is still to run, so that new ones start. */
    private replaceInstance(instance: Instance, reason: string): void {
        this.marathon.events.emitEvent("unhealthy_instance_kill_event", {
            appId: instance.spec,
            taskId: instance.tasks[0] ?? "",
            instanceId: instance.id,
            version: instance.version,
            reason,
            host: instance.agent?.hostname ?? "",
            slaveId: instance.agent?.id ?? null,
        });
        this.marathon.killTasks(instance);
    }
}
