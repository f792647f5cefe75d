/** Turns the answers of servers into types. */
import * as z from "zod";
import { UserError } from "../common/errors";

/**
 * @param source e.g. "Marathon's queue"
 * @throws {UserError} which names the first wrong field. It quotes no value, because answers can contain passwords
 */
export function parseAnswer<T>(schema: z.ZodType<T>, answer: unknown, source: string): T {
    const { success, data, error } = schema.safeParse(answer);
    if (success) return data;
    const { path, message } = error.issues[0] ?? { path: [], message: "" };
    const reason = [z.core.toDotPath(path), message.replace("Invalid input: ", "")].filter(Boolean).join(": ");
    throw new UserError(`cannot read ${source}: ${reason}`);
}

/** A list that servers leave out when it is empty, as Protocol Buffers do with repeated fields. */
export const listOf = <T>(item: z.ZodType<T>) => z.array(item).default([]);

/** A text that is missing, null or empty when the server does not know it. */
export const optionalText = z
    .string()
    .nullish()
    .transform((text) => text || undefined);
