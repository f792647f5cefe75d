/** A restore brings a site back as it was deployed, even where `up` would first ask for a choice about a new default. */
import { parseExport, type RecordedResource } from "../../clients/pulumiState";
import { formatIssues } from "../../common/issue";
import { updateRunContext } from "../../common/runContext";
import { peekField } from "../../site/peekField";
import { describeKept, isHarmful } from "../../site/upgrade/changedDefault";
import { keepDeployed, loadSite, requirePlan, type StackLocation } from "../../stack/location";
import { SiteStack } from "../../stack/siteStack";
import { type Call, openParts } from "../rescue/call";
import { addMembers } from "../rescue/site";

type Session = Pick<Call, "options" | "progress" | "programSites">;

/** The stack's state, or else that of the backup. */
async function readResources(location: StackLocation, session: Session): Promise<readonly RecordedResource[]> {
    const stack = new SiteStack(location).readOnly();
    const state = await stack.exportState();
    if (state !== undefined) return state.resources;
    // The declaration may be valid only with the values of the backup.
    const outline = requirePlan({ ...location, rehearsal: undefined }, { isWanted: () => false });
    const call = { ...session, stack, site: addMembers({ ...outline, rehearsal: location.rehearsal }) };
    return parseExport((await openParts(call, ["pulumi"])).pulumi?.state ?? "{}");
}

/** Also passes the values on to the engine's runs, whose state may no longer have the hosts that show them. */
export async function keepForRestore(location: StackLocation, session: Session): Promise<StackLocation> {
    // The restore reads both again, and says what is wrong with them.
    const resources = await readResources(location, session).catch(() => []);
    const kept = keepDeployed(location, resources, isHarmful);
    const { keptValues = [] } = kept;
    if (keptValues.length > 0) session.progress.log(formatIssues(keptValues.map(describeKept), "warning"));
    const values = keptValues.map(({ path, keep }) => ({ path, keep }));
    const cluster = peekField(loadSite(location).config, "cluster") ?? "";
    updateRunContext({ kept: { cluster, values } });
    return kept;
}
