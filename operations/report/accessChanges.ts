/** What changed security groups open to whom, and whose keys hosts gain and lose. */
import { groupBy } from "../../common/groupBy";
import { formatValue, UNKNOWN } from "../../common/json";
import { compareNames, sortNames } from "../../common/wording";
import { SECURITY_RULES, TEAM_KEYS } from "../../site/deployed/resources";
import type { ResourceState } from "../../stack/preview/events";
import type { Step } from "../../stack/preview/steps";

export interface AccessChange {
    /** Names of the security groups, with their projects; for keys, of the hosts. */
    readonly groups: readonly string[];
    /** It is about SSH keys. @default false */
    readonly isLogin?: true;
    readonly change: "opens" | "closes";
    /** For example `22 from 10.254.0.0/16`. */
    readonly access: readonly string[];
}

const ruleType = "openstack:networking/secGroupRule:SecGroupRule";

export const isSecurityRule = ({ type }: Pick<Step, "type">): boolean => type === ruleType;

interface Rule {
    readonly group: string;
    readonly service: string;
    readonly source: string;
}

/** The ids of groups are unknown before they exist, but the rule's name contains the names: `one-prod-masters-5050-from-prod-agents`. */
function parseRule(name: string, state: ResourceState): Rule {
    const { protocol = "any", portRangeMin: low = 0, portRangeMax: high = 0 } = SECURITY_RULES.read(state) ?? {};
    const ports = low === high ? String(low) : `${low}-${high}`;
    const isTcp = protocol === "tcp";
    const [group = name, source = "anywhere"] = name.split(`-${isTcp ? "" : `${protocol}-`}${ports}-from-`);
    if (protocol === "vrrp") return { group, service: "VRRP", source };
    return { group, service: isTcp ? ports : `${ports}/${protocol}`, source };
}

/** `22, 5050 from 10.254.0.0/16, prod-agents`: sources with the same services share a text. */
function formatAccess(rules: readonly Rule[]): string[] {
    const bySource = groupBy(rules, ({ source }) => source);
    const sources = Array.from(bySource, ([source, same]) => ({
        source,
        services: sortNames(same.map(({ service }) => service)).join(", "),
    }));
    return Array.from(
        groupBy(sources, ({ services }) => services),
        ([services, same]) => `${services} from ${sortNames(same.map(({ source }) => source)).join(", ")}`,
    );
}

function describeRules(rules: readonly Rule[], change: AccessChange["change"]): AccessChange[] {
    const groups = Array.from(
        groupBy(rules, ({ group }) => group),
        ([group, own]) => ({ group, access: sortNames(formatAccess(own)) }),
    );
    return Array.from(
        groupBy(groups, ({ access }) => access.join()),
        ([, same]) => ({ groups: sortNames(same.map(({ group }) => group)), change, access: same[0].access }),
    ).sort((a, b) => compareNames(a.groups.join(), b.groups.join()));
}

/** The rules of an address group stay the same when it gains or loses entries. */
function listEntries(steps: readonly Step[], side: "before" | "after"): Rule[] {
    const read = (state: ResourceState | undefined): string[] =>
        [state?.inputs?.["addresses"] ?? []].flat().map(formatValue);
    return steps
        .filter(({ type }) => type === "openstack:networking/addressGroupV2:AddressGroupV2")
        .flatMap((step) => {
            const others = new Set(read(side === "after" ? step.before : step.after));
            return read(step[side])
                .filter((entry) => !others.has(entry))
                .map((entry) => ({
                    group: step.name,
                    service: "its ports",
                    source: entry === UNKNOWN ? "a new address" : entry,
                }));
        });
}

const isKeyStep = ({ type }: Pick<Step, "type">): boolean => type === "mesos:index:AuthorizedKeys";

/** The keys that hosts have only on one side of the change. */
function listKeys(steps: readonly Step[], side: "before" | "after"): Rule[] {
    return steps.filter(isKeyStep).flatMap((step) => {
        const { keys = {}, hosts = {} } = TEAM_KEYS.read(step[side]) ?? {};
        const other = TEAM_KEYS.read(side === "after" ? step.before : step.after)?.keys;
        const changed = Object.entries(keys).filter(([name, key]) => other?.[name] !== key);
        return Object.keys(hosts).flatMap((group) =>
            changed.map(([name]) => ({ group, service: "SSH", source: `the key of ${name}` })),
        );
    });
}

export function findAccessChanges(steps: readonly Step[]): AccessChange[] {
    const changed = steps.filter((step) => isSecurityRule(step) && step.change !== "same");
    const readRules = (side: "before" | "after"): Rule[] => [
        ...changed.flatMap(({ name, [side]: state }) => (state === undefined ? [] : [parseRule(name, state)])),
        ...listEntries(steps, side),
    ];
    const logins = [
        ...describeRules(listKeys(steps, "after"), "opens"),
        ...describeRules(listKeys(steps, "before"), "closes"),
    ];
    return [
        ...describeRules(readRules("after"), "opens"),
        ...describeRules(readRules("before"), "closes"),
        ...logins.map((change) => ({ ...change, isLogin: true as const })),
    ];
}
