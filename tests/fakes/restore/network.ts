/** Takes the place of SSH, HTTP and ZooKeeper's sessions, counts the requests, and fails one. The test must mock the modules below. */
import type { IncomingMessage } from "node:http";
import { Socket } from "node:net";
import { PassThrough } from "node:stream";
import { RequestError, requestText } from "../../../clients/http/request";
import { requestMesos } from "../../../clients/mesos/request";
import type { RemoteCommand, SshResult } from "../../../clients/ssh/command";
import { dialPort, timeoutVia } from "../../../clients/ssh/dial";
import { runInSession } from "../../../clients/ssh/pythonSession";
import { startCommand } from "../../../clients/ssh/ssh";
import { ERROR_CODE, ZooKeeperError } from "../../../clients/zookeeper/errors";
import { ZooKeeperSession } from "../../../clients/zookeeper/session";
import { UserError } from "../../../common/errors";
import { asObject, asString } from "../../../common/json";
import {
    type Answer,
    answerAsMarathon,
    answerAsMaster,
    answerOnHost,
    type HostSettings,
    zookeeperOperations,
} from "./answers";
import { AGENTS, type FakeSite, SERVERS } from "./site";

export const FAULTS = ["time-out", "time-out after its effect", 403, 500] as const;
export type Fault = (typeof FAULTS)[number];

const READING = /: (get|read|greeting|inspect|inventory|held)/i;

const hostAt = (address: string): string => [...SERVERS, ...AGENTS][Number(address.split(".").at(-1)) - 1] ?? address;

function throwFault(fault: Fault): never {
    throw new UserError(String(fault));
}

function failHttp(fault: Fault): Answer {
    if (typeof fault === "number") return [fault, { message: "a fault" }];
    throw new RequestError("no answer in time", fault !== "time-out");
}

const answerWith = (text: string): SshResult => ({ code: 0, stdout: Buffer.from(text), stderr: "", isOverdue: false });

function failSsh(fault: Fault): SshResult {
    if (fault === "time-out after its effect") return { ...answerWith(""), code: null, isOverdue: true };
    const stderr = {
        "time-out": "ssh: connect to host it port 22: Connection timed out",
        403: "sudo: a password is required",
        500: "[Errno 5] Input/output error",
    }[fault];
    return { ...answerWith(""), code: fault === "time-out" ? 255 : 1, stderr };
}

function failZooKeeper(fault: Fault): never {
    throw fault === 403 ? new ZooKeeperError(ERROR_CODE.noAuth) : new Error("the connection was lost");
}

export class FaultyNetwork {
    /** Titles of the requests so far. */
    public readonly requests: string[] = [];

    /** @param onEffect called whenever the site may have changed */
    public constructor(
        private readonly site: FakeSite,
        private readonly onEffect: () => void,
        private readonly failing?: { readonly index: number; readonly fault: Fault },
    ) {}

    public async send<T>(title: string, serve: () => T, fail: (fault: Fault) => T = throwFault): Promise<T> {
        const fault = this.requests.push(title) - 1 === this.failing?.index ? this.failing.fault : undefined;
        await Promise.resolve();
        if (fault !== undefined && fault !== "time-out after its effect") return fail(fault);
        const answer = serve();
        if (!READING.test(title)) this.onEffect();
        return fault === undefined ? answer : fail(fault);
    }

    /** Makes a request of each call. */
    public wrap(
        server: string,
        methods: Record<string, (...args: never[]) => unknown>,
        fail?: (fault: Fault) => never,
    ): object {
        return Object.fromEntries(
            Object.entries(methods).map(([name, method]) => [
                name,
                (...args: never[]) => this.send(`${server}: ${name}`, () => method(...args), fail),
            ]),
        );
    }

    public connect(): void {
        // A client that gets past the mocks must not reach a real address.
        jest.spyOn(Socket.prototype, "connect").mockImplementation(() => {
            throw new Error("the fake network lacks this client");
        });
        this.connectHosts();
        const { site } = this;
        jest.mocked(requestMesos).mockImplementation(({ address }, request) => {
            const title = `master ${hostAt(address)}: ${asString(asObject(request.body)["type"]) || request.path}`;
            const fail = (fault: Fault) => ({ status: failHttp(fault)[0], body: "a fault", location: "" });
            return this.send(title, () => answerAsMaster(site, hostAt(address), request), fail);
        });
        jest.mocked(requestText).mockImplementation(async (url, { method = "GET", body }) => {
            const { hostname, pathname } = new URL(url);
            const serve = (): Answer =>
                answerAsMarathon(site, hostAt(hostname), method, pathname, body as string | undefined);
            const [statusCode, answer] = await this.send(`Marathon: ${method} ${pathname}`, serve, failHttp);
            const headers = { "content-type": "application/json" };
            return { response: { statusCode, headers } as unknown as IncomingMessage, text: JSON.stringify(answer) };
        });
        jest.spyOn(ZooKeeperSession, "open").mockImplementation(async () => {
            await this.send("ZooKeeper: open", () => site.served("zookeeper"), failZooKeeper);
            const operations = this.wrap("ZooKeeper", zookeeperOperations(site), failZooKeeper);
            return { ...operations, close: () => Promise.resolve() } as unknown as ZooKeeperSession;
        });
    }

    private connectHosts(): void {
        jest.mocked(timeoutVia).mockReturnValue(60_000);
        jest.mocked(dialPort).mockImplementation((address) => {
            const stream = new PassThrough();
            this.send(`${hostAt(address)}: greeting`, () => "SSH-2.0").then(
                (greeting) => stream.emit("data", greeting),
                (error: unknown) => stream.emit("error", error),
            );
            return stream;
        });
        jest.mocked(runInSession).mockImplementation((host, _, { code }) => {
            // The long program comes first, then the verb and its settings.
            const args = JSON.parse(`[${code.slice(code.indexOf(",") + 1, code.indexOf("]\n"))}]`) as string[];
            return this.runOnHost(host, args.join(" "));
        });
        jest.mocked(startCommand).mockImplementation((host, _, command) => {
            const finish = (input: Buffer) => this.runOnHost(host, command, input);
            return Promise.resolve({ finish } as unknown as RemoteCommand);
        });
    }

    private runOnHost(host: string, command: string, input?: Buffer): Promise<SshResult> {
        const claim = (): SshResult => {
            this.site.host(host).hasClaimedStore = this.site.host(host).installed.has("mesos-backup.timer");
            return answerWith("");
        };
        if (command.endsWith(" claim")) return this.send(`${host}: claim`, claim, failSsh);
        const [verb = "", argument = ""] = command.split(" ").slice(-2);
        const settings = JSON.parse(Buffer.from(argument, "base64").toString()) as HostSettings;
        const serve = () => answerWith(JSON.stringify(answerOnHost(this.site, host, verb, settings, input)));
        return this.send(`${host}: ${verb}`, serve, failSsh);
    }
}
