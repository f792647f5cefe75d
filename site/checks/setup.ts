/** `setup`: names, scripts and environment variables of the site's own scripts. */
import { formatCommand } from "../../common/commandText";
import { isSecretName } from "../../programs/service/settings";
import { formatPath } from "../fieldPath";
import { findScriptFault, listSetupSections, maximumScriptBytes } from "../plan/setup";
import type { SetupStepConfig } from "../schema";
import { checkEitherOr, checkName } from "./names";
import type { CheckInput, Report } from "./report";

type FieldPath = readonly PropertyKey[];

function checkScripts(path: FieldPath, step: SetupStepConfig, report: Report): void {
    checkEitherOr("SETUP_SCRIPT", formatPath(path), step, ["script", "scriptFile"], report);
    if (step.undo !== undefined && step.undoFile !== undefined)
        report.addError("SETUP_SCRIPT", formatPath([...path, "undoFile"]), "`undo` and `undoFile` cannot both be set", {
            value: step.undoFile,
            fix: "remove one of them",
        });
    for (const field of ["script", "undo"] as const) {
        const fault = step[field] === undefined ? undefined : findScriptFault(step[field]);
        if (fault !== undefined) report.addError("SETUP_SCRIPT", formatPath([...path, field]), fault);
    }
}

function checkEnvironment(path: FieldPath, { environment }: SetupStepConfig, report: Report): void {
    for (const [name, value] of Object.entries(environment)) {
        const variablePath = formatPath([...path, "environment", name]);
        if (!/^[A-Za-z_][A-Za-z0-9_]*$/.test(name))
            report.addError("SETUP_VARIABLE", variablePath, "is not a valid name of an environment variable", {
                value: name,
                allowed: "letters, digits and _, not beginning with a digit",
            });
        if (Buffer.byteLength(String(value)) > maximumScriptBytes)
            report.addError("SETUP_VARIABLE", variablePath, `is longer than ${maximumScriptBytes} bytes`);
        if (isSecretName(name) && !String(value).includes("${secret:"))
            report.addWarning(
                "SETUP_SECRET",
                variablePath,
                "looks like a secret, but is plain text in the stack file",
                {
                    fix: `${formatCommand("config set")} --secret NAME, and write "\${secret:NAME}" here`,
                },
            );
    }
}

/** Checks every `setup` field. Files and values of the stack are checked when they are read. */
export function checkSetup({ site }: CheckInput, report: Report): void {
    /** Where each step is declared, by host and name. */
    const declared = new Map<string, string>();
    for (const { path: section, steps, hosts } of listSetupSections(site))
        steps.forEach((step, index) => {
            const path = [...section, index];
            const namePath = formatPath([...path, "name"]);
            checkName("SETUP_NAME", namePath, step.name, report);
            checkScripts(path, step, report);
            checkEnvironment(path, step, report);
            const host = hosts.find((name) => declared.has(`${name}/${step.name}`));
            if (host !== undefined)
                report.addError("SETUP_TWICE", namePath, `${host} already has a step with this name`, {
                    value: step.name,
                    fix: `rename it, or the one at ${declared.get(`${host}/${step.name}`) ?? ""}`,
                });
            for (const name of hosts) declared.set(`${name}/${step.name}`, formatPath(path));
        });
}
