/** The inputs of a program's resource, as far as its Outputs have resolved. */
import * as pulumi from "@pulumi/pulumi";
import { type JsonObject, UNKNOWN } from "../../common/json";
import { formatPath } from "../../site/fieldPath";
import { resolveOutput } from "../shared/outputs";
import { hasEngine } from "../shared/ownState";
import { isPending, listPending, mapLeaves } from "./inputs";
import { UNREAD_SECRET } from "./inspector";

/** A whole definition may be secret because of one value. Its other words, such as `RW`, must stay readable. */
const MIN_SECRET_CHARS = 4;

function listTexts(value: unknown): string[] {
    if (typeof value === "string") return [value];
    const texts: string[] = [];
    mapLeaves(value, (leaf, path) => {
        if (typeof leaf === "string" && leaf.length >= MIN_SECRET_CHARS && path.join() !== "id") texts.push(leaf);
    });
    return texts;
}

const hideUnread = (_key: string, value: unknown): unknown =>
    typeof value === "string" && value.includes(UNREAD_SECRET.slice(1, -1)) ? UNKNOWN : value;

export class DeclaredInputs {
    /** Resolves when all Outputs have, also to an unknown value. */
    public readonly resolved: Promise<unknown>;
    /** The texts among them that are secret. */
    public readonly secrets: string[] = [];
    /** By the path of the field. */
    private readonly values = new Map<string, unknown>();
    private waiting: number;

    public constructor(private readonly written: object) {
        const pending = listPending(written);
        this.waiting = pending.length;
        this.resolved = Promise.all(pending.map(({ input, path }) => this.resolve(input, formatPath(path))));
    }

    private async resolve(input: unknown, field: string): Promise<void> {
        const output = pulumi.output(input as object);
        const known = await resolveOutput(output.apply((value: unknown) => ({ value })));
        if (await pulumi.isSecret(output)) this.secrets.push(...listTexts(known?.value));
        // Mocks leave out the outputs of resources.
        if (known !== undefined && (known.value !== undefined || hasEngine())) this.values.set(field, known.value);
        this.waiting -= 1;
    }

    public get isResolved(): boolean {
        return this.waiting === 0;
    }

    /** With {@link UNKNOWN} for each value that is missing, and without the fields that are undefined. */
    public read(): JsonObject {
        const plain = mapLeaves(this.written, (leaf, path) => {
            if (!isPending(leaf)) return leaf;
            const field = formatPath(path);
            return this.values.has(field) ? this.values.get(field) : UNKNOWN;
        });
        return JSON.parse(JSON.stringify(plain, hideUnread)) as JsonObject;
    }
}
