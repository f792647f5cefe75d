/** JupyterLabs that are deployed without TLS. */
import { portLabel } from "../../definitions/balancer/labels";
import type { RecordedResource } from "../../clients/pulumiState";
import { asObject } from "../../common/json";
import { isWork, recordedDefinition, recordedId } from "../../site/deployed/state";
import type { ChangedDefault, Upgrade } from "../../site/upgrade/changedDefault";
import { notebookAppId } from "./analysts";

function isPlainNotebook(resource: RecordedResource): boolean {
    if (!isWork(resource) || !recordedId(resource).startsWith(notebookAppId(""))) return false;
    const { env, labels } = recordedDefinition(resource);
    return "MESOS_DASK_USER" in asObject(env) && !(portLabel(0, "REDIRECT_TO_HTTPS") in asObject(labels));
}

export function findPlainNotebooks({ site, resources }: Upgrade): ChangedDefault[] {
    if (site.workloads.analysis === undefined || !resources.some(isPlainNotebook)) return [];
    return [
        {
            path: ["workloads", "analysis", "tls"],
            keep: false,
            safe: true,
            risk: "the tokens and the work of analysts cross the network in plain text",
            harm: "restart the JupyterLabs, which ends their kernels, and move them to HTTPS",
        },
    ];
}
