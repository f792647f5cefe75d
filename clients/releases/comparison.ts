/** What a validation's tasks have written about a run that differs from its reference. The store shows it to release managers. */
import * as z from "zod";

export const comparisonSchema = z.object({
    files: z.array(
        z.object({
            name: z.string(),
            /** @default - the validation's host does not have it */
            bytes: z.number().optional(),
            /** Where an uploaded file is. */
            url: z.string().optional(),
            /** The beginning of a text. */
            text: z.string().optional(),
            /** A small plot, as a data URL. */
            image: z.string().startsWith("data:image/").optional(),
        }),
    ),
    /** The number of files that are left out. */
    more: z.number(),
});

export type Comparison = z.output<typeof comparisonSchema>;

/** On the validation's server, with each file below it. It is also the subject of the answer, and what the store's ticket opens. */
export const comparisonPath = (run: string): string => `/comparisons/${run}/`;
