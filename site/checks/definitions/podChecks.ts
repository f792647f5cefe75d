/**
 * A pod's `exec` check runs in a nested container session. clusterd refuses these without `agent_subsystems=container_exec`
 * (src/slave/http.cpp), and with it fails to prepare their cgroups on cgroup v2.
 */
import { distributionOf } from "../../plan/distribution";
import { expandHosts, resolveHosts } from "../../plan/hosts";
import type { DeclaredWork, DefinitionReport } from "./work";
import { parseApp } from "../../../definitions/marathon/parsed";

export function checkPodChecks({ site, items }: DeclaredWork, report: DefinitionReport): void {
    const paths = items.flatMap(({ definition, source }) =>
        (parseApp(definition).containers ?? []).flatMap(({ healthCheck }, index) =>
            healthCheck?.exec !== undefined ? [`${source}/containers(${index})/healthCheck/exec`] : [],
        ),
    );
    if (paths.length === 0) return;
    const { hosts } = expandHosts(site);
    const agents = Object.values(site.pools).flatMap((pool) => resolveHosts(pool.hosts, hosts));
    const distributions = agents.length === 0 ? [site.distribution] : agents.map((host) => distributionOf(site, host));
    if (!distributions.some(({ flavour }) => flavour === "clusterd")) return;
    for (const path of paths)
        report.warn(
            "POD_EXEC_CHECK",
            path,
            "clusterd cannot run this check with cgroup v2: the pod would never become healthy there",
            {
                allowed: "an `http` or `tcp` check",
                fix: "check an endpoint of the container, or run it as an app with a `COMMAND` check",
            },
        );
}
