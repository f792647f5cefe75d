/** Under which name the store records a decision. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RequestLog } from "../../../../programs/pages/requestLog";
import { createRoutes, type HttpEnv } from "../../../../programs/service/routes";
import { releaseRoutes } from "../../../../workloads/builds/program/chain/requests";

const dir = mkdtempSync(join(tmpdir(), "requests-"));
const [tokenFile, logFile] = [join(dir, "token"), join(dir, "requests.json")];
const TOKEN = { authorization: "Bearer the-token" };
const ADA = { name: "ada@example.org", isOwner: true };

type Sender = Partial<HttpEnv["Variables"]> & { readonly headers?: Record<string, string> };

beforeEach(() => {
    writeFileSync(tokenFile, "the-token");
    rmSync(logFile, { force: true });
});
afterAll(() => rmSync(dir, { recursive: true }));

/** @returns the status, and the names in the decision and in the log that a restarted store reads */
async function withdraw(query: string, sender: Sender): Promise<unknown[]> {
    const names: string[] = [];
    const chain = {
        tokenFile,
        ledger: { findEntry: () => ({}) },
        decisions: {
            countEffects: () => names.length,
            decide: (_action: string, _run: object, { by }: { by: string }) => (names.push(by), [200, ""]),
        },
        watcher: { confirm: (outcome: unknown) => outcome },
        requests: new RequestLog(logFile, () => undefined),
    };
    const routes = createRoutes()
        .use((c, next) => {
            c.set("clientAddress", "192.0.2.7");
            c.set("hasLogins", sender.hasLogins);
            c.set("person", sender.person);
            return next();
        })
        .route("/releases", releaseRoutes(chain as never));
    const { status } = await routes.request(`/releases/run-1/withdraw?${query}`, {
        method: "POST",
        headers: sender.headers,
    });
    expect(new RequestLog(logFile, () => undefined).latest.map(({ by }) => by)).toEqual(names);
    return [status, ...names];
}

test.each<[string, Sender, unknown[]]>([
    ["by=ann", { headers: TOKEN }, [200, "ann"]],
    ["", { headers: TOKEN }, [200, "192.0.2.7"]],
    [
        "by=ada@example.org",
        { headers: TOKEN, hasLogins: true },
        [200, 'the token (from 192.0.2.7, as "ada@example.org")'],
    ],
    ["", { hasLogins: true, person: ADA }, [200, ADA.name]],
    ["by=bob", { hasLogins: true, person: ADA }, [400]],
    ["", { hasLogins: true, person: { ...ADA, isOwner: false } }, [401]],
])("%j from %j gives %j", async (query, sender, expected) => {
    expect(await withdraw(query, sender)).toEqual(expected);
});
