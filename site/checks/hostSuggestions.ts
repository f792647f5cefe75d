/** Finds the hosts that an unknown name or range was meant to be. */
import { findNearest } from "../../common/nearest";
import { expandRange } from "../hostRanges";

/** A search for a similar name compares it with every host. */
const MAX_SEARCHES = 20;

/** Without domain, capitals and leading zeros. */
const simplifyName = (name: string): string =>
    name
        .trim()
        .toLowerCase()
        .replace(/\.([a-z].*)?$/, "")
        .replace(/(?<!\d)0+(?=\d)/g, "");

export class HostSuggestions {
    private bySimpleName?: ReadonlyMap<string, string>;
    private searches = 0;

    /** @param hosts by name */
    public constructor(private readonly hosts: ReadonlyMap<string, { readonly address: string } | undefined>) {}

    public static fromNames(names: Iterable<string>): HostSuggestions {
        return new HostSuggestions(new Map(Array.from(names, (name) => [name, undefined])));
    }

    /** @returns a `fix`, if another spelling of the name or range has only known hosts */
    public suggest(range: string): string | undefined {
        const [first] = expandRange(range).items;
        const name = first && this.findHost(first.text);
        if (name === undefined) return undefined;
        const numbers = /\[.*\]/.exec(range)?.[0];
        if (numbers === undefined) return `did you mean "${name}"?`;
        for (const match of name.matchAll(/\d+/g)) {
            const { length } = match[0];
            const padded = numbers.replace(/\d+/g, (number) => String(Number(number)).padStart(length, "0"));
            const candidate = `${name.slice(0, match.index)}${padded}${name.slice(match.index + length)}`;
            if (expandRange(candidate).items.every(({ text }) => this.hosts.has(text)))
                return `did you mean "${candidate}"?`;
        }
        return undefined;
    }

    private findHost(text: string): string | undefined {
        this.bySimpleName ??= new Map([
            ...[...this.hosts].map(([name, host]) => [simplifyName(host?.address ?? name), name] as const),
            ...[...this.hosts.keys()].map((name) => [simplifyName(name), name] as const),
        ]);
        const name = this.bySimpleName.get(simplifyName(text));
        if (name !== undefined) return name;
        return this.searches++ < MAX_SEARCHES ? findNearest(text, this.hosts.keys()) : undefined;
    }
}
