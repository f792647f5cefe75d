/** Plans the relays that log in for other people's frameworks (programs/relay). */
import type { RelayFile } from "../../../programs/relay/settings";
import { renderTemplate } from "../../render/templates";
import type { SiteConfig } from "../../schema";
import type { PlanContext } from "../../plan/context";
import { enabledUnit, jsonFile, managedDirectory, managedFile, programFile, unitPath } from "../../plan/files";
import { resolveHosts, resolveMembers } from "../../plan/hosts";
import { makeHostSpec } from "../../plan/makeHostSpec";
import { mesosClientTls } from "../../plan/mesosTls";
import { principalSecret } from "../../plan/principals";
import { secretMark } from "../../plan/secrets";
import { nodeCommand } from "../../plan/systems";
import type { HostSpec, ManagedFile } from "../../plan/types";

type RelayConfig = NonNullable<SiteConfig["frameworks"][string]["relay"]>;

const user = "mesos-relay";
const settingsDir = "/etc/pulumi-mesos";
const programDir = "/usr/local/lib/pulumi-mesos";
const program = `${programDir}/relay.js`;

const serviceName = (principal: string): string => `mesos-relay-${principal}`;
const sharedProgram = (path: string): ManagedFile => ({ ...programFile(path), isShared: true });

function planFiles({ site, masters }: PlanContext, principal: string, { port, users }: RelayConfig): HostSpec["files"] {
    const name = serviceName(principal);
    const [settingsFile, caFile] = [`${settingsDir}/${name}.json`, `${settingsDir}/${name}.pem`];
    const tls = mesosClientTls(site);
    const settings: RelayFile = {
        // Other hosts get only its health.
        listen: { address: "0.0.0.0", port },
        users,
        credential: { principal, secret: secretMark(principalSecret(principal)) },
        masters: masters.map((master) => ({ address: master.address, port: master.port })),
        tls: tls && { mode: tls.mode, caFile },
    };
    const unit = renderTemplate("program.service", {
        description: `Logs in to Mesos for the framework ${principal}`,
        after: "",
        user,
        lowPort: true,
        command: `${nodeCommand} ${program} ${settingsFile}`,
    });
    const files: Record<string, ManagedFile> = {
        [program]: sharedProgram("bin/host/relay.js"),
        [settingsFile]: managedFile(jsonFile(settings).content, "0600", user),
        [unitPath(name)]: managedFile(unit),
    };
    if (tls !== undefined) files[caFile] = managedFile(tls.ca);
    return files;
}

function planRelay(context: PlanContext, principal: string, relay: RelayConfig): HostSpec[] {
    const files = planFiles(context, principal, relay);
    const driver = sharedProgram("programs/driver/mesos-http-driver.jar");
    const members = resolveMembers(relay.hosts, context.hosts);
    return resolveHosts(relay.hosts, context.hosts).map((host) =>
        makeHostSpec(host, {
            rollout: { tier: `relay/${principal}`, healthTimeoutSec: relay.healthTimeoutSec },
            packages: [{ name: "nodejs" }],
            users: [{ name: user }],
            directories: { [settingsDir]: managedDirectory(), [programDir]: managedDirectory() },
            files: { ...files, [`${programDir}/mesos-http-driver.jar`]: driver },
            units: { [`${serviceName(principal)}.service`]: enabledUnit(Object.keys(files)) },
            service: { kind: "relay", port: relay.port, members },
        }),
    );
}

export const planRelays = (context: PlanContext): HostSpec[] =>
    Object.entries(context.site.frameworks).flatMap(([principal, { relay }]) =>
        relay === undefined ? [] : planRelay(context, principal, relay),
    );
