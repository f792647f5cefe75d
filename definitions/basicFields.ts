/** Common fields, and functions that make fields, for the tables of apps, pods and jobs. */
import type { Field, Fields } from "./fields";

export const text: Field = { type: "text" };
export const requiredText: Field = { type: "text", required: true };
/** Text in which a placeholder can only be a mistake. */
export const literalText: Field = { type: "text", template: "refused" };
export const requiredLiteralText: Field = { ...literalText, required: true, minLength: 1 };
export const imageName = (image: "docker" | "any"): Field => ({
    type: "text",
    template: "refused",
    required: true,
    minLength: 1,
    image,
});
export const shellText: Field = { type: "text", template: "shell" };
export const shellCommand: Field = { ...shellText, minLength: 1 };

export const booleanField = (value?: boolean): Field => ({ type: "boolean", default: value });
/** A number of at least 0. */
export const numberField = (value?: number): Field => ({ type: "number", min: 0, default: value });
/** A whole number of at least 0. */
export const integerField = (value?: number): Field => ({ type: "integer", min: 0, default: value });
export const port: Field = { type: "integer", min: 0, max: 65535 };
export const enumField = (values: readonly string[], value?: string): Field => ({
    type: "enum",
    values,
    default: value,
});

export const objectField = (fields: Fields): Field => ({ type: "object", fields });
export const listField = (items: Field): Field => ({ type: "list", items, empty: "dropped" });
export const mapField = (items: Field): Field => ({ type: "map", items, empty: "dropped" });
/** A list that the server shows even if it is empty or not given. */
export const shownListField = (items: Field): Field => ({ type: "list", items, empty: "shown", default: [] });
/** A map that the server shows even if it is empty or not given. */
export const shownMapField = (items: Field): Field => ({ type: "map", items, empty: "shown", default: {} });

/** A variable's value, or the name of a secret. */
export const variable: Field = { type: "textOrObject", fields: { secret: requiredText } };
