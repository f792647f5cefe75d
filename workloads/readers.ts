/** The readers of the workloads' status pages, by kind of work. The front page needs them without schemas and plans. */
import type { WorkReader } from "../site/workloads/work";
import { buildReaders } from "./builds/readers";
import { campaignReaders } from "./campaigns/readers";

export const workReaders: Readonly<Record<string, WorkReader | undefined>> = { ...campaignReaders, ...buildReaders };
