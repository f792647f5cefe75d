/** The service that resizes elastic pools. */
import { createHash } from "node:crypto";
import { PACKAGE_VARIABLE } from "../../../common/project";
import { renderTemplate } from "../../render/templates";
import type { SiteConfig } from "../../schema";
import type { PlanContext } from "../../plan/context";
import { enabledUnit, managedFile, programFile } from "../../plan/files";
import { resolveMembers } from "../../plan/hosts";
import { makeHostSpec } from "../../plan/makeHostSpec";
import type { HostSpec } from "../../plan/types";
import { type Placement, type Port, readOnly } from "../../ports";
import { dropped } from "../../rehearsal/fieldClass";
import type { CoreService } from "../service";
import { checkAutoscale } from "./checks";

const unit = "pulumi-mesos-autoscaler.service";
const copyPath = "/usr/local/lib/pulumi-mesos/autoscaler.js";

/** In the package. */
export const AUTOSCALER_BUNDLE = "bin/host/autoscaler.js";

/** Paths that depend on the home folder of whoever runs Pulumi, and what is set for one run only. */
const personalKeys: ReadonlySet<string> = new Set(["privateKeyFile", "knownHostsFile", "publicKeyFile", "confirm"]);

/**
 * Part of the unit, for two reasons: an `up` with another declaration restarts the autoscaler, and a plan from a checkout with another
 * declaration changes the unit, so the autoscaler refuses it.
 */
function digestDeclaration(site: SiteConfig): string {
    const text = JSON.stringify({ ...site, place: undefined }, (key, value: unknown) =>
        personalKeys.has(key) ? undefined : value,
    );
    return createHash("sha256").update(text).digest("hex").slice(0, 16);
}

function formatCommand({ directory, program, stack }: NonNullable<SiteConfig["autoscaler"]>): string {
    if (program !== undefined) return `${program} autoscale --serve${stack === undefined ? "" : ` --stack ${stack}`}`;
    const variable = `${PACKAGE_VARIABLE}=${directory}/node_modules/pulumi-mesos`;
    return `/usr/bin/env ${variable} node ${copyPath} ${stack ?? ""}`.trimEnd();
}

function planAutoscaler({ site, hosts }: PlanContext): HostSpec[] {
    const host = hosts.get(site.autoscaler?.host ?? "");
    if (site.autoscaler === undefined || host === undefined) return [];
    const { directory, program, user, environmentFile, port, healthTimeoutSec } = site.autoscaler;
    const command = formatCommand(site.autoscaler);
    const digest = digestDeclaration(site);
    const path = `/etc/systemd/system/${unit}`;
    const text = renderTemplate("autoscaler.service", { user, directory, environmentFile, command, digest });
    const files = {
        [path]: managedFile(text),
        ...(program === undefined && { [copyPath]: programFile(AUTOSCALER_BUNDLE) }),
    };
    return [
        makeHostSpec(host, {
            rollout: { tier: "autoscaler", healthTimeoutSec },
            packages: [],
            files,
            units: { [unit]: enabledUnit(Object.keys(files)) },
            service: { kind: "autoscaler", port, members: resolveMembers([host.name], hosts) },
        }),
    ];
}

function placeAutoscaler({ autoscaler }: SiteConfig): Placement[] {
    if (autoscaler === undefined) return [];
    const port: Port = {
        field: "port",
        value: autoscaler.port,
        audience: "everybody",
        protection: readOnly,
        page: { title: "autoscaler", name: "autoscaler", user: autoscaler.user },
    };
    return [
        { role: "autoscaler", section: ["autoscaler"], hosts: { field: "host", name: autoscaler.host }, ports: [port] },
    ];
}

export const autoscaler: CoreService = {
    kind: "autoscaler",
    place: placeAutoscaler,
    check: checkAutoscale,
    rehearsal: { autoscaler: dropped() },
    plan: planAutoscaler,
    component: { type: "autoscale:Autoscaler", name: "autoscaler" },
};
