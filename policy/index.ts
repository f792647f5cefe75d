/** The policy pack: `pulumi preview --policy-pack THIS_FOLDER [--policy-pack-config FILE]`. The rules are in rules.ts. */
import {
    PolicyPack,
    type EnforcementLevel,
    type PolicyResource,
    type ResourceValidationArgs,
    type ResourceValidationPolicy,
    type StackValidationPolicy,
} from "@pulumi/policy";
import type { PolicyConfigJSONSchema } from "@pulumi/policy/schema";
import * as rules from "./rules";
import { readProperties, recordSecrets } from "./secrets";

recordSecrets();

function readResource(resource: ResourceValidationArgs | PolicyResource): rules.DeclaredResource {
    const { type, name, urn, opts } = resource;
    return { type, name, urn, protect: opts.protect, ...readProperties(resource.props as Record<string, unknown>) };
}

/**
 * Resources as they were when each was checked alone. For a whole stack the engine passes outputs, and the rules are about inputs.
 */
const checked = new Map<string, rules.DeclaredResource>();

interface Rule<Config> {
    readonly name: string;
    readonly description: string;
    readonly level: EnforcementLevel;
    readonly defaults: Config;
    readonly schema: Readonly<Record<keyof Config, PolicyConfigJSONSchema>>;
    readonly check: (all: readonly rules.DeclaredResource[], config: Config) => rules.Violation[];
}

function describeRule<Config extends object>({ name, description, level, defaults, schema }: Rule<Config>) {
    const properties = Object.fromEntries(
        (Object.keys(schema) as (keyof Config & string)[]).map((key) => [
            key,
            { ...schema[key], default: defaults[key] as PolicyConfigJSONSchema["default"] },
        ]),
    );
    return { name, description, enforcementLevel: level, configSchema: { properties } };
}

/** Checks each resource alone, before it is created. */
function resourcePolicy<Config extends object>(rule: Rule<Config>): ResourceValidationPolicy {
    return {
        ...describeRule(rule),
        validateResource: (args, report) => {
            const resource = readResource(args);
            checked.set(resource.urn, resource);
            const config = { ...rule.defaults, ...args.getConfig<Partial<Config>>() };
            for (const { message } of rule.check([resource], config)) report(message);
        },
    };
}

/** Checks all resources together, at the end of a preview. At least one rule for single resources must be enabled. */
function stackPolicy<Config extends object>(rule: Rule<Config>): StackValidationPolicy {
    return {
        ...describeRule(rule),
        validateStack: (args, report) => {
            const config = { ...rule.defaults, ...args.getConfig<Partial<Config>>() };
            const all = args.resources.map((resource) => checked.get(resource.urn) ?? readResource(resource));
            for (const { urn, message } of rule.check(all, config)) report(message, urn);
        },
    };
}

const texts: PolicyConfigJSONSchema = { type: "array", items: { type: "string" } };

// The name is the last part of the engine's "policy pack" lines.
new PolicyPack("pulumi-mesos", {
    policies: [
        stackPolicy({
            name: "zones",
            description: "The members of a quorum, and the hosts of a pool, are in different zones.",
            level: "mandatory",
            defaults: { quorum: 3, pools: 1 },
            schema: { quorum: { type: "integer", minimum: 1 }, pools: { type: "integer", minimum: 1 } },
            check: rules.checkZones,
        }),
        resourcePolicy({
            name: "protection",
            description: "Hosts that must not be lost, quorums and data volumes are protected.",
            level: "advisory",
            defaults: { hosts: [] as readonly string[], quorum: true, volumes: true },
            schema: { hosts: texts, quorum: { type: "boolean" }, volumes: { type: "boolean" } },
            check: rules.checkProtection,
        }),
        resourcePolicy({
            name: "authentication",
            description: "Frameworks, agents and HTTP clients must authenticate.",
            level: "mandatory",
            defaults: {},
            schema: {},
            check: rules.checkAuthentication,
        }),
        resourcePolicy({
            name: "versions",
            description: "Packages are pinned to allowed versions.",
            level: "advisory",
            defaults: {
                allowed: {},
                pinned: ["mesos", "marathon", "metronome"] as readonly string[],
            },
            schema: { allowed: { type: "object", additionalProperties: texts }, pinned: texts },
            check: rules.checkVersions,
        }),
        resourcePolicy({
            name: "no-plain-secret",
            description: "Variables of apps and jobs with names like API_TOKEN are secrets of the stack.",
            level: "mandatory",
            defaults: { except: [] as readonly string[] },
            schema: { except: texts },
            check: rules.checkPlainSecrets,
        }),
        stackPolicy({
            name: "headroom",
            description: "The declared apps still fit if the largest zone fails.",
            level: "advisory",
            defaults: { sparePercent: 10 },
            schema: { sparePercent: { type: "number", minimum: 0 } },
            check: rules.checkHeadroom,
        }),
        resourcePolicy({
            name: "naming",
            description: "Names of hosts, pools and apps match the site's patterns.",
            level: "advisory",
            defaults: { hosts: "^[a-z][a-z0-9-]*$", pools: "^[a-z][a-z0-9-]*$", apps: "" },
            schema: { hosts: { type: "string" }, pools: { type: "string" }, apps: { type: "string" } },
            check: rules.checkNaming,
        }),
    ],
});
