/** What a campaign's owner can do with its token, by HTTP and in a browser. */
import { existsSync, symlinkSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import type { TaskList } from "../../../../clients/batch/types";
import { Browser, browserProgram } from "../../../support/browser";
import { campaignTest, production, TOKEN, waitFor } from "../../../support/campaignBed";
import { until } from "../../../support/until";

campaignTest("a pause lets running jobs finish, a cancellation ends them, and both outlast a restart", async (bed) => {
    await bed.start(production(6, waitFor("go-$((({job} + 1) / 2))")));
    bed.addWorker();
    await bed.until(({ tasks }) => tasks.running === 2);
    await bed.post("pause");
    bed.write("go-1");
    await bed.until(({ tasks }) => tasks.done === 2);
    await bed.start();
    await bed.until(({ state }) => state === "paused");
    expect(bed.starts()).toHaveLength(2);
    await bed.post("resume");
    const { expectedEnd = "" } = await bed.until(({ tasks }) => tasks.running === 2);
    expect(Math.abs(Date.parse(expectedEnd) - Date.now())).toBeLessThan(120_000);
    await bed.post("cancel");
    expect(await bed.until(Boolean)).toMatchObject({
        state: "cancelled",
        tasks: { running: 0, failed: 0, waiting: 4 },
    });
    await bed.start();
    await bed.until(({ state }) => state === "cancelled");
    await bed.post("resume");
    await bed.until(({ tasks }) => tasks.running === 2);
    for (const job of [6, 3]) expect(await bed.post(`cancel?task=job-00000${job}`)).toBe(200);
    ["go-2", "go-3"].forEach((name) => bed.write(name));
    expect((await bed.ended()).failures).toMatchObject([
        { cause: "its owner cancelled it", tasks: ["job-000003", "job-000006"] },
    ]);
    const wrong = ["pause", "cancel?task=job-000001", "retry?task=job-7", "cancel?job=1", "pause?task=job-000001"];
    expect(await Promise.all(wrong.map(bed.post))).toEqual([409, 409, 404, 400, 400]);
});

campaignTest("a retry says so if nothing has failed", async (bed) => {
    await bed.run(production(1, "true"));
    const answer = await bed.ask("retry", { method: "POST" });
    expect(answer.status).toBe(200);
    expect(await answer.text()).toContain("There are no failed tasks to retry.");
    expect(await bed.until(Boolean)).toMatchObject({ requests: [], actions: ["verify"] });
});

campaignTest("an action for another state or run does nothing, and the history has only effects", async (bed) => {
    await bed.start(production(3, waitFor("go")));
    bed.addWorker();
    const { run, actions } = await bed.until(({ tasks }) => tasks.running === 2);
    expect(actions).toEqual(["pause", "cancel"]);
    const meant = `state=running&run=${basename(run)}`;
    const requests = ["resume", "cancel?run=run-0", `pause?${meant}&reason=disk+swap`, `cancel?${meant}`, "pause"];
    const statuses: number[] = [];
    for (const request of requests) statuses.push(await bed.post(request));
    expect(statuses).toEqual([200, 409, 200, 409, 200]);
    expect(await bed.until(Boolean)).toMatchObject({
        state: "paused",
        actions: ["resume", "cancel"],
        requests: [{ action: "pause", reason: "disk swap" }],
    });
});

campaignTest(
    "on a phone, the page updates in place, and a cancellation asks first",
    async (bed) => {
        await bed.start(production(4, waitFor("go-{job}")));
        bed.addWorker();
        await bed.until(({ tasks }) => tasks.running === 2);
        const browser = new Browser();
        try {
            const page = await browser.open(bed.url, { width: 390, login: `me:${TOKEN}` });
            const shows = (text: string) =>
                until(async () =>
                    (await page.evaluate<string>("document.body.innerText").catch(() => "")).includes(text),
                );
            await page.evaluate(`{
                const field = document.querySelector("form[action^='cancel?task=job-000002'] input");
                const table = field.closest(".scroll");
                field.closest("details").open = true;
                field.focus();
                field.value = "it hangs";
                window.before = { field, table, left: table.scrollLeft };
            }`);
            // Its row goes away, and the history appears.
            await bed.post("cancel?task=job-000001");
            await shows("job-000003");
            await shows("Latest actions");
            const kept = `({
                isFocused: document.activeElement === before.field,
                isScrolled: before.left > 0 && before.table.scrollLeft > 0,
                form: before.field.form.getAttribute("action").split("&")[0],
                text: before.field.value,
                width: document.documentElement.scrollWidth,
            })`;
            const form = "cancel?task=job-000002";
            expect(await page.evaluate(kept)).toEqual({
                isFocused: true,
                isScrolled: true,
                form,
                text: "it hangs",
                width: 390,
            });
            expect(await page.evaluate("document.querySelector('#actions .ask form').checkValidity()")).toBe(false);
            expect([page.log, await page.listViolations()]).toEqual([[], []]);
            await page.evaluate("void setTimeout(() => before.field.form.requestSubmit())");
            await shows("cancel job-000002: it hangs");
        } finally {
            await browser.close();
        }
    },
    undefined,
    browserProgram !== undefined,
);

campaignTest("the buttons of an outdated list leave a finished task alone", async (bed) => {
    await bed.start(production(1, waitFor("go")));
    bed.addWorker();
    await bed.until(({ tasks }) => tasks.running === 1);
    const page = await bed.get("tasks?state=running");
    const buttons = [...page.matchAll(/action="(\w+\?task=[^"]+)"/g)].map(([, url = ""]) =>
        url.replaceAll("&amp;", "&"),
    );
    expect(buttons).toHaveLength(2);
    bed.write("go");
    await bed.ended();
    for (const button of buttons) {
        const answer = await bed.ask(button, { method: "POST" });
        expect([answer.status, await answer.text()]).toEqual([409, expect.stringContaining("job-000001 has finished")]);
    }
    expect([bed.read("results/job-000001.out"), bed.starts()]).toEqual(["101\n", ["1 a"]]);
    const wrong = ["retry?task=job-000001&state=failed", "retry?task=job-000001&state=gone", "cancel?state=done"];
    expect(await Promise.all(wrong.map(bed.post))).toEqual([409, 400, 400]);
    expect(await bed.post("retry?task=job-000001")).toBe(200);
});

campaignTest("a run that goes on again has no checksums until it ends", async (bed) => {
    await bed.run(
        production(2, `[ {job} = 1 ] || { [ -e $BED/repaired ] || exit 9; ${waitFor("go")}; }`, { retries: 0 }),
    );
    const partial = await bed.get("results.sha256");
    expect(partial.match(/job-\d+/g)).toEqual(["job-000001"]);
    bed.write("repaired");
    expect(await bed.post("retry?task=job-000002&state=failed")).toBe(200);
    expect(existsSync(bed.current("results.sha256"))).toBe(false);
    // As an earlier version has left it.
    writeFileSync(bed.current("results.sha256"), partial);
    expect((await bed.ask("results.sha256")).status).toBe(404);
    await bed.until(({ tasks }) => tasks.running === 1);
    expect(await bed.post("retry?task=job-000002&state=failed")).toBe(409);
    expect(await bed.post("retry?task=job-000002&state=running")).toBe(200);
    bed.write("go");
    await bed.ended();
    expect((await bed.get("results.sha256")).match(/job-\d+/g)).toEqual(["job-000001", "job-000002"]);
});

campaignTest("long lists come in pages", async (bed) => {
    await bed.start(production(1500, waitFor("go")));
    bed.addWorker();
    await bed.until(({ tasks }) => tasks.running === 2);
    const list = async (query: string) => JSON.parse(await bed.get(`tasks.json?${query}`)) as TaskList;
    const first = await list("state=waiting");
    const second = await list(`state=waiting&after=${first.next ?? ""}`);
    expect([first.tasks.length + second.tasks.length, second.next]).toEqual([1498, undefined]);
    expect((await list("")).tasks.filter(({ state }) => state === "running")).toMatchObject([
        { host: "a" },
        { host: "a" },
    ]);
});

campaignTest("only the token opens results, logs and actions, and nothing opens other files", async (bed) => {
    const key = "printf -- '-----BEGIN RSA PRIVATE KEY-----\\ns3cret\\n-----END RSA PRIVATE KEY-----\\n'";
    await bed.run(production(2, `${key}; [ {job} = 1 ]`, { retries: 0, files: [bed.write("card", "x")] }));
    const statusOf = async (path: string, init?: RequestInit) => (await bed.ask(path, init)).status;
    for (const path of [
        "results/job-000001.out",
        "logs/job-000002.log",
        "tasks.json",
        "summary.json",
        "results.sha256",
    ]) {
        for (const authorization of ["", "Bearer wrong", `Basic ${btoa(`${TOKEN}:`)}`])
            expect(await statusOf(path, { headers: { authorization } })).toBe(401);
        expect(await statusOf(path)).toBe(200);
    }
    for (const path of ["summary.json", "logs/job-000002.log"]) expect(await bed.get(path)).not.toContain("s3cret");
    // The command has it too, which only the owner sees.
    for (const path of ["", "status.json"])
        expect(await (await bed.ask(path, { headers: {} })).text()).not.toContain("s3cret");
    expect(bed.read("summary.html")).not.toContain("s3cret");
    symlinkSync(bed.path("password"), bed.current("results/link"));
    for (const path of ["results/link", "card", "_record.sqlite", "results/..%2f..%2f..%2fpassword", "logs/..%2fx.log"])
        expect(await statusOf(path)).toBe(404);
    expect(await statusOf("retry")).toBe(405);
    const returned = await bed.ask("login?next=//example.invalid/", { redirect: "manual" });
    expect(returned.headers.get("location")).toBe("/");
    expect(await statusOf("retry", { method: "POST", headers: {} })).toBe(401);
    const headers = { authorization: `Bearer ${TOKEN}`, origin: "http://127.0.0.1:1" };
    expect(await statusOf("retry", { method: "POST", headers })).toBe(403);
});

campaignTest(
    "in a browser, the owner finds a failure's cause, reads the output as text, and retries",
    async (bed) => {
        const output = "<script>document.title=1</script><img src=x>";
        await bed.run(
            production(3, `[ {job} != 2 ] || [ -e $BED/repaired ] || { echo '${output}'; exit 9; }`, { retries: 0 }),
        );
        const browser = new Browser();
        try {
            // The token is first asked for by a page in a folder, and then counts for the overview too.
            await browser.open(`${bed.url}logs/job-000002.log`, { width: 1200, login: `me:${TOKEN}` });
            const page = await browser.open(bed.url, { width: 390, dark: true });
            const shows = (text: string) =>
                until(async () =>
                    (
                        await page
                            .evaluate<string>("document.readyState === 'complete' ? document.body.innerText : ''")
                            .catch(() => "")
                    ).includes(text),
                );
            // The answer to an expression is lost if the page changes first, so only the next page tells whether it has worked.
            const leave = (action: string) => page.evaluate(`void ${action}`).catch(() => undefined);
            const click = (text: string) =>
                leave(
                    `[...document.querySelectorAll("a, button")].find((item) => item.innerText === "${text}").click()`,
                );
            await shows(`exit status 9: ${output}`);
            expect(await page.listViolations()).toEqual([]);
            expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(390);
            await click("job-000002");
            await shows('"status":9');
            expect(await page.evaluate("[document.contentType, document.images.length]")).toEqual(["text/plain", 0]);
            await leave("history.back()");
            await shows("production test: failed");
            bed.write("repaired");
            await click("retry");
            await shows("production test: passed");
        } finally {
            await browser.close();
        }
    },
    undefined,
    browserProgram !== undefined,
);
