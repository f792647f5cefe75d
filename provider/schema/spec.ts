/** The parts of Pulumi's package schema that this plugin uses. */
import type { Json } from "../../common/json";

/** A type, as far as it says which values are allowed. */
export interface TypeSpec {
    readonly type?: "string" | "number" | "integer" | "boolean" | "array" | "object";
    /** `#/types/TOKEN`, or `pulumi.json#/Any` for any value. */
    readonly $ref?: string;
    readonly items?: TypeSpec;
    /** Type of the values of a map. */
    readonly additionalProperties?: TypeSpec;
}

export interface PropertySpec extends TypeSpec {
    readonly description?: string;
    readonly default?: Json;
    /** The only allowed value. */
    readonly const?: Json;
    readonly secret?: true;
}

export interface ObjectSpec {
    readonly description?: string;
    readonly type: "object";
    readonly properties: Readonly<Record<string, PropertySpec>>;
    readonly required: readonly string[];
}

export interface EnumSpec {
    readonly description?: string;
    readonly type: "string";
    readonly enum: readonly { readonly value: string }[];
}

export interface ResourceSpec {
    readonly description?: string;
    /** Outputs. */
    readonly properties: Readonly<Record<string, PropertySpec>>;
    readonly required: readonly string[];
    readonly inputProperties: Readonly<Record<string, PropertySpec>>;
    readonly requiredInputs: readonly string[];
}

export interface PackageSpec {
    readonly name: string;
    readonly version?: string;
    readonly config: { readonly variables: Readonly<Record<string, PropertySpec>> };
    readonly provider: ResourceSpec;
    readonly types: Readonly<Record<string, ObjectSpec | EnumSpec>>;
    readonly resources: Readonly<Record<string, ResourceSpec>>;
    readonly [setting: string]: unknown;
}

export const ANY = "pulumi.json#/Any";
export const TYPE_REFERENCE = "#/types/";
