import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { AgentClient } from "../../../../clients/mesos/agent";
import { TaskLogs } from "../../../../operations/observe/logs/taskLogs";
import type { SiteTask } from "../../../../operations/observe/tasks/siteTasks";

test.each([
    ["shop", 403, "the reader's `sandboxes`"],
    ["shop", 503, "why w1"],
    ["operator", 403, "why w1"],
])("the fix for %s after HTTP %i of the agent names %s", async (principal, status, expected) => {
    const server = createServer((_, response) => response.writeHead(status, { Connection: "close" }).end());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const agent = { host: "w1", address: "127.0.0.1", port: (server.address() as AddressInfo).port };
    const connectAgent = () => new AgentClient(agent, { principal, secret: "secret" }, { route: {} });
    const logs = new TaskLogs({ connectAgent }, { streams: ["stdout"], onLine: jest.fn(), onFailure: jest.fn() });
    const task: Partial<SiteTask> = { id: "web.1", host: "w1", agent, containerId: "c", hasEnded: false };
    logs.track(task as SiteTask);
    await logs.readNew();
    server.close();
    expect(logs.fix).toContain(expected);
});
