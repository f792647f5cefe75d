/** Warns in a preview of images that the Mesos containerizer cannot pull. Never an error: agents may have them in their caches. */
import * as pulumi from "@pulumi/pulumi";
import { CONVERT_IMAGE_FIX } from "../../clients/mesos/imageFaults";
import type { Issue } from "../../common/issue";
import type { CheckImagesResult, ImageVerdict } from "../../provider/functions/checkImages";
import type { PulledImage } from "../../site/plan/images";
import type { PoolPlan } from "../../site/plan/types";
import { hasEngine } from "./ownState";
import { hostConnection, type SiteContext } from "./serviceHost";
import { warnOfIssues } from "./warnings";

const MAX_HOSTS_TRIED = 3;

const faults = {
    oci: {
        code: "IMAGE_FORMAT",
        message: "the image is in the OCI format, which the Mesos containerizer cannot pull",
        fix: CONVERT_IMAGE_FIX,
    },
    list: {
        code: "IMAGE_FORMAT",
        message:
            "the registry serves a list of images for several platforms, which the Mesos containerizer cannot pull",
        fix: CONVERT_IMAGE_FIX,
    },
    missing: { code: "IMAGE_MISSING", message: "the registry has no such image", fix: "correct its name, or push it" },
};

interface ImagePreview {
    readonly site: SiteContext;
    readonly pools: readonly PoolPlan[];
    readonly owner: pulumi.Resource | undefined;
    /** Adds the lines of the stack file. */
    readonly locate: (issues: readonly Issue[]) => readonly Issue[];
}

function logVerdict({ name, path, file, line }: PulledImage, verdict: ImageVerdict, { locate }: ImagePreview): void {
    if (verdict.kind === "unknown") void pulumi.log.info(`the format of ${name} was not checked: ${verdict.reason}`);
    else if (verdict.kind !== "usable") {
        const issue = { ...faults[verdict.kind], path, file, line, value: JSON.stringify(name) };
        void warnOfIssues(locate([issue]));
    }
}

export function previewImages(all: readonly PulledImage[], preview: ImagePreview): void {
    if (!pulumi.runtime.isDryRun() || !hasEngine()) return;
    const { site, pools, owner } = preview;
    for (const { name, agents } of pools) {
        const images = all.filter(({ pool }) => pool === name);
        if (images.length === 0) continue;
        const args = {
            hosts: agents
                .filter(({ offline }) => offline !== true)
                .slice(0, MAX_HOSTS_TRIED)
                .map((agent) => ({ host: agent.host, connection: hostConnection(agent, site) })),
            images: images.map(({ url, loginSecret }) => ({
                url,
                login: loginSecret === undefined ? undefined : site.secrets.value(loginSecret),
            })),
        };
        // Does not run while one of the machines is still to be created.
        pulumi.output(args).apply(async (known) => {
            const result = (await pulumi.runtime.invoke("mesos:index:checkImages", known, {
                parent: owner,
            })) as CheckImagesResult;
            for (const [index, image] of images.entries()) {
                const verdict = result.verdicts?.[index];
                if (verdict !== undefined) logVerdict(image, verdict, preview);
            }
        });
    }
}
