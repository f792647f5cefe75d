import { Collector } from "../../../../operations/frontPage/collector";
import type { Reading } from "../../../../operations/frontPage/sources";

test("a source that hangs is asked once, and its data is marked as old", async () => {
    let nowMs = 0;
    const read = jest
        .fn(() => new Promise<Reading>(() => undefined))
        .mockResolvedValueOnce({ work: [{ kind: "app", name: "/a", state: "ok", text: "healthy" }] });
    const collector = new Collector(
        { site: "a", everySec: 10, sharedSchedulers: [] },
        [{ title: "Marathon", read }],
        jest.fn(),
        () => nowMs,
    );
    expect(collector.overview().gaps).toEqual([{ source: "Marathon", reason: "it has not answered yet" }]);
    await collector.collect();
    void collector.collect();
    await collector.collect();
    expect(collector.overview()).toMatchObject({ gaps: [], work: [{ state: "ok" }] });
    nowMs = 60_000;
    expect(collector.overview()).toMatchObject({
        gaps: [{ reason: "its answer is overdue", readAt: "1970-01-01T00:00:00.000Z" }],
        work: [{ state: "unknown", text: "last known: healthy" }],
    });
    expect(read).toHaveBeenCalledTimes(2);
});
