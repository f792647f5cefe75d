/**
 * What real servers did, in short: which requests they accepted, where they saw errors, and the normal forms that they returned. The folder
 * `facts` has it for every checkout, made from the recordings by `facts.test.ts`. The servers' sentences are left out.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isObject, type Json, type JsonObject, omitUndefined } from "../../common/json";
import type { Exchange } from "./recordings";

/** Name, method and path; status and body of the answer; the rest of the request and of the answer's headers. */
type Row = [string, string, string, number, Json, JsonObject];

/** Frequent fields of objects in the answers, by kind. */
type Defaults = Readonly<Record<string, JsonObject>>;

/** Texts that the code itself reads, e.g. the exit status in the message of a failed task. */
const kept = new Set(["lastTaskFailure", "healthCheckResults"]);

/** Removes messages; of errors only codes such as `error.min` remain. */
export function withoutSentences(value: unknown): Json {
    if (Array.isArray(value)) return value.map(withoutSentences);
    if (!isObject(value)) return (value ?? null) as Json;
    const entries = Object.entries(value).flatMap(([key, item]): [string, Json][] => {
        if (key === "message") return [];
        if (key === "errors" && Array.isArray(item))
            return [[key, item.filter((error) => typeof error === "string" && /^error\.[\w.]+$/.test(error))]];
        return [[key, kept.has(key) ? item : withoutSentences(item)]];
    });
    return Object.fromEntries(entries);
}

/** Fields of Marathon's answers that depend on the moment: how far a deployment and its tasks are. */
export const momentary = new Set(["tasks", "taskStats", "tasksStats", "lastTaskFailure", "versionInfo", "deployments"]);

function withoutMoments(value: Json): Json {
    if (Array.isArray(value)) return value.map(withoutMoments);
    if (!isObject(value)) return value;
    const entries = Object.entries(value).filter(([key]) => !momentary.has(key));
    return Object.fromEntries(entries.map(([key, item]) => [key, withoutMoments(item)]));
}

/** Tests of clients read all of these answers. */
const whole =
    /^(005-root-group|007-(app-create-min|queue-unique)|008-uniq|012-fail|013-fail|022-app-put-locked|024-pod-status|026-dep|061-stuck|062-stuck|094-unhealthy)/;

/** The part of an answer that is a fact. */
export function factOf(server: string, { name, response }: Exchange): Json {
    const body = withoutSentences(response.body);
    return whole.test(name) || !server.startsWith("marathon") ? body : withoutMoments(body);
}

/** Of this server, only what these tests read is kept. */
export const listUsed = (server: string, recorded: readonly Exchange[]): Exchange[] =>
    recorded.filter(({ name }) => !server.endsWith("real-mesos") || whole.test(name));

const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

/** The kind of an object whose frequent fields are left out. */
function kindOf(value: JsonObject): string | undefined {
    if ("upgradeStrategy" in value && "requirePorts" in value) return "app";
    if ("scaling" in value && "executorResources" in value) return "pod";
    return "maxLaunchDelay" in value && "restart" in value ? "run" : undefined;
}

/** Leaves out what is as in the first object of its kind; `-` lists the fields that are missing. */
function shorten(value: Json, defaults: Record<string, JsonObject>): Json {
    if (Array.isArray(value)) return value.map((item) => shorten(item, defaults));
    if (!isObject(value)) return value;
    const kind = kindOf(value);
    const inner = Object.fromEntries(Object.entries(value).map(([key, item]) => [key, shorten(item, defaults)]));
    if (kind === undefined) return inner;
    const usual = (defaults[kind] ??= inner);
    const missing = Object.keys(usual).filter((key) => !(key in inner));
    const different = Object.entries(inner).filter(([key, item]) => !isSame(item, usual[key]));
    return { "~": kind, ...(missing.length > 0 ? { "-": missing } : {}), ...Object.fromEntries(different) };
}

function lengthen(value: Json, defaults: Defaults): Json {
    if (Array.isArray(value)) return value.map((item) => lengthen(item, defaults));
    if (!isObject(value)) return value;
    const { "~": kind, "-": missing = [], ...rest } = value;
    const usual = typeof kind === "string" ? defaults[kind] : {};
    const all = Object.entries({ ...usual, ...rest }).filter(([key]) => !(missing as string[]).includes(key));
    return Object.fromEntries(all.map(([key, item]) => [key, lengthen(item, defaults)]));
}

const answerHeaders = ["Marathon-Deployment-Id", "Location"];

/** The text of a facts file: the defaults, then one exchange in each line. */
export function writeFacts(server: string, recorded: readonly Exchange[]): string {
    const defaults: Record<string, JsonObject> = {};
    const rows = listUsed(server, recorded).map((exchange): string => {
        const { name, request, response } = exchange;
        const { method, path, headers = {}, body, raw } = request;
        const hasBody = (body ?? raw ?? undefined) !== undefined;
        const isUsual =
            Object.values(headers).every((value) => value === "application/json") &&
            (!hasBody || headers["Content-Type"] !== undefined);
        const returned = Object.entries(response.headers).filter(([header]) => answerHeaders.includes(header));
        const more: Record<string, unknown> = omitUndefined({
            body: body ?? undefined,
            raw: raw ?? undefined,
            headers: isUsual ? undefined : headers,
            returned: returned.length > 0 ? Object.fromEntries(returned) : undefined,
        });
        const answer = shorten(factOf(server, exchange), defaults);
        const row: Row = [name, method, path, response.status, answer, more as JsonObject];
        return JSON.stringify(row);
    });
    return [JSON.stringify(defaults), ...rows, ""].join("\n");
}

export const factsPath = (server: string): string => join(__dirname, "facts", `${server}.jsonl`);

export function readFacts(server: string): Exchange[] {
    if (!existsSync(factsPath(server))) return [];
    const [first = "{}", ...lines] = readFileSync(factsPath(server), "utf8").trimEnd().split("\n");
    const defaults = JSON.parse(first) as Defaults;
    const rows = lines.map((line) => JSON.parse(line) as Row);
    return rows.map(([name, method, path, status, answer, more]): Exchange => {
        const usual = { Accept: "application/json", "Content-Type": "application/json" };
        const { body, raw, headers = usual, returned = {} } = more;
        return {
            name,
            request: { method, path, headers: headers as Record<string, string>, body, raw },
            response: { status, headers: returned as Record<string, string>, body: lengthen(answer, defaults) },
        };
    });
}
