/** Finds the file and the line of an issue in a definition. */
import type { Issue } from "../common/issue";
import { locateIssues, type SourcePlace, type Position } from "../common/source/positions";

interface Source {
    readonly file: string;
    /** Of the entry at a path in the definition; if it is missing, of the nearest entry around it. */
    readonly findPosition: (keys: readonly string[]) => Position | undefined;
}

export class DefinitionSources {
    private readonly sources = new Map<string, Source>();

    /** @param name with which the paths of its issues begin, e.g. `apps/shop.yaml#2` */
    public add(name: string, source: Source): void {
        this.sources.set(name, source);
    }

    /** Issues that are not about a definition stay as they are. */
    public locate(issues: readonly Issue[]): Issue[] {
        return locateIssues(issues, (path) => this.findPlace(path));
    }

    /** Adds file and line to something that is not an issue yet. */
    public addPlace<T extends Pick<Issue, "path" | "file" | "line">>(item: T): T {
        const place = this.findPlace(item.path);
        return { ...item, file: place?.file, line: place?.position?.line };
    }

    private findPlace(path: string): SourcePlace | undefined {
        for (let end = path.length; end > 0; end = path.lastIndexOf("/", end - 1)) {
            const source = this.sources.get(path.slice(0, end));
            if (source === undefined) continue;
            const keys = path.slice(end).match(/[^/()]+/g) ?? [];
            return { file: source.file, position: source.findPosition(keys), key: keys.at(-1) };
        }
        return undefined;
    }
}
