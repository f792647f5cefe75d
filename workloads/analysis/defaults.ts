/** JupyterLabs that are deployed without TLS. */
import { BACKEND_TLS, portLabel } from "../../definitions/balancer/labels";
import type { RecordedResource } from "../../clients/pulumiState";
import { parseApp } from "../../definitions/marathon/parsed";
import { isWork, recordedDefinition, recordedId } from "../../site/deployed/state";
import type { ChangedDefault, Upgrade } from "../../site/upgrade/changedDefault";
import { notebookAppId } from "./analysts";

function isNotebookWithout(label: string, resource: RecordedResource): boolean {
    if (!isWork(resource) || !recordedId(resource).startsWith(notebookAppId(""))) return false;
    const { env = {}, labels = {} } = parseApp(recordedDefinition(resource));
    return "MESOS_DASK_USER" in env && !(portLabel(0, label) in labels);
}

const RESTART = "restart the JupyterLabs, which ends their kernels";
const FIELDS = [
    { field: "tls", label: "REDIRECT_TO_HTTPS", way: "the network", harm: `${RESTART}, and move them to HTTPS` },
    { field: "backendTls", label: BACKEND_TLS, way: "the network behind the load balancers", harm: RESTART },
];

export function findPlainNotebooks({ site, resources }: Upgrade): ChangedDefault[] {
    if (site.workloads.analysis === undefined) return [];
    return FIELDS.filter(({ label }) => resources.some((resource) => isNotebookWithout(label, resource))).map(
        ({ field, way, harm }) => ({
            path: ["workloads", "analysis", field],
            keep: false,
            safe: true,
            risk: `the tokens and the work of analysts cross ${way} in plain text`,
            harm,
        }),
    );
}
