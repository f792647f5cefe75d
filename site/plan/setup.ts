/** Plans `setup`: which of the site's own scripts run on each host, and in which order. */
import { statSync } from "node:fs";
import { resolve } from "node:path";
import { referenceFormats, replaceReferences } from "../../definitions/references";
import { describeUnknown, VALUE_UNKNOWN } from "../../definitions/stackValues";
import { formatCommand } from "../../common/commandText";
import { applyEscapes } from "../../common/formats/escapes";
import { type Issue, makeIssue } from "../../common/issue";
import { findPastedCommand } from "../../common/source/slips";
import { readSourceText } from "../../common/source/sourceFile";
import { findScriptPlaceholders } from "../checks/placeholders";
import { formatPath } from "../fieldPath";
import { expandRanges } from "../hostRanges";
import type { StackValues } from "../load";
import type { SetupStepConfig, SiteConfig } from "../schema";
import { expandHosts } from "./hosts";
import { secretMark } from "./secrets";
import { listServices } from "./services";
import type { HostSpec, Rollout, SitePlan } from "./types";

export interface SetupStepPlan {
    readonly name: string;
    readonly script: string;
    /** Runs when the step is removed. @default - nothing runs */
    readonly undo?: string;
    /** With marks of secrets. */
    readonly environment: Readonly<Record<string, string>>;
    readonly version: number;
    readonly timeoutSec: number;
}

/** The steps of one host, in order. */
export interface HostSetupPlan extends Pick<HostSpec, "host" | "connection" | "offline"> {
    readonly steps: readonly SetupStepPlan[];
    /** Whether ZooKeeper or a master runs there. Steps change only one such host at a time. */
    readonly isQuorumMember: boolean;
    readonly hasServices: boolean;
    /** Of its agent. @default - it has none */
    readonly rollout?: Rollout;
}

/** A `setup` field of the stack file. */
export interface SetupSection {
    readonly path: readonly string[];
    readonly steps: readonly SetupStepConfig[];
    readonly hosts: readonly string[];
}

/** Every `setup` field with steps. A host runs them in this order. */
export function listSetupSections({ hosts, zookeeper, masters, pools }: SiteConfig): SetupSection[] {
    const sections: SetupSection[] = [
        ...Object.entries(hosts).map(([range, { setup }]) => ({
            path: ["hosts", range, "setup"],
            steps: setup,
            hosts: expandRanges([range]),
        })),
        { path: ["zookeeper", "setup"], steps: zookeeper.setup, hosts: Object.keys(zookeeper.members ?? {}) },
        { path: ["masters", "setup"], steps: masters.setup, hosts: expandRanges(masters.members ?? []) },
        ...Object.entries(pools).map(([name, pool]) => ({
            path: ["pools", name, "setup"],
            steps: pool.setup,
            hosts: expandRanges(pool.hosts),
        })),
    ];
    return sections.filter(({ steps }) => steps.length > 0);
}

/** Reads the scripts and values to which steps refer, and collects what is missing. */
class StepReader {
    public readonly issues: Issue[] = [];
    public readonly warnings: Issue[] = [];
    public readonly placeholders: Issue[] = [];
    /** Several steps may name the same file. */
    private readonly inspectedFiles = new Set<string>();

    public constructor(
        private readonly root: string,
        private readonly values: StackValues,
    ) {}

    public readStep(step: SetupStepConfig, path: readonly PropertyKey[]): SetupStepPlan {
        const { name, environment, version, timeoutSec } = step;
        return {
            name,
            script: step.script ?? this.readScript(formatPath([...path, "scriptFile"]), step.scriptFile) ?? "",
            undo: step.undo ?? this.readScript(formatPath([...path, "undoFile"]), step.undoFile),
            environment: Object.fromEntries(
                Object.entries(environment).map(([variable, value]) => [
                    variable,
                    this.fillValues(String(value), formatPath([...path, "environment", variable])),
                ]),
            ),
            version,
            timeoutSec,
        };
    }

    private readScript(path: string, file: string | undefined): string | undefined {
        if (file === undefined) return undefined;
        const absolute = resolve(this.root, file);
        if (statSync(absolute, { throwIfNoEntry: false })?.isFile() !== true) {
            this.issues.push(
                makeIssue("SETUP_FILE", path, "there is no such file", {
                    value: file,
                    allowed: `a path relative to ${this.root}`,
                }),
            );
            return undefined;
        }
        const text = readSourceText(absolute);
        if (typeof text !== "string") {
            this.issues.push({
                ...makeIssue("SETUP_FILE", path, text.message, { fix: text.fix }),
                file,
                line: text.line,
            });
            return undefined;
        }
        const fault = findScriptFault(text);
        if (fault !== undefined) this.issues.push(makeIssue("SETUP_SCRIPT", path, fault, { value: file }));
        else if (!this.inspectedFiles.has(file)) this.inspectScript(text, file, path);
        return text;
    }

    private inspectScript(text: string, file: string, path: string): void {
        this.inspectedFiles.add(file);
        this.placeholders.push(...findScriptPlaceholders(text, file, path));
        const pasted = findPastedCommand(text);
        if (pasted !== undefined) this.warnings.push({ code: "SETUP_TEXT", path, file, ...pasted });
    }

    private fillValues(text: string, path: string): string {
        return replaceReferences(text, false, ({ text: reference, kind, name, escapes, unknownFormat }) => {
            if (kind === "number") return reference;
            if (unknownFormat !== undefined)
                this.issues.push(
                    makeIssue("SETUP_VALUE", path, `${reference} has an unknown format`, {
                        value: unknownFormat,
                        allowed: referenceFormats.join(", "),
                    }),
                );
            if (kind === "secret" && this.values.hasSecret(name)) return secretMark(name, escapes);
            const value = kind === "config" ? this.values.config(name) : undefined;
            const written = kind === "config" ? this.values.numberText?.(name) : undefined;
            if (value !== undefined && written !== undefined && written !== value)
                this.issues.push(
                    makeIssue("SETUP_VALUE_NUMBER", path, `the stack's value "${name}" would become ${value}`, {
                        value: written,
                        fix: `put it in quotation marks in the stack file: "${written}"`,
                    }),
                );
            if (value !== undefined) return applyEscapes(value, escapes);
            const [thing, option] = kind === "secret" ? ["secret", "--secret "] : ["value", ""];
            const fix = `${formatCommand("config set")} ${option}${name}`;
            if (this.values.isPartial === true)
                this.warnings.push(makeIssue(VALUE_UNKNOWN, path, describeUnknown(thing, name)));
            else this.issues.push(makeIssue("SETUP_VALUE", path, `the stack has no ${thing} "${name}"`, { fix }));
            return "";
        });
    }
}

/** Linux refuses a longer environment variable, which is how undo scripts reach the program that runs them. */
export const maximumScriptBytes = 100_000;

/** @returns undefined for a script that can run */
export function findScriptFault(script: string): string | undefined {
    if (Buffer.byteLength(script) > maximumScriptBytes)
        return `is longer than ${maximumScriptBytes} bytes: let the script download large data`;
    // A shebang line is not a command.
    const isEmpty = script.split("\n").every((line) => line.trim() === "" || line.startsWith("#"));
    return isEmpty ? "the script has no command" : undefined;
}

interface PlannedSetup {
    readonly setup: readonly HostSetupPlan[];
    readonly issues: readonly Issue[];
    readonly warnings: readonly Issue[];
    readonly placeholders: readonly Issue[];
}

/**
 * @param root the folder to which the paths of scripts refer
 * @returns the hosts with steps, in the order of the stack file; every missing file and value
 */
export function planSetup(site: SiteConfig, plan: SitePlan, root: string, values: StackValues): PlannedSetup {
    const sections = listSetupSections(site);
    if (sections.length === 0) return { setup: [], issues: [], warnings: [], placeholders: [] };
    const reader = new StepReader(root, values);
    const stepsByHost = new Map<string, SetupStepPlan[]>();
    for (const { path, steps, hosts } of sections) {
        const planned = steps.map((step, index) => reader.readStep(step, [...path, index]));
        for (const host of hosts) stepsByHost.set(host, [...(stepsByHost.get(host) ?? []), ...planned]);
    }
    const serving = new Set(listServices(plan).map(({ host }) => host));
    const quorum = new Set([...plan.zookeeper.members, ...plan.masters.members].map(({ host }) => host));
    const rollouts = new Map(plan.pools.flatMap(({ agents }) => agents.map(({ host, rollout }) => [host, rollout])));
    const machines = new Set(plan.instances.map(({ host }) => host));
    const setup = Array.from(expandHosts(site).hosts.values()).flatMap(
        ({ name, connection, offline, vm }): HostSetupPlan[] => {
            const steps = stepsByHost.get(name);
            // A virtual machine that nothing uses is not created.
            if (steps === undefined || (vm !== undefined && !machines.has(name))) return [];
            const [isQuorumMember, hasServices] = [quorum.has(name), serving.has(name)];
            return [
                { host: name, connection, offline, steps, isQuorumMember, hasServices, rollout: rollouts.get(name) },
            ];
        },
    );
    return { setup, issues: reader.issues, warnings: reader.warnings, placeholders: reader.placeholders };
}
