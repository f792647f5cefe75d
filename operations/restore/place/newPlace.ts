/** Fits a state, which may be that of a backup, to the declared place. */
import { shortStackName } from "../../../clients/pulumiProject";
import { parseExport, type RecordedResource } from "../../../clients/pulumiState";
import { adviseConsent, confirms } from "../../../common/consent";
import { UserError } from "../../../common/errors";
import { formatNames } from "../../../common/wording";
import { editResources, stackNameOf, type StateEdit } from "../../../stack/stateEdit";
import { copyIdentity } from "../rehearsal/copy";
import type { RescueContext, RescueSite } from "../../rescue/site";
import { fillAddresses } from "./endpoints";
import { planMove } from "./move";
import type { CloudSurvey } from "./projects";

type Resources = readonly RecordedResource[];

const isOfOtherStack = ({ stack }: RescueSite, resources: Resources): boolean =>
    resources.length > 0 && stackNameOf(resources) !== shortStackName(stack);

const isCopied = (site: RescueSite, resources: Resources): boolean =>
    site.site.rehearsal !== undefined && isOfOtherStack(site, resources);

/** For a site whose machines have yet to be created. */
export const leaveOldPlace =
    (site: RescueSite, cloud: CloudSurvey): StateEdit =>
    (text) =>
        editResources(text, (all) =>
            isCopied(site, all) ? copyIdentity(site, all) : planMove(site, all, cloud).resources,
        );

/** @param site with the addresses of its machines */
export const moveToNewPlace =
    (site: RescueSite, cloud: CloudSurvey): StateEdit =>
    (text) =>
        editResources(leaveOldPlace(site, cloud)(text), (all) => fillAddresses(site, all));

/**
 * Says what the restore forgets.
 *
 * @throws {UserError} if the move may be a mistake
 */
export function announceMove({ site, progress }: RescueContext, stateText: string, cloud: CloudSurvey): void {
    const all = parseExport(stateText);
    if (isCopied(site, all)) return;
    const { cluster } = site.plan;
    if (isOfOtherStack(site, all))
        throw new UserError(
            `nothing was changed: the backup is of the stack ${stackNameOf(all) ?? ""}, not ${site.stack}\n  fix: restore that stack; to try the backup on spare hosts, add --rehearse APPS`,
        );
    const { projects, hosts } = planMove(site, all, cloud);
    for (const { name, isIntended } of projects) {
        if (!isIntended && !confirms(site.plan, "forget", name))
            throw new UserError(
                `nothing was changed: the project ${name} is declared as before, but the credentials are for a different project\n  fix: check clouds.yaml and the variables OS_*; to give up the old project, ${adviseConsent(cluster, "forget", name)}`,
            );
        progress.log(
            `project ${name}: no longer used by the site; its resources are removed from the state, but not deleted`,
        );
    }
    if (hosts.length === 0) return;
    const names = hosts.map(({ name, addresses }) => `${name} at ${addresses[0] ?? ""}`).sort();
    progress.log(`hosts that are given up, and must stay off: ${formatNames(names)}`);
}
