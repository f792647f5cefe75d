/** The hosts whose loss alone stops work. `check` lists them, and `why` says how to go on without one. */
import { groupBy } from "../../common/groupBy";
import { hostUses } from "../checks/hostUses";
import type { HostUse } from "../ports";
import type { SiteConfig } from "../schema";
import { serviceKinds } from "../serviceKinds";
import type { SitePlan } from "./types";
import { planWorkData, type WorkDataPlan } from "./workData";

export interface SoleHost {
    readonly host: string;
    /** What stops with it, as its section of the stack file, e.g. `workloads.productions.pilot`. */
    readonly section: string;
    /**
     * - `quorum`: it has fewer than three members
     * - `list`: the section can name more hosts
     * - `single`: the section names one host
     */
    readonly kind: "quorum" | "list" | "single";
    /** Where the stack file names the host. */
    readonly path: string;
    /** @default - it keeps no data that moves with it */
    readonly data?: WorkDataPlan | undefined;
}

/** Without them, people see less or cannot log in, but the work goes on. */
const ONLOOKERS: readonly HostUse["role"][] = ["monitoring", "nodeExporter", "frontPage", "login", "bastion"];

const isQuorum = ({ role }: HostUse): boolean =>
    role !== "task" && role !== "bastion" && serviceKinds()[role].servers === "quorum";

/** The data `analysis.alice` belongs to the section `workloads.analysis.users.alice`. */
function isDataOf({ section }: HostUse, { name }: WorkDataPlan): boolean {
    const [workload, own] = name.split(".");
    return section[1] === workload && (own === undefined || section.at(-1) === own);
}

export function listSoleHosts(site: SiteConfig, plan: SitePlan): SoleHost[] {
    const allData = planWorkData(site, plan);
    const uses = hostUses(site).filter(({ role }) => !ONLOOKERS.includes(role));
    const isElastic = ({ role, section: [, pool = ""] }: HostUse): boolean =>
        role === "mesosAgent" && site.pools[pool]?.autoscale !== undefined;
    return Array.from(groupBy(uses, ({ section }) => section.join("."))).flatMap(([section, members]) => {
        if (isElastic(members[0]) || members.length > (isQuorum(members[0]) ? 2 : 1)) return [];
        return members.map((use): SoleHost => {
            const { host, path, role } = use;
            const hasData = role === "task" || role === "campaign";
            const data = hasData ? allData.find((one) => isDataOf(use, one)) : undefined;
            const kind = isQuorum(use) ? "quorum" : path.endsWith(".host") ? "single" : "list";
            return { host, section, kind, path, data };
        });
    });
}

function advise({ kind, data }: SoleHost): string {
    if (kind === "quorum") return "give it three members";
    if (kind === "list") return "give it a second host";
    if (data === undefined) return "it has only one host";
    return data.backup === undefined
        ? "its data is not backed up"
        : "it can be restored on another host from its last snapshot";
}

export const describeSoleHost = (sole: SoleHost): string => `${sole.host}: ${sole.section}; ${advise(sole)}`;
