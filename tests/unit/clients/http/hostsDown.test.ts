/** A request waits for a leader only while there may be a server to elect. */
import { Readable } from "node:stream";
import { HttpGroup } from "../../../../clients/http/group";
import { RequestError, sendRequest } from "../../../../clients/http/request";

jest.mock("../../../../clients/http/request", () => ({
    ...jest.requireActual<object>("../../../../clients/http/request"),
    sendRequest: jest.fn(),
}));

const outage = Array<string>(10).fill("EHOSTUNREACH");

/** @param answers errors of the network, or HTTP statuses; all later requests succeed */
function requestAfter(answers: (string | number)[]) {
    jest.mocked(sendRequest)
        .mockReset()
        .mockImplementation(() => {
            const answer = answers.shift() ?? 200;
            if (typeof answer === "string") return Promise.reject(new RequestError(answer, false));
            const head = { statusCode: answer, headers: { location: "http://b.test/" }, complete: true };
            return Promise.resolve(Object.assign(Readable.from([Buffer.from("{}")]), head) as never);
        });
    const timeouts = { answerMs: 60_000, failoverMs: 60_000, retryMs: 1 };
    return new HttpGroup("Metronome", { urls: ["http://a.test", "http://b.test"] }, timeouts).requestJson("GET", "/");
}

test("hosts that are all down from the start are asked three times each", async () => {
    await expect(requestAfter([...outage])).rejects.toThrow("does not serve GET /: EHOSTUNREACH");
    expect(sendRequest).toHaveBeenCalledTimes(6);
});

test.each(["ECONNREFUSED", 503, 307])("after %s, a request outlasts an outage", async (first) => {
    expect(await requestAfter([first, ...outage])).toMatchObject({ status: 200 });
});
