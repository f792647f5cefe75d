/** A program for the tests' namespaces. `serve FOLDER ADDRESS [SETTINGS]` is a gateway with an API; `ask CONNECTION` is `up`. */
import { createServer } from "node:http";
import { requestText } from "../../../../clients/http/request";
import { type Connection, routeOf } from "../../../../clients/ssh/connection";
import { testReach } from "../../../../clients/ssh/reach";
import { startSshd } from "../../../support/sshd";

const [API_PORT, CLOSED_PORT] = [15_101, 15_201];

async function serve(folder: string, address: string, settings: string): Promise<object> {
    const { port, privateKeyFile, knownHostsFile } = await startSshd(folder, settings, address);
    if (settings === "")
        createServer((request, response) => response.end(request.socket.remoteAddress)).listen(API_PORT, address);
    process.stdin.resume().on("end", () => process.exit());
    return { host: "m1", address, port, user: "keeper", privateKeyFile, knownHostsFile };
}

async function ask(connection: Connection): Promise<object> {
    const request = (port: number): Promise<string> =>
        requestText(`http://${connection.address}:${port}/`, { headers: {}, route: routeOf(connection) }, 30_000).then(
            ({ text }) => `from ${text}`,
            (error: unknown) => (error as Error).message,
        );
    return {
        api: await request(API_PORT),
        closed: await request(CLOSED_PORT),
        reach: await testReach(connection, API_PORT),
    };
}

const [verb, first = "", address = "", settings = ""] = process.argv.slice(2);
void (verb === "serve" ? serve(first, address, settings) : ask(JSON.parse(first) as Connection)).then((result) =>
    process.stdout.write(`${JSON.stringify(result)}\n`),
);
