/** Errors for the refusals of Marathon and Metronome, which give their reasons in the same form. */
import { asString, isObject, objectsIn } from "../../common/json";
import { type HttpResponse, HttpError } from "./group";

/** The reasons in the body of an answer that refuses a request, one per line. */
export function formatReasons(body: unknown): string {
    if (!isObject(body))
        return asString(body)
            .replace(/<[^>]*>/g, " ")
            .trim()
            .slice(0, 200);
    const lines = objectsIn(body["details"]).map(
        ({ path, errors }) => `\n  ${asString(path)}: ${Array.isArray(errors) ? errors.map(String).join("; ") : ""}`,
    );
    return `${asString(body["message"])}${lines.join("")}`;
}

const causes: Readonly<Record<number, string>> = {
    401: "the server requires a user and password, and did not accept these (HTTP 401)",
    403: "the server does not allow this user to do that (HTTP 403)",
};

/** @param action what was refused, e.g. `creating /shop/web` */
export function refusalError(action: string, { status, body }: HttpResponse, fix?: string): HttpError {
    const cause = causes[status] ?? `HTTP ${status}`;
    const message = `${action}: ${cause} ${formatReasons(body)}${fix === undefined ? "" : `\n  fix: ${fix}`}`;
    return new HttpError(status, body, message);
}
