/** Keeps a resource's secret inputs out of its messages, which quote commands on hosts, journals and the answers of servers. */
import type { Struct } from "google-protobuf/google/protobuf/struct_pb";
import { isObject, type Json } from "../common/json";
import { maskSecrets, passwordsIn } from "../common/masking";
import { decodeStruct } from "./structs";
import { valueAt } from "./wire";

/** Each kind of request has some of these. */
const GETTERS = ["getNews", "getInputs", "getOldInputs", "getProperties"] as const;
type Request = Partial<Record<(typeof GETTERS)[number], () => Struct | undefined>>;

/** A whole object may be secret because of one field. Its names and addresses must stay readable. */
function passwordsOf(value: Json | undefined): string[] {
    if (typeof value === "string") return passwordsIn(value);
    if (!isObject(value)) return [];
    return Object.entries(value).flatMap(([key, item]) =>
        isObject(item) || /(secret|password|token)$/i.test(key) ? passwordsOf(item) : [],
    );
}

/** @param request of the engine */
export function maskMessage(message: string, request: unknown): string {
    const passwords = GETTERS.flatMap((getter) => {
        const { value, secrets } = decodeStruct((request as Request)[getter]?.());
        return secrets.flatMap((path) => passwordsOf(valueAt(value, path)));
    });
    return maskSecrets(message, passwords);
}

/** Changes the error itself, whose class and fields decide what the engine records. */
export function maskError(error: unknown, request: unknown): void {
    if (!(error instanceof Error)) return;
    // Not by assignment: some errors only have getters.
    for (const key of ["stack", "message"] as const)
        Object.defineProperty(error, key, {
            value: maskMessage(error[key] ?? error.message, request),
            configurable: true,
            writable: true,
        });
}
