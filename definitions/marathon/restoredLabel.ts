/**
 * A restore adds this label to an app or pod whose running tasks may have another definition. It then differs from its declaration, so
 * `up` replaces the tasks as in any update.
 */
import type { App } from ".";
import { parseApp } from "./parsed";

const LABEL = "PULUMI_MESOS_RESTORED";

export const markAsRestored = (definition: App): App => ({
    ...definition,
    labels: { ...parseApp(definition).labels, [LABEL]: "true" },
});

export const isMarkedAsRestored = (definition: App): boolean => parseApp(definition).labels?.[LABEL] !== undefined;
