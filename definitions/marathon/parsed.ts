/** The typed fields of apps and pods. */
import { type Parsed, parseFields } from "../parse";
import { appFields } from "./appFields";
import { podFields } from "./podFields";

/** The fields that both have are of the same type. */
const fields = { ...podFields, ...appFields };

/** An app or a pod. */
export type ParsedApp = Parsed<typeof fields>;

/** @param definition an app or a pod: declared, in its normal form, or as Marathon returns it */
export const parseApp = (definition: unknown): ParsedApp => parseFields(fields, definition);

type ItemOf<List extends readonly unknown[] | undefined> = NonNullable<List>[number];
type AppContainer = NonNullable<ParsedApp["container"]>;

/** Of an app or a pod. */
export type Volume = ItemOf<AppContainer["volumes"]> & ItemOf<ParsedApp["volumes"]>;
export type Network = ItemOf<ParsedApp["networks"]>;
export type PortMapping = ItemOf<AppContainer["portMappings"]>;
export type PortDefinition = ItemOf<ParsedApp["portDefinitions"]>;
export type AppHealthCheck = ItemOf<ParsedApp["healthChecks"]>;
export type PodContainer = ItemOf<ParsedApp["containers"]>;
export type PodEndpoint = ItemOf<PodContainer["endpoints"]>;
export type UpgradeStrategy = NonNullable<ParsedApp["upgradeStrategy"]>;
