/**
 * A restore adds this label to an app or pod whose running tasks may have another definition. It then differs from its declaration, so
 * `up` replaces the tasks as in any update.
 */
import { asObject } from "../../common/json";
import type { App } from ".";

const LABEL = "PULUMI_MESOS_RESTORED";

export const markAsRestored = (definition: App): App => ({
    ...definition,
    labels: { ...asObject(definition["labels"]), [LABEL]: "true" },
});

export const isMarkedAsRestored = ({ labels }: App): boolean => LABEL in asObject(labels);
