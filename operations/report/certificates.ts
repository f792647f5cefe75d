/** Certificates of the site's own authority: when they expire, and what a preview changes. */
import { groupBy } from "../../common/groupBy";
import type { Step } from "../../stack/preview/steps";

export interface CertificateGroup {
    readonly names: readonly string[];
    readonly changes: boolean;
    readonly text: string;
}

export const authorityType = "mesos:index:CertificateAuthority";

export const isCertificate = ({ type }: Pick<Step, "type">): boolean =>
    type === "mesos:index:Certificate" || type === authorityType;

function describeCertificate({ change, before, messages }: Step): string {
    const end = before?.outputs?.["notAfter"];
    const validity = `valid until ${typeof end === "string" ? end.slice(0, 10) : "an unknown date"}`;
    switch (change) {
        case "create":
            return "to be issued";
        case "delete":
            return "to be deleted";
        case "same":
            return validity;
        default:
            return `${messages.join("; ") || "changes"} (the present one is ${validity})`;
    }
}

/** @returns changes first; certificates with the same description share an entry */
export function groupCertificates(steps: readonly Step[]): CertificateGroup[] {
    const groups = groupBy(steps.filter(isCertificate), describeCertificate);
    return Array.from(groups, ([text, group]) => ({
        names: group.map(({ name }) => name),
        changes: group[0].change !== "same",
        text,
    })).sort((a, b) => Number(b.changes) - Number(a.changes));
}
