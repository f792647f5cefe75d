/** A server with fixed answers, for answers in the form in which real servers were recorded. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { text as readText } from "node:stream/consumers";
import { isObject, objectsIn } from "../../common/json";
import { completeAnswer } from "./completeAnswers";
import { HttpFake } from "./httpFake";

/** As the master does with a `slave_id` in the query of `/slaves`. */
function selectAgent(answer: unknown, id: string | null): unknown {
    if (id === null || !isObject(answer)) return answer;
    return { ...answer, slaves: objectsIn(answer["slaves"]).filter((agent) => agent["id"] === id) };
}

export class AnsweringServer extends HttpFake {
    /** Paths with their queries, in order; calls of the operator API as their types. */
    public readonly requests: string[] = [];

    /** @param answers by path without the query, or by the type of a call to Mesos' operator API; all others are 404 */
    public constructor(public answers: Readonly<Record<string, unknown>>) {
        super();
    }

    protected async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
        const text = await readText(request);
        const path = request.url ?? "/";
        const call = path === "/api/v1" ? (JSON.parse(text) as { type: string }).type : path;
        this.requests.push(call);
        const [name = call, query] = call.split("?");
        const answer = completeAnswer(
            name,
            selectAgent(this.answers[name], new URLSearchParams(query).get("slave_id")),
        );
        response
            .writeHead(answer === undefined ? 404 : 200, { "Content-Type": "application/json" })
            .end(JSON.stringify(answer ?? { message: "not found" }));
    }
}
