/** Plans the service that resizes elastic pools. */
import { createHash } from "node:crypto";
import { renderTemplate } from "../render/templates";
import type { SiteConfig } from "../schema";
import type { PlanContext } from "./context";
import { enabledUnit, managedFile } from "./files";
import { resolveMembers } from "./hosts";
import { makeHostSpec } from "./makeHostSpec";
import type { HostSpec } from "./types";

const unit = "pulumi-mesos-autoscaler.service";

/** Paths that depend on the home folder of whoever runs Pulumi, and what is set for one run only. */
const personalKeys: ReadonlySet<string> = new Set(["privateKeyFile", "knownHostsFile", "publicKeyFile", "confirm"]);

/**
 * Part of the unit, for two reasons: an `up` with another declaration restarts the autoscaler, and a plan from a checkout with another
 * declaration changes the unit, so the autoscaler refuses it.
 */
function digestDeclaration(site: SiteConfig): string {
    const text = JSON.stringify(site, (key, value: unknown) => (personalKeys.has(key) ? undefined : value));
    return createHash("sha256").update(text).digest("hex").slice(0, 16);
}

export function planAutoscaler({ site, hosts }: PlanContext): HostSpec | undefined {
    const host = hosts.get(site.autoscaler?.host ?? "");
    if (site.autoscaler === undefined || host === undefined) return undefined;
    const { directory, stack, user, environmentFile, port, healthTimeoutSec } = site.autoscaler;
    const program = site.autoscaler.program ?? `${directory}/node_modules/.bin/pulumi-mesos`;
    const command = `${program} autoscale --serve${stack === undefined ? "" : ` --stack ${stack}`}`;
    const digest = digestDeclaration(site);
    const path = `/etc/systemd/system/${unit}`;
    const text = renderTemplate("autoscaler.service", { user, directory, environmentFile, command, digest });
    return makeHostSpec(host, {
        rollout: { tier: "autoscaler", healthTimeoutSec },
        packages: [],
        files: { [path]: managedFile(text) },
        units: { [unit]: enabledUnit([path]) },
        service: { kind: "autoscaler", port, members: resolveMembers([host.name], hosts) },
    });
}
