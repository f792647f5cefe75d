/** Common fields, and functions that make fields, for the tables of apps, pods and jobs. */
import type { Field, Fields } from "./fields";

export const text = { type: "text" } satisfies Field;
export const requiredText = { type: "text", required: true } satisfies Field;
/** Text in which a placeholder can only be a mistake. */
export const literalText = { type: "text", template: "refused" } satisfies Field;
export const requiredLiteralText = { ...literalText, required: true, minLength: 1 } satisfies Field;
export const imageName = (image: "docker" | "any") =>
    ({
        type: "text",
        template: "refused",
        required: true,
        minLength: 1,
        image,
    }) satisfies Field;
export const shellText = { type: "text", template: "shell" } satisfies Field;
export const shellCommand = { ...shellText, minLength: 1 } satisfies Field;

export const booleanField = (value?: boolean) => ({ type: "boolean", default: value }) satisfies Field;
/** A number of at least 0. */
export const numberField = (value?: number) => ({ type: "number", min: 0, default: value }) satisfies Field;
/** A whole number of at least 0. */
export const integerField = (value?: number) => ({ type: "integer", min: 0, default: value }) satisfies Field;
export const port = { type: "integer", min: 0, max: 65535 } satisfies Field;
export const enumField = (values: readonly string[], value?: string) =>
    ({
        type: "enum",
        values,
        default: value,
    }) satisfies Field;

export const objectField = <F extends Fields>(fields: F) => ({ type: "object", fields }) as const;
export const listField = <F extends Field>(items: F) => ({ type: "list", items, empty: "dropped" }) as const;
export const mapField = <F extends Field>(items: F) => ({ type: "map", items, empty: "dropped" }) as const;
/** A list that the server shows even if it is empty or not given. */
export const shownListField = <F extends Field>(items: F) => ({
    ...listField(items),
    empty: "shown" as const,
    default: [],
});
/** A map that the server shows even if it is empty or not given. */
export const shownMapField = <F extends Field>(items: F) => ({
    ...mapField(items),
    empty: "shown" as const,
    default: {},
});

/** A variable's value, or the name of a secret. */
export const variable = { type: "textOrObject", fields: { secret: requiredText } } satisfies Field;
