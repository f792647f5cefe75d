/** Rotation of the generated secrets. */
import * as z from "zod";

const generation = z.int().min(1);

export const secretsSchema = z
    .strictObject({
        generation: generation
            .optional()
            .describe(
                "Change this number to replace all generated secrets in the next `up`, except those that running tasks use (`executor-key`, `workqueue-password`). Use `generations` to replace those two. Default: no secret is replaced.",
            ),
        generations: z
            .record(z.string(), generation)
            .default({})
            .describe(
                "Like `generation`, but for individual secrets, e.g. `{marathon-http: 2}`. Previews and `pulumi-mesos stack` show their names.",
            ),
    })
    .describe("Rotation of the generated secrets (docs/runbooks/secrets.md).");
