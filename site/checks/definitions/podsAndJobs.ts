/** The rules about apps that hold for pods and jobs too, where their servers have none. */
import { Findings } from "../../../definitions/finding";
import {
    checkBlankCommand,
    checkFetchUri,
    checkKillGrace,
    checkLittleMemory,
    checkUnusedSecrets,
    checkVariableNames,
} from "../../../definitions/marathon/taskRules";
import { checkConstraint } from "../../../definitions/marathon/constraints";
import { type App, demandOfPod } from "../../../definitions/marathon";
import { checkFailureLimit, checkHttpPath } from "../../../definitions/marathon/healthRules";
import { checkDeadlock, checkFixedPorts } from "../../../definitions/marathon/strategyRules";
import { checkUri } from "../../../definitions/marathon/commonRules";
import type { DeclaredWork, DefinitionReport } from "./work";
import { parseJob, type RunSettings } from "../../../definitions/metronome/parsed";
import { parseApp, type PodContainer, type PodEndpoint } from "../../../definitions/marathon/parsed";

function checkHealth(
    check: NonNullable<PodContainer["healthCheck"]>,
    endpoints: readonly PodEndpoint[],
    at: string,
    findings: Findings,
): void {
    checkHttpPath(check.http?.path, `${at}/http/path`, findings);
    checkFailureLimit(check, at, findings);
    for (const kind of ["http", "tcp"] as const) {
        const { endpoint } = check[kind] ?? {};
        const protocols = endpoints.find(({ name }) => name === endpoint)?.protocol ?? [];
        if (protocols.includes("udp") && !protocols.includes("tcp"))
            findings.refuse("POD_CHECK_UDP", `${at}/${kind}/endpoint`, "is a UDP port, but the check connects by TCP", {
                value: endpoint,
                fix: "check another endpoint, or set protocol: [udp, tcp] if this one serves both",
            });
    }
}

function checkPod(definition: App, findings: Findings): void {
    const pod = { ...parseApp(definition), id: definition.id };
    pod.containers?.forEach((container, index) => {
        const { exec, resources, artifacts, lifecycle, endpoints } = container;
        const at = `/containers(${index})`;
        checkBlankCommand(exec?.command?.shell, `${at}/exec/command/shell`, findings);
        for (const name of ["healthCheck", "check"] as const)
            checkHealth(container[name] ?? {}, endpoints ?? [], `${at}/${name}`, findings);
        checkLittleMemory(resources?.mem, `${at}/resources/mem`, findings);
        checkKillGrace(lifecycle?.killGracePeriodSeconds, `${at}/lifecycle/killGracePeriodSeconds`, findings);
        artifacts?.forEach(({ uri }, number) => checkFetchUri(uri, `${at}/artifacts(${number})/uri`, findings));
    });
    const { placement, upgrade } = pod.scheduling ?? {};
    placement?.constraints?.forEach(({ fieldName, operator, value }, index) => {
        const words = [fieldName, operator, value].filter((word) => word !== undefined);
        checkConstraint(words, `/scheduling/placement/constraints(${index})`, findings);
    });
    checkUnusedSecrets(pod, findings);
    checkFixedPorts(pod, demandOfPod(pod).hostPorts, upgrade ?? {}, "/scheduling/upgrade", findings);
    checkDeadlock(pod, upgrade ?? {}, "/scheduling/upgrade", findings);
}

function checkRun({ cmd, env, artifacts, taskKillGracePeriodSeconds }: RunSettings, findings: Findings): void {
    checkBlankCommand(cmd, "/run/cmd", findings);
    checkVariableNames(env, "/run/env", findings);
    checkKillGrace(taskKillGracePeriodSeconds, "/run/taskKillGracePeriodSeconds", findings);
    artifacts?.forEach(({ uri }, index) => {
        checkUri("APP", uri, `/run/artifacts(${index})/uri`, findings);
        checkFetchUri(uri, `/run/artifacts(${index})/uri`, findings);
    });
}

export function checkPodsAndJobs({ items, jobs }: DeclaredWork, report: DefinitionReport): void {
    const run = (kind: "POD" | "JOB", source: string, check: (findings: Findings) => void): void => {
        const findings = new Findings();
        check(findings);
        for (const { severity, code, path, message, value, allowed, fix } of findings.all) {
            const issue = { code: code.replace("APP", kind), path: source + path, message, value, allowed, fix };
            if (severity === "refused") report.addError(issue);
            else report.addWarning(issue);
        }
    };
    for (const { kind, definition, source } of items)
        if (kind === "pod") run("POD", source, (findings) => checkPod(definition, findings));
    for (const { definition, source } of jobs)
        run("JOB", source, (findings) => checkRun(parseJob(definition).run ?? {}, findings));
}
