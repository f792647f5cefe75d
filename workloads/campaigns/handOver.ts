/** Plans the service that lets a campaign read its credentials, whoever owns them. */
import { quoteUnitArgument } from "../../common/formats/systemd";
import { enabledUnit, managedFile, programFile, unitPath } from "../../site/plan/files";
import type { HostSpec } from "../../site/plan/types";
import { renderText } from "../../site/render/templates";
import unitTemplate from "./handOver.service.j2";
import { handOverUnit } from "./program/handedOver";
import type { Work } from "./program/settings";

type Credentials = Pick<Work, "credentials" | "requires">;

const PROGRAM = "/usr/lib/mesos-campaign/hand_over.py";

export const listCredentialFiles = ({ credentials = [], requires }: Credentials): string[] => [
    ...new Set([...credentials, requires.credential].flatMap((credential) => credential?.file ?? [])),
];

export function planHandOver(project: string, work: Credentials, user: string): Pick<HostSpec, "files" | "units"> {
    const paths = listCredentialFiles(work);
    if (paths.length === 0) return { files: {}, units: {} };
    const unit = handOverUnit(project);
    const command = [PROGRAM, `/run/${unit}`, user, ...paths].map((word) => quoteUnitArgument(word)).join(" ");
    const files = {
        [PROGRAM]: { ...programFile("workloads/campaigns/program/python/hand_over.py"), isShared: true },
        [unitPath(unit)]: managedFile(renderText("handOver.service", unitTemplate, { project, unit, command })),
    };
    return { files, units: { [`${unit}.service`]: enabledUnit(Object.keys(files)) } };
}
