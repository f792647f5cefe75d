import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startHttpServer } from "../../../../programs/service/httpServer";
import { createRoutes, say } from "../../../../programs/service/routes";
import { updateCopy } from "../../../../workloads/builds/program/git";

const repeatLogin = createRoutes().all("*", (c) => {
    const login = c.req.header("authorization")?.slice("Basic ".length);
    return login === undefined ? say(401, "") : say(403, `${atob(login)} has expired`);
});

test("git finds logins at any path, and its messages do not repeat them", async () => {
    const dir = mkdtempSync(join(tmpdir(), "git-"));
    const server = await startHttpServer({ port: 0, host: "127.0.0.1" }, repeatLogin, {
        headers: { "WWW-Authenticate": 'Basic realm="git"' },
    });
    try {
        const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
        const credentialFile = join(dir, "logins(1)");
        writeFileSync(credentialFile, `http://ci:hunter%402@${host}\n`);
        const { text } = await updateCopy(`http://${host}/a.git`, dir, "a", { credentialFile });
        expect(text).toContain("ci:[secret] has expired");
    } finally {
        server.close();
        rmSync(dir, { recursive: true });
    }
});
