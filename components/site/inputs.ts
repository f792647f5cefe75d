/**
 * Outputs in the declaration of a site.
 *
 * The planners work on plain values, so a site waits for its Outputs. An address or id that a preview cannot know gets a placeholder,
 * and the site is planned with that. Each text that contains the value of an Output, real or not, is then tied to that Output
 * again: it depends on the Output's resources, and is unknown if the Output is.
 */
import * as pulumi from "@pulumi/pulumi";
import { escapePattern } from "../../common/formats/pattern";
import { type Issue, makeIssue } from "../../common/issue";
import { formatPath } from "../../site/fieldPath";
import { REHEARSAL_KEY } from "../../site/plan/rehearsal";
import { uuidPattern } from "../../site/schema/openstack";
import { hidePlaceholders, placeholderAddress, placeholderId } from "../../site/unknownValues";
import { resolveOutput } from "../shared/outputs";
import { hasEngine } from "../shared/ownState";
import { findSiteKey, type GivenSecrets, stackSecrets } from "../shared/stackConfig";
import { findInspector, UNREAD_SECRET } from "./inspector";

/** A declaration in which every free text may come from another resource. */
export type WithInputs<T> = T extends string
    ? string extends T
        ? pulumi.Input<string>
        : T
    : T extends readonly (infer Item)[]
      ? readonly WithInputs<Item>[]
      : T extends object
        ? { readonly [Key in keyof T]: WithInputs<T[Key]> }
        : T;

export type SecretInputs = Readonly<Record<string, pulumi.Input<string>>>;

type Path = readonly (string | number)[];

/** A valid value, by the name of the field, or of the list or map that it is in. */
const placeholders: Readonly<Record<string, string>> = {
    address: "ADDRESS",
    addresses: "ADDRESS",
    hostname: "ADDRESS",
    proxyJump: "ADDRESS",
    servers: "ADDRESS:2181",
    urls: "http://ADDRESS",
    endpoint: "https://ADDRESS",
    key: "https://ADDRESS/key",
    source: "https://ADDRESS/file",
    id: "ID",
    subnet: "ID",
    groups: "ID",
    external: "ID",
};

export const isPlainObject = (value: unknown): value is Record<string, unknown> =>
    typeof value === "object" &&
    value !== null &&
    Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null;

export const isPending = (value: unknown): boolean =>
    pulumi.Output.isInstance(value) || typeof (value as { then?: unknown } | null | undefined)?.then === "function";

/** The SDK's types have no Output of `unknown`. */
const toOutput = (input: unknown): pulumi.Output<object> => pulumi.output(input as object);

/** Copies lists and plain objects, and replaces everything else in them. */
export function mapLeaves(value: unknown, replace: (leaf: unknown, path: Path) => unknown, path: Path = []): unknown {
    if (isPending(value)) return replace(value, path);
    if (Array.isArray(value)) return value.map((item, index) => mapLeaves(item, replace, [...path, index]));
    if (!isPlainObject(value)) return replace(value, path);
    return Object.fromEntries(
        Object.entries(value).map(([key, item]) => [key, mapLeaves(item, replace, [...path, key])]),
    );
}

/** @returns the value with an Output in place of each text that has sources: it depends on them, and is unknown if one is */
export function tieTexts<T>(value: T, findSources: (text: string) => pulumi.Output<unknown>[]): T {
    return mapLeaves(value, (leaf) => {
        if (isPending(leaf)) return toOutput(leaf).apply((inner) => pulumi.output(tieTexts(inner, findSources)));
        const sources = typeof leaf === "string" ? findSources(leaf) : [];
        return sources.length === 0 ? leaf : pulumi.all(sources).apply(() => leaf);
    }) as T;
}

export function listPending(value: unknown): { readonly input: unknown; readonly path: Path }[] {
    const found: { input: unknown; path: Path }[] = [];
    mapLeaves(value, (input, path) => isPending(input) && found.push({ input, path }));
    return found;
}

/** Mocks leave out the outputs of resources, and make up ids such as `net_id`. */
function isMocked(value: unknown, format: string | undefined): boolean {
    if (hasEngine() || format === undefined) return false;
    return value === undefined || (format === "ID" && typeof value === "string" && !uuidPattern.test(value));
}

/** The values of a declaration's Outputs, and the way back to them. */
export class SiteInputs {
    /** Inputs that cannot be used. */
    public readonly issues: Issue[] = [];
    /** By the path of the field. */
    private readonly values = new Map<string, unknown>();
    private readonly outputsByText = new Map<string, pulumi.Output<unknown>[]>();
    /** The numbers of their placeholders. */
    private readonly unknowns = new Map<unknown, number>();
    private readonly secretTexts = new Map<string, string | undefined>();
    private pattern: RegExp | undefined;

    /** @param site its name, if it has one */
    public constructor(
        public readonly site: string | undefined,
        private readonly written: unknown,
        private readonly givenSecrets: SecretInputs = {},
    ) {
        for (const [name, value] of Object.entries(givenSecrets))
            if (typeof value === "string") this.secretTexts.set(name, value);
    }

    /** Whether {@link resolve} must be awaited before the site is planned. */
    public get isPending(): boolean {
        return listPending([this.written, this.givenSecrets]).length > 0;
    }

    public async resolve(): Promise<void> {
        for (const { input, path } of listPending(this.written)) await this.resolveField(input, path);
        for (const [name, value] of Object.entries(this.givenSecrets))
            this.secretTexts.set(name, await resolveOutput(pulumi.output(value)));
        const texts = [...this.outputsByText.keys()].sort((a, b) => b.length - a.length).map(escapePattern);
        if (texts.length > 0) this.pattern = new RegExp(`(?<!\\w)(?:${texts.join("|")})(?!\\w)`, "g");
    }

    private async resolveField(input: unknown, path: Path): Promise<void> {
        const output = toOutput(input);
        const field = formatPath(path);
        if (await pulumi.isSecret(output)) {
            const fix = "pass secrets in `givenSecrets`; if this value is not a secret, write pulumi.unsecret(VALUE)";
            this.issues.push(
                makeIssue("INPUT_SECRET", field, "is a secret, but would be written in plain text", { fix }),
            );
            return;
        }
        const known = await resolveOutput(output.apply((value) => ({ value })));
        const format = path
            .slice(-2)
            .flatMap((key) => (Object.hasOwn(placeholders, key) ? placeholders[key] : []) ?? [])
            .at(-1);
        const value: unknown = known?.value ?? findInspector()?.recall(this.site, path);
        if ((known !== undefined || value !== undefined) && !isMocked(value, format)) {
            this.values.set(field, value);
            mapLeaves(value, (leaf) => typeof leaf === "string" && this.addText(leaf, output));
            return;
        }
        if (format === undefined) {
            const allowed = `only these fields may be unknown: ${Object.keys(placeholders).join(", ")}`;
            const fix = "give the value itself, or create its resource first with up --target";
            this.issues.push(makeIssue("INPUT_UNKNOWN", field, "must be known in a preview", { allowed, fix }));
            return;
        }
        const index = this.unknowns.get(input) ?? this.unknowns.size;
        this.unknowns.set(input, index);
        const placeholder = (format === "ID" ? placeholderId : placeholderAddress)(index);
        this.values.set(field, format.replace(/ADDRESS|ID/, placeholder));
        this.addText(placeholder, output);
    }

    private addText(text: string, output: pulumi.Output<unknown>): void {
        if (text !== "") this.outputsByText.set(text, [...(this.outputsByText.get(text) ?? []), output]);
    }

    /** With plain values, and without the fields that are undefined. */
    public get declaration(): unknown {
        if (this.written === undefined) return undefined;
        const plain = mapLeaves(this.written, (leaf, path) =>
            isPending(leaf) ? this.values.get(formatPath(path)) : leaf,
        );
        const rehearsal = pulumi.runtime.getConfig(REHEARSAL_KEY);
        const marked =
            rehearsal === undefined ? plain : { ...(plain as object), rehearsal: JSON.parse(rehearsal) as unknown };
        return JSON.parse(JSON.stringify(marked)) as unknown;
    }

    /** Those of the program, then those of the stack's configuration. */
    public readonly secrets: GivenSecrets = {
        value: (name) =>
            Object.hasOwn(this.givenSecrets, name)
                ? pulumi.secret(this.givenSecrets[name] ?? "")
                : stackSecrets.value(findSiteKey(this.site, name)),
        text: (name) => {
            const text = Object.hasOwn(this.givenSecrets, name)
                ? this.secretTexts.get(name)
                : stackSecrets.text(findSiteKey(this.site, name));
            return text?.includes(UNREAD_SECRET) === true ? undefined : text;
        },
    };

    /** The secrets that the program gives, as far as they are known. */
    public get givenTexts(): Readonly<Record<string, string | undefined>> {
        return Object.fromEntries(Object.keys(this.givenSecrets).map((name) => [name, this.secrets.text(name)]));
    }

    /** @returns the value with an Output in place of each text that was planned from Outputs */
    public readonly tie = <T>(value: T): T => {
        const { pattern, outputsByText } = this;
        if (pattern === undefined) return value;
        return tieTexts(value, (text) =>
            [...new Set(text.match(pattern))].flatMap((one) => outputsByText.get(one) ?? []),
        );
    };

    /** A message must not show a placeholder. */
    public hidePlaceholders(issue: Issue): Issue {
        if (this.unknowns.size === 0) return issue;
        return mapLeaves(issue, (leaf) => (typeof leaf === "string" ? hidePlaceholders(leaf) : leaf)) as Issue;
    }
}
