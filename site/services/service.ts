/** One of the core's own services on hosts, as the rest of the core sees it. common/serviceKind.ts has its kind. */
import { Registry } from "../../common/registry";
import type { Check } from "../checks/report";
import type { PlanContext } from "../plan/context";
import type { ServicesPlan } from "../plan/services";
import type { HostSpec, SecretPlan, ServiceName } from "../plan/types";
import type { Placement } from "../ports";
import type { FieldClasses } from "../rehearsal/fieldClass";
import type { SiteConfig } from "../schema";
import type { Alert } from "./monitoring/alerts";

export type ServicePart = "monitoring" | "loadBalancer" | "discovery";

/** All three fields make up addresses in people's states: never change one. */
interface OwnComponent {
    readonly type: string;
    readonly name: string;
    /** In a program that declares the site's parts. @default "masters" */
    readonly parent?: "site";
}

/** Every function is also called for sites that do not run the service. */
export interface CoreService {
    readonly kind: ServiceName;
    /** Its hosts and ports, from which the checks for collisions and the firewalls follow. The site may have faults. */
    readonly place?: (site: SiteConfig) => Placement[];
    readonly check?: Check;
    /** What a rehearsal does with its sections at the top of the stack file. */
    readonly rehearsal?: FieldClasses;
    readonly listSecrets?: (site: SiteConfig) => SecretPlan[];
    /** @param plan of the registered services, it has only those before this one */
    readonly plan: (context: PlanContext, plan: ServicesPlan) => HostSpec[];
    /** Prometheus has them while the site runs the service. */
    readonly alerts?: readonly Alert[];
    /** The parent of its resources: a component that programs declare, or one that the site makes. */
    readonly component: ServicePart | OwnComponent;
    /** What must run before it starts. Marathon comes after ZooKeeper and the masters, which are the quorum. @default "quorum" */
    readonly waitsFor?: "nothing" | "quorum" | "marathon";
    /** It also waits until the backup store admits it. @default false */
    readonly usesBackupStore?: boolean;
}

export const coreServices = new Registry<CoreService>("site/services");
