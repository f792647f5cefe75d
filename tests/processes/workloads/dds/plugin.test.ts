/** The plug-in of `dds-submit`, with the lab's stand-in for DDS. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { startHttpServer } from "../../../../programs/service/httpServer";
import { createRoutes } from "../../../../programs/service/routes";
import { findServerInfo, runPlugIn } from "../../../../workloads/dds/program/plugin";
import { Dds } from "../../../fakes/dds";
import { hostTest } from "../../../support/hostTest";
import { until } from "../../../support/until";

jest.setTimeout(60_000);
let dds: Dds;
beforeEach(() => (dds = new Dds()));
afterEach(() => dds.end());

function writeInHome(name: string, text: string): string {
    const path = join(dds.home, name);
    mkdirSync(join(path, ".."), { recursive: true });
    writeFileSync(path, text, { mode: 0o700 });
    return path;
}

test("the first DDS.cfg that exists names the directory of sessions", () => {
    const env = { HOME: dds.home, DDS_LOCATION: `${dds.home}/dds`, DDS_CONFIG: `${dds.home}/own.cfg`, USER: "ann" };
    for (const [file, text, dir] of [
        ["dds/DDS.cfg", "[agent]\nwork_dir=/agents", `${dds.home}/.DDS`],
        ["dds/etc/DDS.cfg", "[server]\nwork_dir=/srv/$USER/dds", "/srv/ann/dds"],
        [".DDS/DDS.cfg", "[server]\nwork_dir = /srv/dds # large", "/srv/dds"],
        ["own.cfg", "[server]\nwork_dir=~/work", `${dds.home}/work`],
    ] as const) {
        writeInHome(file, text);
        expect(findServerInfo("id", env)).toBe(`${dir}/sessions/id/server_info.cfg`);
    }
});

hostTest("python3")("finds a session in server.work_dir, and asks for one slot without --slots", async () => {
    writeInHome(".DDS/DDS.cfg", "[server]\nwork_dir=$HOME/elsewhere\n");
    const id = await dds.start();
    let submitted: unknown;
    const routes = createRoutes().post("/dds-submit", async (c) => {
        submitted = await c.req.json();
        return c.json({ Id: 7 });
    });
    const server = await startHttpServer({ host: "127.0.0.1", port: 0 }, routes);
    try {
        const config = writeInHome("submit.cfg", `\n2\n\n\n\n\n127.0.0.1:${(server.address() as AddressInfo).port}`);
        const argsFile = writeInHome("args", "");
        writeInHome("dds-submit-mesos/dds-submit-mesos", '#!/bin/sh\necho "$@" >"$HOME/args"\n');
        const output = dds.tool("dds-submit", "--session", id, "-r", "mesos", "--path", dds.home, "-c", config);
        await until(() => readFileSync(argsFile, "utf8") !== "", 30_000);
        expect(await runPlugIn(readFileSync(argsFile, "utf8").split(" "), dds.home)).toBe(0);
        expect(await output).toContain("Plug-in: submission 7: 2 agents");
        expect(submitted).toMatchObject({ Resources: { NumAgents: 2, SlotsPerAgent: 1 } });
    } finally {
        server.close();
    }
});
