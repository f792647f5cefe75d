/** A rehearsal takes only hosts on which no site runs. */
import { existsSync, readFileSync } from "node:fs";
import { CONSENT_VARIABLE, consentTo, readVariableConsents } from "../../../common/consent";
import { UserError } from "../../../common/errors";
import { groupBy } from "../../../common/groupBy";
import { listServices } from "../../../site/plan/services";
import type { HostSpec, SitePlan } from "../../../site/plan/types";
import { hasPlaceholder } from "../../../site/unknownValues";
import { planLocation, type StackLocation } from "../../../stack/location";
import { inspectProgram } from "../../../stack/program/inspect";
import type { PulumiStack } from "../../../stack/pulumiStack";
import { readFiles, runOnEach } from "../../rescue/hosts";
import { listRecordedHosts } from "../place/move";

/**
 * @param isOwn leaves out hosts that the copy has already
 * @throws {UserError} if a registered host has a unit of Mesos, of ZooKeeper or of a service that is planned for it
 */
export async function requireIdleHosts(
    plan: SitePlan,
    isOwn: (spec: HostSpec) => boolean = () => false,
    advise: (host: string) => string = () => "use an empty host",
): Promise<void> {
    const machines = new Set(plan.instances.map(({ host }) => host));
    const specs = listServices(plan).filter(
        (spec) =>
            !machines.has(spec.host) &&
            !machines.has(spec.connection.jump?.host ?? "") &&
            !hasPlaceholder(spec.connection.address) &&
            !spec.offline &&
            !isOwn(spec),
    );
    await runOnEach([...groupBy(specs, ({ host }) => host).values()], async (own) => {
        const units = [
            "zookeeper.service",
            "mesos-master.service",
            "mesos-agent.service",
            ...own.flatMap((spec) => Object.keys(spec.units)),
        ];
        const paths = units.map((unit) => `/etc/systemd/system/${unit}`);
        const [file] = Object.keys(await readFiles(own[0], paths));
        const { host } = own[0];
        if (file !== undefined)
            throw new UserError(
                `nothing was changed: ${host} is not a spare host: it has ${file}\n  fix: ${advise(host)}`,
            );
    });
}

/** Before an `up` of a rehearsal: an edit of its file or program may have brought in one of the original's hosts. */
export async function admitNewHosts(location: StackLocation, stack: Pick<PulumiStack, "exportState">): Promise<void> {
    // Large sites take a while to plan. A program's rehearsal is marked in the stack file too.
    if (!existsSync(location.file) || !readFileSync(location.file, "utf8").includes("rehearsal")) return;
    const { sites } = await inspectProgram(location);
    for (const site of [location, ...sites.map((recorded) => ({ ...location, recorded }))]) {
        const result = planLocation(site);
        // The run reports the issues.
        if ("issues" in result || result.site.rehearsal === undefined) continue;
        const recorded = listRecordedHosts((await stack.exportState())?.resources ?? []);
        const known = new Set(recorded.flatMap(({ addresses }) => addresses));
        const consent = (host: string): string => consentTo(result.site.cluster, "move", host);
        await requireIdleHosts(
            result.plan,
            ({ host, connection }) => known.has(connection.address) || readVariableConsents().includes(consent(host)),
            (host) =>
                `use an empty host; if this host already belongs to the rehearsal's copy, run with ${CONSENT_VARIABLE}=${consent(host)}`,
        );
    }
}
