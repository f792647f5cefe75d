/** The hosts, groups and variables of an Ansible inventory, whatever its format. */
import type { Json } from "../../common/json";
import { MAX_HOSTS } from "../hostRanges";
import type { HostSources, Origin } from "./sources";

export interface Variable {
    readonly value: Json;
    readonly origin: Origin;
}

export type Variables = Map<string, Variable>;

/** A host or a group. */
export interface Member {
    readonly name: string;
    /** Its first mention. */
    readonly origin: Origin;
    readonly variables: Variables;
    readonly parents: Set<Member>;
}

/** @param range `01:20`, `a:f` or `0:20:2`. @returns nothing if it is faulty */
function listRange(range: string): string[] {
    const [, first = "", last = "", step = "1"] =
        /^(\d{0,15}):(\d{1,15})(?::([1-9]\d{0,14}))?$/.exec(range) ??
        /^([a-z]):([a-z])(?::([1-9]\d?))?$/.exec(range) ??
        [];
    const radix = /\d/.test(last) ? 10 : 36;
    const [low, high] = [parseInt(first || "0", radix), parseInt(last, radix)];
    const length = Math.floor((high - low) / Number(step)) + 1;
    if (!(length > 0 && length <= MAX_HOSTS)) return [];
    return Array.from({ length }, (_, index) =>
        (low + index * Number(step)).toString(radix).padStart(first.length, "0"),
    );
}

/** @returns nothing if a range is faulty, or there are too many names */
function expandPattern(pattern: string): string[] {
    let names = [""];
    for (const [index, part] of pattern.split(/\[([^[\]]*)\]/).entries()) {
        const endings = index % 2 === 1 ? listRange(part) : [part].filter((text) => /^[\w.-]*$/.test(text));
        if (names.length * endings.length > MAX_HOSTS) return [];
        names = names.flatMap((name) => endings.map((ending) => name + ending));
    }
    return names;
}

function getOrAdd(members: Map<string, Member>, name: string, origin: Origin): Member {
    const member: Member = members.get(name) ?? { name, origin, variables: new Map(), parents: new Set() };
    members.set(name, member);
    return member;
}

function listAncestors({ parents }: Member): Set<Member> {
    const found = new Set(parents);
    for (const group of found) for (const parent of group.parents) found.add(parent);
    return found;
}

export class Inventory {
    public readonly hosts = new Map<string, Member>();
    public readonly groups = new Map<string, Member>();
    private readonly all: Member;
    private readonly ungrouped: Member;
    private readonly depths = new Map<Member, number>();
    private readonly withChildren = new Set<Member>();

    public constructor(
        file: string,
        public readonly sources: HostSources,
    ) {
        this.all = this.addGroup("all", { file });
        this.ungrouped = this.addGroup("ungrouped", { file });
        this.depths.set(this.all, 0);
    }

    public addGroup(name: string, origin: Origin): Member {
        return getOrAdd(this.groups, name, origin);
    }

    public addChild(parent: Member, name: string, origin: Origin): Member {
        const child = this.addGroup(name, origin);
        this.withChildren.add(parent);
        const isAncestor = this.withChildren.has(child) && listAncestors(parent).has(child);
        if (child === parent || child === this.all || isAncestor)
            this.sources.refuse(origin, "a group contains itself", {
                value: name,
                fix: `remove it from the children of ${parent.name}`,
            });
        else child.parents.add(parent);
        return child;
    }

    /** @param pattern a name with any ranges, and perhaps `:PORT` */
    public addHosts(group: Member, pattern: string, variables: Variables, origin: Origin): void {
        const [, ranges = pattern, port] = /^(.*):(\d+)$/.exec(pattern) ?? [];
        const names = this.hosts.size > MAX_HOSTS ? [] : expandPattern(ranges);
        if (names.length === 0)
            this.sources.refuse(origin, "this is neither a host nor a range of hosts", {
                allowed: `e.g. node1, node1:2222, node[01:20] or rack-[a:f]; at most ${MAX_HOSTS} hosts`,
            });
        for (const name of names) {
            const isNew = !this.hosts.has(name);
            const host = getOrAdd(this.hosts, name, origin);
            if (group !== this.all && group !== this.ungrouped) host.parents.add(group);
            if (isNew && port !== undefined) host.variables.set("ansible_port", { value: port, origin });
            for (const [key, variable] of variables) host.variables.set(key, variable);
        }
    }

    /** Without recursion, since groups can be nested to any depth. */
    private depthOf(group: Member): number {
        const { depths } = this;
        const pending = [group];
        for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
            if (depths.has(next)) continue;
            const parents = [...next.parents];
            const unknown = parents.filter((parent) => !depths.has(parent));
            if (unknown.length > 0) pending.push(next, ...unknown);
            else depths.set(next, 1 + parents.reduce((most, parent) => Math.max(most, depths.get(parent) ?? 0), 0));
        }
        return depths.get(group) ?? 0;
    }

    /** All groups of a host in a complete inventory. The variables of later ones take precedence. */
    public listGroups(host: Member): Member[] {
        const groups = host.parents.size === 0 ? new Set([this.ungrouped]) : listAncestors(host);
        const priorityOf = ({ variables }: Member): number =>
            Number(variables.get("ansible_group_priority")?.value ?? 1);
        return [...groups.add(this.all)].sort(
            (a, b) => this.depthOf(a) - this.depthOf(b) || priorityOf(a) - priorityOf(b) || (a.name < b.name ? -1 : 1),
        );
    }
}
