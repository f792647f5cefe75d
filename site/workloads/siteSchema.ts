import { makeSiteSchema, type SiteSchema } from "../schema";
import { workloads } from "./workload";

let schema: SiteSchema | undefined;

/** The schema of a site with the registered workloads. */
export const siteSchema = (): SiteSchema => (schema ??= makeSiteSchema(workloads.list()));
