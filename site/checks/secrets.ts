/** `secrets`: which secrets can be replaced. */
import { formatCommand } from "../../common/commandText";
import { suggestName } from "../../common/nearest";
import { isHeldByTasks, siteSecrets } from "../plan/generations";
import type { CheckInput, Report } from "./report";
import { isDataSecret } from "../services/backup/dataSets";

/** Checks `secrets`. */
export function checkSecrets({ site }: CheckInput, report: Report): void {
    if (site.secrets === undefined) return;
    const secrets = siteSecrets(site);
    const generated = secrets
        .filter(({ name, given }) => given !== true && !isDataSecret(name))
        .map(({ name }) => name);
    const requested = Object.entries(site.secrets.generations);
    for (const [name, value] of requested) {
        if (generated.includes(name)) continue;
        const path = `secrets.generations.${name}`;
        if (isDataSecret(name))
            report.addError("SECRET_FIXED", path, "cannot be renewed: a new password would not open the snapshots", {
                value,
                fix: "rename the entry of `backup.data`, which starts new snapshots with a new password",
            });
        else if (secrets.some((secret) => secret.name === name))
            report.addError("SECRET_GIVEN", path, "is not generated: it is set in the stack's configuration", {
                value,
                fix: `${formatCommand("config set")} --secret ${name}, then up`,
            });
        else
            report.addError("SECRET_UNKNOWN", path, "is not a generated secret of this site", {
                value,
                allowed: generated.join(", "),
                fix: suggestName(name, generated),
            });
    }
    const held = requested.map(([name]) => name).filter(isHeldByTasks);
    if (held.length > 0)
        report.addWarning("SECRET_HELD", "secrets.generations", `running tasks use ${held.join(" and ")}`, {
            fix: "read in the preview what happens to these tasks when the secret is replaced",
        });
}
