/** Plans keepalived, which gives the shared address to one of the load balancers. */
import { renderTemplate } from "../../render/templates";
import type { SiteConfig } from "../../schema";
import { enabledUnit, managedFile, unitPath } from "../../plan/files";
import type { HostSpec } from "../../plan/types";

/** A unit of its own, so that the host's own keepalived can run beside it. */
const name = "pulumi-mesos-address";
export const ADDRESS_UNIT = `${name}.service`;
const config = "/etc/pulumi-mesos/keepalived.conf";

/** @param command starts the load balancer's program */
export function planSharedAddress(
    { sharedAddress: address, routerId }: NonNullable<SiteConfig["loadBalancer"]>,
    command: string,
): Pick<HostSpec, "packages" | "files" | "units"> {
    if (address === undefined) return { packages: [], files: {}, units: {} };
    const values = {
        name,
        config,
        command,
        address,
        runDir: `/run/${name}`,
        routerId: routerId ?? Math.max(1, Number(address.split(".")[3])),
    };
    const files = {
        [config]: managedFile(renderTemplate("keepalived.conf", values)),
        [unitPath(name)]: managedFile(renderTemplate("keepalived.service", values)),
    };
    return {
        // As tools, they do not restart HAProxy.
        packages: [
            { name: "keepalived", isTool: true },
            { name: "nftables", isTool: true },
        ],
        files,
        units: { [ADDRESS_UNIT]: enabledUnit(Object.keys(files)) },
    };
}
