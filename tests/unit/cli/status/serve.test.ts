/** The server of the status page. */
import { request } from "node:http";
import type { AddressInfo } from "node:net";
import { parsePort, type ServeOptions, shareReading, startStatusServer } from "../../../../cli/status/serve";
import type { SiteStatus } from "../../../../operations/observe/status/model";
import { bigSite } from "./samples";

const stops: (() => void)[] = [];
afterEach(() => stops.splice(0).forEach((stop) => stop()));

async function serve(options: Partial<ServeOptions> = {}): Promise<number> {
    const read = (): Promise<SiteStatus> => Promise.resolve(bigSite(3, true));
    const { server } = await startStatusServer({ stack: "prod", read, port: 0, refreshSec: 10, ...options });
    stops.push(() => {
        server.close();
        server.closeAllConnections();
    });
    return (server.address() as AddressInfo).port;
}

interface Answer {
    readonly code: number | undefined;
    readonly policy: unknown;
    readonly text: string;
}

const ask = (port: number, host = `127.0.0.1:${port}`, method = "GET", path = "/"): Promise<Answer> =>
    new Promise((resolve, reject) => {
        const options = { host: "127.0.0.1", port, method, path, headers: { Host: host }, agent: false } as const;
        request(options, (response) => {
            let text = "";
            response.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
            response.on("end", () =>
                resolve({ code: response.statusCode, policy: response.headers["content-security-policy"], text }),
            );
        })
            .on("error", reject)
            .end();
    });

test.each([
    ["127.0.0.1:4050", 200],
    ["localhost", 200],
    // A tunnel may end at another port.
    ["LOCALHOST:9999", 200],
    ["[::1]:4050", 200],
    ["rebound.example.org:4050", 403],
    ["127.0.0.1.example.org", 403],
])("the Host header %p gets HTTP %i", async (host, code) => {
    const answer = await ask(await serve(), host);
    expect(answer.code).toBe(code);
    expect(answer.text.includes("alimesos01")).toBe(code === 200);
    expect(answer.policy).toMatch(
        /^default-src 'none'; style-src 'sha256-[^ ]+'; script-src 'sha256-[^ ]+'; connect-src 'self';/,
    );
});

test("a Host header that is no host is refused", async () => {
    expect((await ask(await serve(), "localhost:4050@example.org")).code).toBe(400);
});

test("there is one page, and it cannot be written to", async () => {
    const port = await serve();
    expect((await ask(port, undefined, "POST")).code).toBe(405);
    expect((await ask(port, undefined, "GET", "/etc/passwd")).code).toBe(404);
    expect(await ask(port, undefined, "HEAD")).toMatchObject({ code: 200, text: "" });
});

test("names and addresses are escaped, and no style attribute is left for the policy to block", async () => {
    const { text } = await ask(await serve());
    expect(text).toContain('<a href="http://10.1.2.3:9180/?&quot;">campaign &lt;b&gt;</a>');
    expect(text).not.toMatch(/<b>"|<script>document|style="/);
});

test("browsers share a reading; nothing is read while none asks", async () => {
    let readings = 0;
    const read = async (): Promise<SiteStatus> => {
        readings++;
        await new Promise((resolve) => setTimeout(resolve, 50));
        return bigSite(3, true);
    };
    const port = await serve({ read });
    expect(readings).toBe(0);
    await Promise.all([ask(port), ask(port), ask(port)]);
    await ask(port);
    expect(readings).toBe(1);
});

test("a reading is repeated when it is too old, counted from its end", async () => {
    let [now, count] = [0, 0];
    const ends: (() => void)[] = [];
    const read = (): Promise<number> => new Promise((resolve) => ends.push(() => resolve(++count)));
    const share = shareReading(read, 10, () => now);
    const first = share();
    now = 1000;
    const second = share();
    ends[0]?.();
    expect(await Promise.all([first, second])).toEqual([1, 1]);
    now = 1009;
    expect(await share()).toBe(1);
    now = 1010;
    const third = share();
    ends[1]?.();
    expect(await third).toBe(2);
});

test("a failure is explained above the last status", async () => {
    const answers = [
        () => Promise.reject(new Error("no <route>\n  fix: x")),
        () => Promise.resolve(bigSite(3, true)),
        () => Promise.reject(new Error("again")),
    ];
    const port = await serve({ refreshSec: 0, read: () => answers.shift()?.() ?? Promise.reject(new Error("end")) });
    const first = await ask(port);
    expect(first.code).toBe(503);
    expect(first.text).toContain('role="status">The status could not be read: no &lt;route&gt;</p>');
    expect((await ask(port)).text).toContain('role="status"></p>');
    const last = await ask(port);
    expect(last.code).toBe(503);
    expect(last.text).toContain("The status could not be read: again");
    expect(last.text).toContain("alimesos01");
});

test("a port in use is an error with a fix", async () => {
    const port = await serve();
    await expect(serve({ port })).rejects.toThrow(
        `port ${port} of 127.0.0.1 is in use, perhaps by another \`--serve\`\n  fix: choose another port with --port`,
    );
});

test.each(["", "x", "-1", "65536", "1e3", " 80"])("--port %p is refused", (text) => {
    expect(() => parsePort(text)).toThrow(`--port is "${text}": 0 to 65535 are allowed`);
});
