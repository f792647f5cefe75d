/** Adds parts of a site to the lab's stack file, which belongs to the user: its comments and changed values stay. */
import { isDeepStrictEqual } from "node:util";
import { type Document, isMap, isScalar, isSeq, type Node, parseDocument, type YAMLMap, type YAMLSeq } from "yaml";
import { isObject, type JsonObject } from "../common/json";

const SITE_PATH = ["config", "pulumi-mesos:site"];

/** Items of a list are the same if their names are. */
function identify(item: unknown): unknown {
    const value: unknown = (item as Node).toJSON();
    return (isObject(value) ? value["name"] : undefined) ?? value;
}

function addItems(list: YAMLSeq, part: YAMLSeq): void {
    const present = list.items.map(identify);
    list.items.push(...part.items.filter((item) => !present.some((one) => isDeepStrictEqual(one, identify(item)))));
}

/** @param bare what the bare site has here */
function addFields(map: YAMLMap, part: YAMLMap, bare: unknown): void {
    for (const pair of part.items) {
        const key = String(pair.key);
        const present: unknown = map.get(key, true);
        const [wanted, original] = [pair.value, isMap(bare) ? bare.get(key) : undefined];
        if (present === undefined) map.items.push(pair);
        else if (isMap(present) && isMap(wanted)) addFields(present, wanted, original);
        else if (isSeq(present) && isSeq(wanted)) addItems(present, wanted);
        else if (isScalar(present) && present.value === original) map.set(key, wanted);
    }
}

export class LabStackFile {
    private readonly document: Document;
    private readonly site: YAMLMap;
    private readonly bare: unknown;
    private readonly before: JsonObject;

    /**
     * @param bareText the stack file of the bare site. A part replaces only values that are still as there.
     * @throws {Error} when the text declares no site
     */
    public constructor(
        private readonly original: string,
        bareText: string,
    ) {
        this.document = parseDocument(original);
        const site = this.document.getIn(SITE_PATH);
        if (this.document.errors.length > 0 || !isMap(site))
            throw new Error('Pulumi.lab.yaml has errors: "pulumi-mesos check -s lab" lists them');
        this.site = site;
        this.before = this.declaration;
        this.bare = parseDocument(bareText).getIn(SITE_PATH);
    }

    public get declaration(): JsonObject {
        return this.site.toJS(this.document) as JsonObject;
    }

    public get text(): string {
        if (isDeepStrictEqual(this.declaration, this.before)) return this.original;
        return this.document.toString({ lineWidth: 0, flowCollectionPadding: false });
    }

    /** @param part fields of a site, in YAML */
    public add(part: string): void {
        addFields(this.site, parseDocument(part).contents as YAMLMap, this.bare);
    }

    /** Whether the site has every field of a part, with any value. */
    public has(part: string): boolean {
        const hasFields = (present: unknown, wanted: unknown): boolean =>
            !isObject(wanted) ||
            Object.entries(wanted).every(
                ([key, value]) => isObject(present) && key in present && hasFields(present[key], value),
            );
        return hasFields(this.declaration, parseDocument(part).toJS());
    }
}
