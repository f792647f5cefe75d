/** A list that lower layers read, and that the entry point of each program fills from a layer above them. */
export class Registry<T> {
    private load: (() => readonly T[]) | undefined;
    private entries: readonly T[] | undefined;

    /** @param source the module that fills it, for the error message */
    public constructor(private readonly source: string) {}

    /** @param load called when the list is first read */
    public register(load: () => readonly T[]): void {
        this.load = load;
    }

    /** @throws {Error} when nothing has been registered: an empty list would pass for a valid answer */
    public list(): readonly T[] {
        if (this.load === undefined) throw new Error(`this program's entry point must import ${this.source}`);
        this.entries ??= this.load();
        return this.entries;
    }
}
