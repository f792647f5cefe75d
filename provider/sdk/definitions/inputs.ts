/** What the generated types of definitions are made of. */
import type * as pulumi from "@pulumi/pulumi";

/** The value of a field: known now or later, or left out. */
export type FieldInput<Value> = pulumi.Input<Value | null | undefined>;

/**
 * One of some words. Editors offer them, but any text compiles: the servers accept other letter cases, and in a variable or a JSON file
 * a word has the type `string`.
 */
export type OneOf<Word extends string> = Word | (string & Record<never, never>);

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
