/**
 * Holds inputs against the schema. Compilers and YAML's own checks find most mistakes before, but Python passes any dictionary, and
 * only some languages keep a nested password secret.
 */
import { isObject, type Json, UNKNOWN } from "../../common/json";
import { suggestName } from "../../common/nearest";
import type { CheckFailure } from "../resources/resource";
import { formatPath, type Path, type Properties } from "../wire";
import {
    ANY,
    type ObjectSpec,
    type PackageSpec,
    type PropertySpec,
    type ResourceSpec,
    TYPE_REFERENCE,
    type TypeSpec,
} from "./spec";

export interface InputFindings {
    readonly failures: readonly CheckFailure[];
    /** Paths of values that the schema declares secret. */
    readonly secrets: readonly Path[];
}

type Types = PackageSpec["types"];
type Check = (value: Json) => boolean;

const CHECKS: Readonly<Record<NonNullable<TypeSpec["type"]>, { readonly name: string; readonly accepts: Check }>> = {
    string: { name: "text", accepts: (value) => typeof value === "string" },
    number: { name: "a number", accepts: (value) => typeof value === "number" },
    integer: { name: "a whole number", accepts: (value) => Number.isInteger(value) },
    boolean: { name: "true or false", accepts: (value) => typeof value === "boolean" },
    array: { name: "a list", accepts: Array.isArray },
    object: { name: "a map", accepts: isObject },
};

class InputChecker {
    public readonly failures: CheckFailure[] = [];
    public readonly secrets: Path[] = [];

    public constructor(private readonly types: Types) {}

    private refuse(path: Path, reason: string): void {
        this.failures.push({ property: formatPath(path), reason });
    }

    public checkObject(
        { properties, required }: Pick<ObjectSpec, "properties" | "required">,
        value: Properties,
        path: Path,
    ): void {
        for (const name of required) if (!(name in value)) this.refuse([...path, name], "is missing");
        for (const [name, item] of Object.entries(value)) {
            const property = Object.hasOwn(properties, name) ? properties[name] : undefined;
            if (property !== undefined) this.checkProperty(property, item, [...path, name]);
            // The engine's own properties begin with underscores.
            else if (!name.startsWith("__")) {
                const fix =
                    suggestName(name, Object.keys(properties)) ?? `there are ${Object.keys(properties).join(", ")}`;
                this.refuse([...path, name], `there is no such property; ${fix}`);
            }
        }
    }

    private checkProperty(property: PropertySpec, value: Json, path: Path): void {
        if (property.secret === true) this.secrets.push(path);
        this.checkValue(property, value, path);
    }

    private checkValue(spec: TypeSpec, value: Json, path: Path): void {
        if (value === UNKNOWN || spec.$ref === ANY) return;
        if (spec.$ref !== undefined) {
            this.checkNamed(spec.$ref.slice(TYPE_REFERENCE.length), value, path);
            return;
        }
        const { type = "object", items, additionalProperties } = spec;
        const { name, accepts } = CHECKS[type];
        if (!accepts(value)) this.refuse(path, `must be ${name}`);
        else if (items !== undefined && Array.isArray(value))
            value.forEach((item, index) => this.checkValue(items, item, [...path, index]));
        else if (additionalProperties !== undefined && isObject(value))
            for (const [key, item] of Object.entries(value))
                this.checkValue(additionalProperties, item, [...path, key]);
    }

    private checkNamed(token: string, value: Json, path: Path): void {
        const type = this.types[token];
        if (type === undefined) throw new Error(`the schema has no type ${token}`);
        if ("enum" in type) {
            const allowed = type.enum.map((item) => item.value);
            if (typeof value !== "string" || !allowed.includes(value))
                this.refuse(path, `must be ${allowed.map((item) => `"${item}"`).join(" or ")}`);
        } else if (isObject(value)) this.checkObject(type, value, path);
        else this.refuse(path, "must be a map");
    }
}

/** Messages never contain a value, which may be secret. */
export function checkInputs(
    { inputProperties, requiredInputs }: Pick<ResourceSpec, "inputProperties" | "requiredInputs">,
    types: Types,
    inputs: Properties,
): InputFindings {
    const checker = new InputChecker(types);
    checker.checkObject({ properties: inputProperties, required: requiredInputs }, inputs, []);
    return checker;
}
