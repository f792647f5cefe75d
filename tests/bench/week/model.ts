/** Prints what a week takes from the model site: `model STACK-FILE`. */
import "../../../workloads";
import { agentCapacities } from "../../../site/plan/capacities";
import { frameworkPaths } from "../../../site/workloads/frameworkHosts";
import { planStackFile } from "../../../stack/location";
import { DRAIN } from "./load";

const { result } = planStackFile(process.argv[2] ?? "");
if ("issues" in result) throw new Error(JSON.stringify(result.issues));
const { site, plan } = result;
const settings = plan.workloads.workQueue?.members[0]?.files[frameworkPaths("mesos-workqueue").config]?.content ?? "";
const { quotas, weights, pools } = site;
const model = {
    agents: agentCapacities(site, plan),
    quotas,
    weights,
    drain: pools[DRAIN.pool],
    settings: JSON.parse(settings) as unknown,
};
process.stdout.write(JSON.stringify(model));
