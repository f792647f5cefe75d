/** Reads the labels of one port of an app, and collects what is wrong with them. */
import type { IssueDetails } from "../../common/issue";

export type Labels = Readonly<Record<string, string>>;

/** A label of one port, e.g. HAPROXY_0_VHOST. */
export const portLabel = (index: number, name: string): string => `HAPROXY_${index}_${name}`;

export interface LabelFinding extends IssueDetails {
    /** `refused`: the port is not served. `ignored`: it is served as if the label, or a part of it, were not there. */
    readonly kind: "refused" | "ignored";
    readonly label: string;
    readonly message: string;
    /** The value is malformed; another one may be accepted. @default false */
    readonly isAboutValue?: true;
}

type Details = Omit<LabelFinding, "kind" | "label" | "message">;

/** marathon-lb reads these as true, in any letter case, and everything else as false (`string_to_bool` in its config.py). */
const TRUE_WORDS = ["true", "t", "yes", "y"];
const FALSE_WORDS = ["false", "f", "no", "n", "0", "off", ""];

export class LabelReader {
    public readonly findings: LabelFinding[] = [];
    /** The port's labels, without their prefix. */
    private readonly texts = new Map<string, string>();

    public constructor(
        labels: Labels,
        public readonly index: number,
    ) {
        const prefix = portLabel(index, "");
        for (const [label, text] of Object.entries(labels))
            if (label.startsWith(prefix)) this.texts.set(label.slice(prefix.length), text);
    }

    public get isRefused(): boolean {
        return this.findings.some(({ kind }) => kind === "refused");
    }

    public fullName(name: string): string {
        return portLabel(this.index, name);
    }

    public text(name: string): string | undefined {
        return this.texts.get(name);
    }

    /** For labels that marathon-lb skips when they are empty. */
    public nonEmptyText(name: string): string | undefined {
        if (this.text(name) === "") this.ignore(name, "it is empty", { fix: "give it a value, or remove it" });
        return this.text(name) || undefined;
    }

    public flag(name: string, fallback = false): boolean {
        const word = this.text(name)?.toLowerCase();
        if (word === undefined) return fallback;
        if (![...TRUE_WORDS, ...FALSE_WORDS].includes(word)) {
            const details = { allowed: "true or false" };
            if (fallback) this.refuse(name, "marathon-lb reads this value as false", details);
            else this.ignore(name, "marathon-lb reads this value as false", details);
        }
        return TRUE_WORDS.includes(word);
    }

    /** Refuses a malformed value. */
    public reject(name: string, reason: string, details: IssueDetails): void {
        this.refuse(name, reason, { ...details, isAboutValue: true });
    }

    public refuse(name: string, reason: string, details: Details): void {
        this.add("refused", name, `the port is not served: ${reason}`, details);
    }

    public ignore(name: string, reason: string, details: Details): void {
        this.add("ignored", name, `the label has no effect: ${reason}`, details);
    }

    public add(kind: LabelFinding["kind"], name: string, message: string, details: Details): void {
        this.findings.push({ kind, label: this.fullName(name), message, value: this.text(name), ...details });
    }
}
