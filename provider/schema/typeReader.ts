/** Describes TypeScript types as Pulumi's schema does. Comments of properties become their descriptions. */
import * as ts from "typescript";
import type { Json } from "../../common/json";
import { ANY, type EnumSpec, type ObjectSpec, type PropertySpec, TYPE_REFERENCE, type TypeSpec } from "./spec";
import { capitalize } from "../../common/wording";

/** Parts of `pulumi.Input` that say when a value is known, not what it is. */
const WRAPPERS = ["Promise", "OutputInstance"];

export interface ObjectProperties {
    readonly properties: Record<string, PropertySpec>;
    readonly required: string[];
}

/** A default is JSON, for example `600`, or words after a hyphen. */
function parseDefault(text: string): Json | undefined {
    try {
        return JSON.parse(text) as Json;
    } catch {
        return undefined;
    }
}

/** `@default - none` → `Default: none.` */
function describeDefault(text: string): string {
    const value = text.replace(/^- /, "");
    return ` Default: ${parseDefault(value) === undefined ? value : `\`${value}\``}.`;
}

/** Ends a sentence, because another one may follow. */
const endSentence = (text: string): string => (text === "" || /[.!?:)]$/.test(text) ? text : `${text}.`);

/**
 * Comments use three tags: `@default`, `@secret`, and `@fraction` for numbers that need not be whole. `@open` is for objects whose
 * fields depend on one another: the schema allows everything there, and the plugin checks them.
 */
export class TypeReader {
    /** All types that have names, by their tokens. */
    public readonly types: Record<string, ObjectSpec | EnumSpec> = {};
    private readonly tokens = new Map<ts.Type, string>();

    public constructor(
        private readonly checker: ts.TypeChecker,
        private readonly prefix: string,
    ) {}

    public commentOf(symbol: ts.Symbol): string {
        const text = ts.displayPartsToString(symbol.getDocumentationComment(this.checker));
        return text.replaceAll(/\s*\n\s*/g, " ").trim();
    }

    private tagsOf(symbol: ts.Symbol): ReadonlyMap<string, string> {
        const tags = symbol.getJsDocTags(this.checker);
        return new Map(tags.map(({ name, text }) => [name, ts.displayPartsToString(text).trim()]));
    }

    /** @param owner name of the type that has these properties */
    public readProperties(symbols: readonly ts.Symbol[], owner: string): ObjectProperties {
        const properties: Record<string, PropertySpec> = {};
        const required: string[] = [];
        for (const symbol of symbols) {
            const type = this.checker.getTypeOfSymbol(symbol);
            // `mount?: undefined` says that there is no such property.
            if ((type.flags & ts.TypeFlags.Undefined) !== 0) continue;
            properties[symbol.name] = this.readProperty(symbol, type, `${owner}${capitalize(symbol.name)}`);
            if ((symbol.flags & ts.SymbolFlags.Optional) === 0) required.push(symbol.name);
        }
        return { properties, required };
    }

    /** The name of a union of texts in the declaration of a property. The type of an optional property has lost it. */
    private findAlias(node: ts.Node | undefined): ts.Symbol | undefined {
        if (node === undefined || !ts.isTypeReferenceNode(node)) return undefined;
        const symbol = this.checker.getSymbolAtLocation(node.typeName);
        const isImported = symbol !== undefined && (symbol.flags & ts.SymbolFlags.Alias) !== 0;
        const alias = isImported ? this.checker.getAliasedSymbol(symbol) : symbol;
        const isOwn = alias !== undefined && !this.isFromLibrary(alias);
        return isOwn ? alias : this.findAlias(node.typeArguments?.[0]);
    }

    private readProperty(symbol: ts.Symbol, type: ts.Type, name: string): PropertySpec {
        const tags = this.tagsOf(symbol);
        const defaultText = tags.get("default");
        const description = endSentence(this.commentOf(symbol));
        const value = parseDefault(defaultText ?? "");
        const only = type.isStringLiteral() ? type.value : undefined;
        const declaration = symbol.valueDeclaration;
        const declaredType =
            declaration && (ts.isPropertySignature(declaration) || ts.isPropertyDeclaration(declaration))
                ? declaration.type
                : undefined;
        const open: TypeSpec = { type: "object", additionalProperties: { $ref: ANY } };
        return {
            ...(tags.has("open") ? open : this.readType(type, name, this.findAlias(declaredType))),
            ...(tags.has("fraction") ? { type: "number" } : {}),
            description: `${description}${defaultText === undefined ? "" : describeDefault(defaultText)}`.trim(),
            ...(value === undefined ? {} : { default: value }),
            ...(only === undefined ? {} : { const: only }),
            ...(tags.has("secret") ? { secret: true } : {}),
        };
    }

    /** The types of a union without `undefined`, promises and outputs. An output itself is described by its value. */
    private listVariants(type: ts.Type): readonly ts.Type[] {
        const [value] = type.aliasTypeArguments ?? [];
        if (type.aliasSymbol?.name === "Output" && value !== undefined) return this.listVariants(value);
        // `Output<number>` has no lifted properties, and so loses its alias.
        if ((type.symbol as ts.Symbol | undefined)?.name === "OutputInstance")
            return this.checker.getTypeArguments(type as ts.TypeReference).flatMap((inner) => this.listVariants(inner));
        const variants = type.isUnion() ? type.types : [type];
        return variants.filter(
            ({ flags, symbol }) =>
                (flags & ts.TypeFlags.Undefined) === 0 &&
                !WRAPPERS.includes((symbol as ts.Symbol | undefined)?.name ?? ""),
        );
    }

    /**
     * @param name for a type that has none
     * @param alias names a union of texts
     */
    private readType(type: ts.Type, name: string, alias?: ts.Symbol): TypeSpec {
        const variants = this.listVariants(type);
        const [first] = variants;
        if (first === undefined) throw new Error(`${name}: has no type`);
        const has = (flag: ts.TypeFlags): boolean => variants.every(({ flags }) => (flags & flag) !== 0);
        if (has(ts.TypeFlags.BooleanLike)) return { type: "boolean" };
        if (has(ts.TypeFlags.NumberLike)) return { type: "integer" };
        if (has(ts.TypeFlags.StringLiteral) && variants.length > 1)
            return this.nameEnum(alias ?? type.aliasSymbol, variants, name);
        if (has(ts.TypeFlags.StringLike)) return { type: "string" };
        if (has(ts.TypeFlags.Unknown)) return { $ref: ANY };
        if (variants.length > 1) throw new Error(`${name}: a union of objects needs the tag @open`);
        return this.readObject(first, name);
    }

    private readObject(type: ts.Type, name: string): TypeSpec {
        if (this.checker.isArrayType(type)) {
            const items = this.checker.getIndexTypeOfType(type, ts.IndexKind.Number);
            if (items !== undefined) return { type: "array", items: this.readType(items, `${name}Item`) };
        }
        const values = this.checker.getIndexTypeOfType(type, ts.IndexKind.String);
        if (values !== undefined)
            return { type: "object", additionalProperties: this.readType(values, `${name}Value`) };
        return this.nameObject(type, name);
    }

    /** Names end in `Args` or `Input` only in TypeScript: other languages add that themselves. */
    private createToken(symbol: ts.Symbol | undefined, name: string): string {
        return `${this.prefix}${(symbol?.name ?? name).replace(/(Args|Input)$/, "")}`;
    }

    /** `Omit`, `Readonly` and the like name an operation, not its result. */
    private isFromLibrary(symbol: ts.Symbol): boolean {
        return symbol.declarations?.some((node) => node.getSourceFile().fileName.includes("node_modules")) ?? true;
    }

    private nameObject(type: ts.Type, name: string): TypeSpec {
        const known = this.tokens.get(type);
        if (known !== undefined) return { $ref: `${TYPE_REFERENCE}${known}` };
        const symbol = [type.aliasSymbol, type.symbol as ts.Symbol | undefined].find(
            (found) => found !== undefined && !found.name.startsWith("__") && !this.isFromLibrary(found),
        );
        const token = this.createToken(symbol, name);
        this.checkNew(token);
        this.tokens.set(type, token);
        // Reserves the name: the type may refer to itself.
        this.types[token] = { type: "object", properties: {}, required: [] };
        const properties = this.readProperties(this.checker.getPropertiesOfType(type), token.slice(this.prefix.length));
        this.types[token] = { description: symbol && this.commentOf(symbol), type: "object", ...properties };
        return { $ref: `${TYPE_REFERENCE}${token}` };
    }

    private nameEnum(symbol: ts.Symbol | undefined, variants: readonly ts.Type[], name: string): TypeSpec {
        const token = this.createToken(symbol, name);
        const values = variants.filter((variant) => variant.isStringLiteral()).map(({ value }) => ({ value }));
        const spec: EnumSpec = { description: symbol && this.commentOf(symbol), type: "string", enum: values };
        if (JSON.stringify(this.types[token]) !== JSON.stringify(spec)) this.checkNew(token);
        this.types[token] = spec;
        return { $ref: `${TYPE_REFERENCE}${token}` };
    }

    private checkNew(token: string): void {
        if (token in this.types) throw new Error(`two types are called ${token}: rename one of them`);
    }
}
