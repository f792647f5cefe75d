/** Asks registries for the formats of images. An agent's host does it, because it has the network and the trust that Mesos will have. */
import type { Connection } from "../../clients/ssh/connection";
import type { Ssh } from "../../clients/ssh/ssh";
import { firstLine } from "../../common/errors";
import { runOnHost, toPython } from "../host/library";
import type { PluginFunction } from "../resources/resource";
import type { Properties } from "../wire";

export interface CheckImagesArgs {
    /** The first one that answers is used. */
    readonly hosts: readonly { readonly host: string; readonly connection: Connection }[];
    /** `url` is that of the manifest, and `login` is `USER:PASSWORD`. */
    readonly images: readonly { readonly url: string; readonly login?: string }[];
}

export type ImageVerdict =
    { readonly kind: "usable" | "oci" | "list" | "missing" } | { readonly kind: "unknown"; readonly reason: string };

export interface CheckImagesResult {
    /** In the order of the images. */
    readonly verdicts?: readonly ImageVerdict[];
}

export const checkImages =
    (ssh: Ssh): PluginFunction =>
    async (args) => {
        const { hosts, images } = args as unknown as CheckImagesArgs;
        const code = `print(json.dumps({"verdicts": probe_images(${toPython(images)})}))`;
        const program = { modules: ["host_image"], code, step: "check images", timeoutSec: 60 } as const;
        let reason = "the pool has no host to run the check on";
        for (const { host, connection } of hosts)
            try {
                return (await runOnHost(ssh, host, connection, program)) as Properties;
            } catch (error) {
                reason = firstLine(error);
            }
        return { verdicts: images.map(() => ({ kind: "unknown", reason })) };
    };
