import { coreKinds } from "../../common/serviceKind";
import type { ServiceName, SitePlan } from "../../site/plan/types";

/** `services` for a plan that a test writes by hand: the site runs only the given ones. */
export const servicesWith = (given: Partial<Record<ServiceName, readonly object[]>> = {}): SitePlan["services"] =>
    ({ ...Object.fromEntries(Object.keys(coreKinds).map((kind) => [kind, []])), ...given }) as SitePlan["services"];
