/** What the generated types of definitions are made of. */
import type * as pulumi from "@pulumi/pulumi";

/** The value of a field: known now or later, or left out. */
export type FieldInput<Value> = pulumi.Input<Value | null | undefined>;

/** One of some words. The servers accept them in capitals and in small letters. */
export type OneOf<Word extends string> = Word | Lowercase<Word> | Uppercase<Word>;

/**
 * Any object but a list. It must have a member and no index signature: in a union with `object` or a `Record`, the
 * compiler would accept every literal.
 */
export type UncheckedObject = object & { valueOf(): unknown; readonly [Symbol.iterator]?: never };

/**
 * An object literal must have only the fields of `Fields`, with their types. Other objects, such as parsed files, compile whatever
 * their type is. The plugin checks both at preview.
 */
export type Open<Fields> = Fields | UncheckedObject;

/** Whether the value, or one inside it, could be anything or is only ever null. */
type IsUntyped<Value> = 0 extends 1 & Value
    ? false
    : string | number extends Value
      ? true
      : [Value] extends [null | undefined]
        ? true
        : HasUntypedPart<Value>;

type HasUntypedPart<Value> = Value extends readonly never[]
    ? false
    : Value extends pulumi.OutputInstance<infer Part> | Promise<infer Part> | readonly (infer Part)[]
      ? IsUntyped<Part>
      : Value extends object
        ? { [Key in keyof Value]-?: string extends Key ? false : IsUntyped<Value[Key]> }[keyof Value]
        : false;

/**
 * The definition of a resource. A literal with a value of the type `unknown`, or with `null`, is left to the plugin's checks: it
 * may be valid, although no typed field could take it.
 */
export type DefinitionOf<Fields, Given> = Open<Fields> | (true extends IsUntyped<Given> ? Given : never);
