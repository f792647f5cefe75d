/** The reasons that `why` finds in the recorded answers of real servers. */
import { parseApp, parsePod } from "../../clients/marathon/answers";
import { findQueueEntry, parseQueue } from "../../clients/marathon/queue";
import { parseJob } from "../../clients/metronome/answers";
import { asObject, type JsonObject } from "../../common/json";
import type { Answer } from "../../operations/diagnose/answer";
import { readApp } from "../../operations/diagnose/reasons/app";
import { explainJob } from "../../operations/diagnose/reasons/job";
import { readPod } from "../../operations/diagnose/reasons/pod";
import { explainWorkload } from "../../operations/diagnose/reasons/appOrPod";
import { exchanges } from "./recordings";

function answerTo(server: string, name: string): JsonObject {
    const exchange = exchanges(server).find((one) => one.name === name);
    return asObject(exchange?.response.body);
}

const now = Date.parse("2026-11-25T03:00:00Z");

function explainApp(server: string, app: string, queue?: string): Answer {
    const found = parseApp(answerTo(server, app)["app"]);
    const waiting = queue === undefined ? undefined : findQueueEntry(parseQueue(answerTo(server, queue)), found.id);
    return explainWorkload(readApp(found, { deployments: [], queue: waiting, differences: [] }), undefined, now);
}

const summaryOf = ({ summary, reasons }: Answer): string[] => [summary, ...reasons.map(({ text }) => text)];

describe("recorded answers", () => {
    test("an app that is too large, on Marathon 1.11", () => {
        expect(summaryOf(explainApp("marathon-1.11", "061-stuck-get", "062-stuck-queue"))).toEqual([
            "/stuck runs 0 of 1 instance.",
            "1 instance waits. Marathon refused the last offers because of not enough CPUs (3 offers).",
        ]);
    });

    test("more instances than agents, on real Mesos", () => {
        const answer = explainApp("marathon-1.11-real-mesos", "008-uniq-app-stuck", "007-queue-unique");
        expect(summaryOf(answer)).toEqual([
            "/uniq runs 2 of 3 instances.",
            "1 instance waits. Marathon refused the last offers because of a constraint (2 offers).",
        ]);
    });

    test("an app whose tasks fail, on real Mesos", () => {
        expect(summaryOf(explainApp("marathon-1.11-real-mesos", "012-fail-get", "013-fail-queue"))).toEqual([
            "/fail runs 0 of 1 instance.",
            "The last task failed on 127.0.44.32 at 2026-11-25 02:58:55 UTC: exit status 7.",
        ]);
    });

    test("an app whose health check fails", () => {
        const { summary, reasons } = explainApp("marathon-1.11", "094-unhealthy-get");
        expect(summary).toBe("/unhealthy runs 1 of 1 instance, 1 of them not healthy.");
        expect(reasons.map(({ code }) => code)).toEqual(["health"]);
        expect(reasons[0]?.evidence?.[0]).toContain("Connection refused");
    });

    test("a pod that runs, on real Mesos", () => {
        const status = answerTo("marathon-1.11-real-mesos", "024-pod-status");
        const reference = "/v2/pods/pod::versions/2026-11-25T02:59:05.769242356Z";
        const context = { deployments: [], queue: undefined, differences: [] };
        const answer = explainWorkload(readPod(parsePod(status), new Set([reference]), context), undefined, now);
        expect(summaryOf(answer)).toEqual(["/pod runs 1 of 1 instance, as declared."]);
    });

    test("runs of Metronome 0.6 that succeeded and failed", () => {
        const explain = (name: string): Answer =>
            explainJob(
                { job: parseJob(answerTo("metronome-0.6", name)), role: "*", ends: new Map(), differences: [] },
                undefined,
                now,
            );
        expect(explain("080-job-history")).toMatchObject({ state: "asDeclared" });
        expect(explain("096-fail-history").reasons[0]?.text).toBe("The last run failed at 2026-11-25 03:23:52 UTC.");
        expect(explain("084-long-embed").state).toBe("asDeclared");
    });
});
