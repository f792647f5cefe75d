/** The secrets in the site's apps and jobs, which its servers may have logged. */
import { planDeclaredWork } from "../../../stack/declaredWork";
import type { OpenSite } from "../connect";

/** @throws {UserError} when they cannot be decrypted */
export async function readWorkSecrets({ location, state, site, declared }: OpenSite): Promise<string[]> {
    const given = Object.values(location.recorded?.secrets ?? {});
    const names = planDeclaredWork(location, site, declared)?.secrets ?? [];
    if (names.length === 0) return given;
    return [...given, ...(await state.readSecrets(names)).values()];
}
