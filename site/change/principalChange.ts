/** What happens to frameworks whose principal is removed from the stack file. */
import type { Framework } from "../../clients/mesos/client";
import { type Issue, makeIssue } from "../../common/issue";
import { type JsonObject, omitKeys } from "../../common/json";
import { formatPath } from "../fieldPath";
import { masterPaths } from "../plan/paths";
import { type Acl, type Acls, formatAcls, frameworkPrincipals } from "../plan/principals";
import type { MasterService } from "../plan/types";

/**
 * Names of the frameworks whose work the stack declares: their apps and jobs are deleted before their servers. A state of an earlier
 * release does not record them until its next `up`.
 */
export const listManagedFrameworks = ({ managedFrameworks }: MasterService): readonly string[] =>
    managedFrameworks ?? ["marathon", "metronome"];

/**
 * Principals under which frameworks could register before a change, but not after it.
 * @param before access rules of the masters; undefined if unknown
 * @param after likewise
 */
export function findRemovedPrincipals(before: string | undefined, after: string | undefined): string[] {
    if (before === undefined || after === undefined || before === after) return [];
    const remaining = frameworkPrincipals(after);
    return frameworkPrincipals(before).filter((principal) => !remaining.includes(principal));
}

/**
 * Refuses to remove the principals of frameworks that have tasks, because nothing else in the stack would end these.
 * @param before the masters before the change: a scheduler that is being removed is no longer in the plan
 */
export function checkPrincipalsChange(
    removed: readonly string[],
    frameworks: readonly Framework[],
    before: MasterService,
): Issue[] {
    const managed = listManagedFrameworks(before);
    return frameworks
        .filter(
            ({ name, principal = "", tasks }) => tasks > 0 && removed.includes(principal) && !managed.includes(name),
        )
        .map(({ id, name, principal = "", tasks }) =>
            makeIssue(
                "PRINCIPAL_IN_USE",
                formatPath(["frameworks", principal]),
                `the framework "${name}" (${id}) still has ${tasks} tasks and uses this principal, which is no longer declared`,
                {
                    fix: "wait for its tasks to end, or remove its work and run up; then remove the principal",
                },
            ),
        );
}

interface Credential {
    readonly principal: string;
}

/** The items after a change, and those from before it that are kept, at their old places. */
function mergeItems<Item>(before: readonly Item[], after: readonly Item[], isKept: (item: Item) => boolean): Item[] {
    const [old, next] = [before, after].map((items) => new Set(items.map((item) => JSON.stringify(item))));
    return [
        ...before.filter((item) => next?.has(JSON.stringify(item)) === true || isKept(item)),
        ...after.filter((item) => old?.has(JSON.stringify(item)) !== true),
    ];
}

function mergeCredentials(before: string, after: string, principals: readonly string[]): string {
    const [old, next] = [before, after].map((text) => JSON.parse(text) as { readonly credentials: Credential[] });
    const isKept = ({ principal }: Credential): boolean => principals.includes(principal);
    const credentials = mergeItems(old?.credentials ?? [], next?.credentials ?? [], isKept);
    return `${JSON.stringify({ credentials }, undefined, 2)}\n`;
}

function mergeAcls(before: string, after: string, principals: readonly string[]): string {
    const readAcls = (text: string): Acls => omitKeys(JSON.parse(text) as JsonObject, "permissive") as unknown as Acls;
    const [old, next] = [readAcls(before), readAcls(after)];
    const isKept = ({ principals: entity }: Acl): boolean =>
        entity !== undefined &&
        "values" in entity &&
        entity.values.every((principal) => principals.includes(principal));
    const actions = [...new Set([...Object.keys(old), ...Object.keys(next)])];
    const merged = actions.map(
        (action) => [action, mergeItems(old[action] ?? [], next[action] ?? [], isKept)] as const,
    );
    return formatAcls(Object.fromEntries(merged.filter(([, acls]) => acls.length > 0)));
}

/**
 * Files of a master that still accept some principals which the stack file no longer has. The masters change before a framework and its
 * work are removed: without its principal it could not register any more, and its jobs could never be deleted.
 */
export function keepPrincipals<File extends { readonly content: string }>(
    before: Readonly<Record<string, File>>,
    after: Readonly<Record<string, File>>,
    principals: readonly string[],
): Readonly<Record<string, File>> {
    const merge = (path: string, mergeTexts: typeof mergeAcls): Record<string, File> => {
        const [old, next] = [before[path], after[path]];
        if (old === undefined || next === undefined) return {};
        return { [path]: { ...next, content: mergeTexts(old.content, next.content, principals) } };
    };
    try {
        return {
            ...after,
            ...merge(masterPaths.credentials, mergeCredentials),
            ...merge(masterPaths.acls, mergeAcls),
        };
    } catch {
        // A preview may not know the new texts, and somebody may have edited the old ones.
        return after;
    }
}
