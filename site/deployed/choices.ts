/** The record of what the planner has chosen for a site and must choose again, such as ports and users. */
import type { RecordedResource } from "../../clients/pulumiState";
import { SECRETS_TYPE } from "./record";

/**
 * An output of the component that every site has; the name is in people's states. A resource of its own would be a change in every
 * preview after an upgrade.
 */
export const CHOICES = "keptDefaults";

/** Each choice is one line of text. */
export class Choices {
    /** False for a new site, and for the state of version 1.2 or older. */
    public readonly areRecorded: boolean;
    private readonly lines: Set<string>;

    public constructor(resources: readonly RecordedResource[] = []) {
        const lines = resources.find(({ type }) => type === SECRETS_TYPE)?.outputs?.[CHOICES];
        this.areRecorded = Array.isArray(lines);
        this.lines = new Set(Array.isArray(lines) ? lines.filter((line) => typeof line === "string") : []);
    }

    public has(line: string): boolean {
        return this.lines.has(line);
    }

    public set(line: string, isChosen: boolean): void {
        if (isChosen) this.lines.add(line);
        else this.lines.delete(line);
    }

    public toRecord(): string[] {
        return [...this.lines].sort();
    }
}
