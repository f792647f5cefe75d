/** Dangers for virtual machines, volumes, secrets, apps and capacity. */
import { nameOf } from "../../../clients/pulumiUrn";
import { groupBy } from "../../../common/groupBy";
import { formatCount, formatNames, toGiB } from "../../../common/wording";
import { findRollback } from "../../../provider/rolledBack";
import { splitRecorded } from "../../../provider/unfinishedReason";
import { describeSecretRenewal } from "../../../site/change/secretChange";
import { describeMisfit } from "../../../site/deployed/headroom";
import type { Step } from "../../../stack/preview/steps";
import { type Amount, type Capacity, hasOwnAgents, worstZones } from "../capacity";
import { authorityType } from "../certificates";
import { type Changes, type Danger, dangersOf } from "./danger";

const namesOf = (resources: readonly { readonly name: string }[]): string =>
    formatNames(resources.map(({ name }) => name));

const isRemoved = ({ change }: { readonly change: Step["change"] }): boolean =>
    change === "delete" || change === "replace";

/** Resources whose last change failed half-way: they may not be as the state says. */
export function unfinishedDangers({ preview }: Changes): Danger[] {
    const unfinished = preview.steps.flatMap(({ name, before, paths }) => {
        const [error] = before?.initErrors ?? [];
        if (error === undefined) return [];
        // Resources of other plugins have only the engine's record.
        const { reason = error.split("\n")[0] ?? "" } = splitRecorded(before?.outputs ?? {});
        return [{ name, reason, isRolledBack: findRollback(before?.outputs) !== undefined, paths }];
    });
    return Array.from(
        groupBy(unfinished, ({ reason }) => reason),
        ([reason, group]): Danger => {
            const subject = `${namesOf(group)} (${reason})`;
            if (!group.every(({ isRolledBack }) => isRolledBack))
                return {
                    kind: "unfinished",
                    text: `the last change failed half-way, and this run continues it: ${subject}`,
                };
            const isReverted = group.every(({ paths }) => paths.length === 0) || undefined;
            return { kind: "unfinished", text: `the last update was rolled back: ${subject}`, isRoutine: isReverted };
        },
    );
}

export function machineDangers({ cloud }: Changes): Danger[] {
    const volumes = cloud.filter((item) => item.what === "volume" && isRemoved(item));
    const lost = volumes.filter(({ retained }) => !retained);
    const kept = volumes.filter(({ retained }) => retained);
    const machines = cloud.filter(({ what }) => what === "virtual machine");
    const deleted = machines.filter(({ change }) => change === "delete");
    const replaced = machines.filter(({ change }) => change === "replace");
    const byCause = groupBy(replaced, ({ because }) => because.join(", ") || "unknown reason");
    return [
        ...dangersOf(
            ["data", lost, `volumes are deleted with their data: ${namesOf(lost)}`],
            ["data", kept, `volumes leave the stack, but remain in OpenStack: ${namesOf(kept)}`],
        ),
        ...Array.from(byCause, ([cause, group]): Danger => ({
            kind: "machine",
            text: `${formatCount(group.length, "virtual machine")} replaced: ${namesOf(group)} (${cause})`,
        })),
        ...dangersOf([
            "machine",
            deleted,
            `${formatCount(deleted.length, "virtual machine")} deleted: ${namesOf(deleted)}`,
        ]),
    ];
}

/** The engine's error for the first protected resource that would be removed. Its advice does not suit a site. */
const protectionError = /^unable to (?:replace|delete) resource "([^"]+)"[^]*?marked for protection/;

export const isProtectionError = (message: string): boolean => protectionError.test(message);

export function protectionDangers({ preview, cloud, hosts }: Changes): Danger[] {
    const urns = preview.errors.flatMap(({ message }) => protectionError.exec(message)?.[1] ?? []);
    const machines = urns.filter((urn) => urn.includes("compute/instance:Instance::"));
    // A machine stands for the services on it.
    const refused =
        machines.length > 0 ? machines.map((urn) => nameOf(urn).replace(/-instance$/, "")) : urns.map(nameOf);
    const removed = [
        ...cloud.filter((item) => item.protect && isRemoved(item)).map(({ what, name }) => `${what} ${name}`),
        ...hosts
            .filter(({ protect, action }) => protect && action !== "changes")
            .map(({ host, tier }) => `${tier} on ${host}`),
    ];
    const advice =
        "leave it out of the change (for a new image: declare the present id under another name), or run up with `protect: false` first";
    const end = "protected, but would be removed or replaced";
    return dangersOf(
        ["pet", refused, `${formatNames(refused)} is ${end}: up would change nothing; ${advice}`],
        ["pet", removed, `${end}: ${removed.join(", ")}; up will refuse`],
    );
}

/** After a rotation of all secrets, somebody who knew them still has these. */
function describeUnrotated(steps: Changes["preview"]["steps"], secrets: Changes["preview"]["steps"]): Danger[] {
    const isRotated = secrets.some(
        ({ change, before, after }) =>
            change === "update" && before?.inputs?.["generation"] !== after?.inputs?.["generation"],
    );
    if (!isRotated) return [];
    const kept = [
        ...secrets.filter(({ change }) => change === "same").map(({ name }) => name),
        ...(steps.some(({ type, change }) => type === authorityType && change === "same")
            ? ["the authority's key"]
            : []),
        "the secrets in the stack's configuration",
    ];
    const text = `these stay valid: ${kept.join(", ")}, and the stack's passphrase, which also decrypts the new secrets; see docs/runbooks/leaver.md`;
    return [{ kind: "secrets", text }];
}

export function secretDangers({ preview }: Changes): Danger[] {
    const authorities = preview.steps.filter((step) => step.type === authorityType && isRemoved(step));
    const secrets = preview.steps.filter(({ type }) => type === "mesos:index:GeneratedSecret");
    const lost = secrets.filter(isRemoved);
    const renewed = secrets.filter(({ change }) => change === "update");
    const byEffect = groupBy(renewed, ({ name }) => describeSecretRenewal(name));
    return [
        ...dangersOf(
            ["data", authorities, "the site's own authority is deleted: everything that trusts it needs another one"],
            ["data", lost, `generated secrets are deleted: ${namesOf(lost)}`],
        ),
        ...Array.from(byEffect, ([effect, group]): Danger => ({
            kind: "secrets",
            text: `${group.map(({ name }) => name).join(", ")}: regenerated; ${effect}`,
        })),
        ...describeUnrotated(preview.steps, secrets),
    ];
}

/** The volumes and other data that the preview names, in a refusal or as a confirmed loss. */
export function volumeDangers({ preview }: Changes): Danger[] {
    const texts = preview.facts
        .filter((fact) => fact.kind === "volumeLoss")
        .flatMap(({ isConfirmed, losses }) => {
            const verdict = isConfirmed ? "are given up with `confirm`" : "would be lost";
            return losses.map(
                ({ cause, volumes }) => `persistent volumes ${verdict}, because ${cause}: ${volumes.join("; ")}`,
            );
        });
    const others = preview.facts.filter(({ kind }) => kind === "dataLoss").map(({ message }) => message);
    return Array.from(new Set([...texts, ...others]), (text) => ({ kind: "data", text }));
}

export const workDangers = ({ work }: Changes): Danger[] =>
    work.flatMap(({ what, id, verdict, tasks, losesVolumes, isRolling }): Danger[] => {
        if (losesVolumes) return [{ kind: "data", text: `${what} ${id} ${verdict}; its persistent volumes are lost` }];
        return tasks > 0 ? [{ kind: "tasks", text: `${what} ${id} ${verdict}`, isRoutine: isRolling }] : [];
    });

type Resources = Omit<Amount, "agents">;

function findShortages(needed: Resources, available: Resources): string[] {
    const [neededGiB, availableGiB] = [toGiB(needed.memMiB), toGiB(available.memMiB)];
    return [
        ...(needed.cpus > available.cpus ? [`${needed.cpus} CPUs declared, ${available.cpus} available`] : []),
        ...(needed.memMiB > available.memMiB ? [`${neededGiB} GiB declared, ${availableGiB} GiB available`] : []),
    ];
}

/** An app that has always had its agents in one zone is no danger of this run, unless all agents together are too few. */
function describeMisfits(before: Capacity, after: Capacity): string[] {
    const countMissing = ({ misfits = [] }: Capacity, zone: string | undefined): number =>
        misfits
            .filter((one) => one.zone === zone)
            .flatMap(({ apps }) => apps)
            .reduce((sum, { count }) => sum + count, 0);
    const worst = worstZones(after);
    return (after.misfits ?? []).flatMap((misfit) => {
        const { zone } = misfit;
        const sums = findShortages(
            after.declared,
            zone === undefined ? after.total : (after.without[zone] ?? after.total),
        );
        const reason = sums.join("; ") || describeMisfit(misfit);
        if (zone === undefined) return `the declared apps do not fit on the agents: ${reason}`;
        const isNamed = sums.length > 0 ? worst.includes(zone) : countMissing(after, zone) > countMissing(before, zone);
        return isNamed ? `without zone ${zone} the declared apps do not fit: ${reason}` : [];
    });
}

export function capacityDangers({ preview, capacity }: Changes): Danger[] {
    if (capacity === undefined || !hasOwnAgents(preview)) return [];
    const { before, after } = capacity;
    const shrinks = (resource: keyof Resources): boolean => after.total[resource] < before.total[resource] * 0.8;
    const cpus = `${before.total.cpus} → ${after.total.cpus}`;
    const memory = `${toGiB(before.total.memMiB)} GiB → ${toGiB(after.total.memMiB)} GiB`;
    const texts = [
        ...describeMisfits(before, after),
        ...(shrinks("cpus") ? [`the agents' CPUs shrink by more than a fifth: ${cpus}`] : []),
        ...(shrinks("memMiB") ? [`the agents' memory shrinks by more than a fifth: ${memory}`] : []),
    ];
    return texts.map((text) => ({ kind: "capacity", text }));
}
