/** Groups: trees of apps and pods, and the few settings of the groups themselves. */
import { type JsonObject, objectsIn, formatValue } from "../../common/json";
import { booleanField, listField, numberField } from "../basicFields";
import { findCycles } from "../cycles";
import { type Dialect, type Fields, readFields } from "../fields";
import { type Finding, Findings } from "../finding";
import { pathId } from "./appFields";
import { checkApp } from "./checkApp";
import { absoluteId, dependenciesOf } from "./paths";
import { checkPod } from "./pod";
import type { MarathonFacts } from "./server";

export const groupDialect: Dialect = { code: "GROUP", server: "marathon", unknownKeys: "dropped" };

export const groupFields: Fields = {
    id: pathId,
    // Members are checked one by one.
    apps: listField({ type: "any" }),
    pods: listField({ type: "any" }),
    groups: listField({ type: "any" }),
    dependencies: listField(pathId),
    enforceRole: booleanField(),
    scaleBy: numberField(),
    version: { type: "any" },
};

/** A group without its members. */
export interface GroupSettings {
    readonly id: string;
    readonly dependencies?: readonly string[];
    readonly enforceRole?: boolean;
}

export interface GroupMember {
    readonly kind: "app" | "pod";
    /** Absolute. */
    readonly id: string;
    readonly definition: JsonObject;
    /** Its position in the group document, e.g. `/groups(0)/apps(1)`. */
    readonly at: string;
}

export interface FlatGroup {
    readonly groups: readonly GroupSettings[];
    readonly apps: readonly GroupMember[];
    readonly pods: readonly GroupMember[];
    readonly findings: readonly Finding[];
}

/** Turns a finding about a member into one about the group document. */
function prefixPaths(finding: Finding, prefix: string): Finding {
    const { path, server } = finding;
    return {
        ...finding,
        path: path === "/" ? prefix || "/" : `${prefix}${path}`,
        server: server && { ...server, path: server.path === "/" ? "/" : `${prefix}${server.path}` },
    };
}

/** A group whose members are being read. */
interface OpenGroup {
    readonly id: string;
    readonly at: string;
    /** Whether it, or a group above it, enforces its role. */
    readonly isRoleEnforced: boolean;
    /** Positions of its members so far, by id. */
    readonly positions: Map<string, string>;
}

/** The server's answer to a GET has every setting, also those that nobody has made. Its `version` tells it from a declaration. */
function readSettings({ version, dependencies, enforceRole }: JsonObject, parent: string): Omit<GroupSettings, "id"> {
    const isAnswer = version !== undefined;
    const others = Array.isArray(dependencies)
        ? dependencies.map((other) => absoluteId(formatValue(other), parent))
        : undefined;
    return {
        dependencies: isAnswer && others?.length === 0 ? undefined : others,
        enforceRole: enforceRole === true || (enforceRole === false && !isAnswer) ? enforceRole : undefined,
    };
}

/** As written; empty if it is missing or no text. */
const idOf = ({ id }: JsonObject): string => (typeof id === "string" ? id : "");

class GroupReader {
    public readonly groups: GroupSettings[] = [];
    public readonly apps: GroupMember[] = [];
    public readonly pods: GroupMember[] = [];
    public readonly findings = new Findings();

    public constructor(private readonly server: MarathonFacts) {}

    public readGroup(group: unknown, parent: string, at: string, isParentEnforced: boolean): void {
        const shape = new Findings();
        const read = readFields(groupFields, group, groupDialect, shape);
        this.addFindings(shape.all, at);
        const id = absoluteId(idOf(read), parent);
        if (id !== parent) this.checkInside(read, id, parent, at);
        this.checkSettings(read, id, at);
        const { enforceRole } = read;
        this.groups.push({ id, ...readSettings(read, parent) });
        const isRoleEnforced = isParentEnforced || enforceRole === true;
        const open = { id, at, isRoleEnforced, positions: new Map<string, string>() };
        this.readMembers("app", read, open);
        this.readMembers("pod", read, open);
        objectsIn(read["groups"]).forEach((subgroup, index) => {
            const position = `${at}/groups(${index})`;
            this.checkDuplicate(absoluteId(idOf(subgroup), id), position, open);
            this.readGroup(subgroup, id, position, isRoleEnforced);
        });
    }

    private readMembers(kind: GroupMember["kind"], read: JsonObject, group: OpenGroup): void {
        const { enforcedGroups = [] } = this.server;
        const [, top = ""] = group.id.split("/");
        const server = group.isRoleEnforced
            ? { ...this.server, enforcedGroups: [...enforcedGroups, top] }
            : this.server;
        const check = kind === "app" ? checkApp : checkPod;
        objectsIn(read[`${kind}s`]).forEach((definition, index) => {
            const at = `${group.at}/${kind}s(${index})`;
            const id = absoluteId(idOf(definition), group.id);
            this.checkInside(definition, id, group.id, at);
            this.checkDuplicate(id, at, group);
            this.addFindings(check(definition, server, group.id), at);
            this[`${kind}s`].push({ kind, id, definition, at });
        });
    }

    private addFindings(findings: readonly Finding[], at: string): void {
        this.findings.all.push(...findings.map((finding) => prefixPaths(finding, at)));
    }

    private checkInside(definition: JsonObject, id: string, group: string, at: string): void {
        if (group === "/" || id.startsWith(`${group}/`)) return;
        this.findings.refuse("GROUP_MEMBER", `${at}/id`, `is not inside ${group}`, {
            value: definition["id"],
            server: { error: `Identifier is not child of '${group}'` },
        });
    }

    private checkDuplicate(id: string, at: string, { positions }: OpenGroup): void {
        const first = positions.get(id);
        if (first !== undefined)
            this.findings.refuse("GROUP_DUPLICATE", at, `${id} is declared twice: the server would keep only one`, {
                fix: `see ${first}`,
            });
        positions.set(id, at);
    }

    private checkSettings({ version, scaleBy, enforceRole }: JsonObject, id: string, at: string): void {
        if (version !== undefined)
            // Only members and settings are sent, but the server itself refuses it.
            this.findings.add(
                "warning",
                "GROUP_READ_ONLY",
                `${at}/version`,
                "is reported by the server, not a setting: ignored",
                { server: { error: "not allowed in conjunction with other properties." } },
            );
        if (scaleBy !== undefined)
            this.findings.refuse("GROUP_SCALE_BY", `${at}/scaleBy`, "is a command, not a setting", {
                fix: "set each app's instances",
            });
        if (enforceRole === true && id.split("/").length > 2)
            this.findings.refuse("GROUP_ENFORCE_ROLE", `${at}/enforceRole`, "is only for top-level groups", {
                server: { error: "enforceRole can only be set on top-level groups" },
            });
    }
}

/**
 * Reads a group document: the settings of each group, every app and pod with its absolute id, and all findings.
 * @param base group that a relative id is in
 */
export function flattenGroup(group: unknown, server: MarathonFacts, base = "/"): FlatGroup {
    const reader = new GroupReader(server);
    reader.readGroup(group, base, "", false);
    const { groups, apps, pods, findings } = reader;
    const members = [...apps, ...pods];
    for (const cycle of findCycles(
        members.map(({ id, definition }) => ({ id, dependencies: dependenciesOf(definition, id) })),
    ))
        findings.refuse("GROUP_CYCLE", "/", `the apps depend on each other: ${cycle.join(" → ")}`, {
            server: { error: "Dependency graph has cyclic dependencies." },
        });
    const hasSettings = groups.some(
        ({ dependencies, enforceRole }) => dependencies !== undefined || enforceRole === true,
    );
    if (members.length === 0 && !hasSettings) findings.warn("GROUP_EMPTY", "/", "contains no app and no pod");
    return { groups, apps, pods, findings: findings.all };
}
