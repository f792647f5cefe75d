/** Every secret of a site, with its generation. */
import { omitUndefined } from "../../common/json";
import type { SiteConfig } from "../schema";
import { findSecretTraits } from "../workloads/traits";
import { listNeeds } from "../workloads/workload";
import { alertmanagerSecrets } from "../services/monitoring/alertDelivery";
import { isDataSecret } from "../services/backup/dataSets";
import { mesosGivenSecrets } from "./mesosSecrets";
import { executorKeySecret, principalSecrets } from "./principals";
import { REHEARSAL_MARK } from "./rehearsal";
import { schedulerSecrets } from "./schedulers";
import { backupSecrets } from "../services/backup/storeAccess";
import type { SecretPlan } from "./types";
import { coreServices } from "../services/service";

/** Renewing them moves or loses running tasks, so `secrets.generation` does not apply to them. */
export const isHeldByTasks = (name: string): boolean =>
    name === executorKeySecret || findSecretTraits(name)?.isHeldByTasks === true;

export function siteSecrets(site: SiteConfig): SecretPlan[] {
    const secrets: SecretPlan[] = [
        // First, so that a flag can also refer to a generated secret.
        ...mesosGivenSecrets(site),
        ...alertmanagerSecrets(site),
        ...principalSecrets(site),
        ...schedulerSecrets(site),
        ...coreServices.list().flatMap(({ listSecrets }) => listSecrets?.(site) ?? []),
        ...listNeeds(site, "secrets"),
        ...backupSecrets(site),
        ...(site.rehearsal === undefined ? [] : [REHEARSAL_MARK]),
    ];
    const { generation, generations = {} } = site.secrets ?? {};
    // Several services may read the same given secret.
    return [...new Map(secrets.map((secret) => [secret.name, secret])).values()].map((secret) => {
        if (secret.given === true || isDataSecret(secret.name)) return secret;
        return omitUndefined({
            ...secret,
            generation: isHeldByTasks(secret.name) ? undefined : generation,
            ownGeneration: generations[secret.name],
        });
    });
}
