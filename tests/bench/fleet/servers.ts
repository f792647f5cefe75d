/**
 * All servers of a large site, and a real sshd as its bastion, behind a link of 20 Mbit/s. Runs in a new network namespace.
 *
 *     servers.js AGENTS FOLDER LAPTOP_PID       # prints the bastion's login, and logs requests to FOLDER/requests
 */
import { execFileSync } from "node:child_process";
import { openSync, writeSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createTcpServer } from "node:net";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { startSshd } from "../../support/sshd";
import { Fleet, frameworkId, LEADER } from "./answers";

export interface LoggedRequest {
    readonly url: string;
    readonly body: string;
    readonly plainBytes: number;
    readonly sentBytes: number;
}

type Answer = Record<"plain" | "zipped", Buffer>;

const BASTION = "10.27.0.1";
/** `GZIP_MINIMUM_BODY_LENGTH` of libprocess. */
const MIN_GZIP_BYTES = 1024;

const [size = "", folder = "", laptopPid = ""] = process.argv.slice(2);
const fleet = new Fleet(Number(size));
const log = openSync(join(folder, "requests"), "a");
/** Answers are made once, so that this process takes little from the measured one. */
const answers = new Map<string, Answer>();

function connectLaptop(): void {
    if (Object.keys(networkInterfaces()).length > 0) throw new Error("this is not a new network namespace");
    const configure = (link: string, address: string): string =>
        `ip addr add ${address}/30 dev ${link}; ip link set ${link} up; tc qdisc add dev ${link} root tbf rate 20mbit burst 32kb latency 200ms`;
    const script = `
        ip link set lo up
        ip route add local 10.28.0.0/14 dev lo
        ip link add name site type veth peer name laptop netns ${laptopPid}
        ${configure("site", BASTION)}
        nsenter -t ${laptopPid} --net sh -ec '${configure("laptop", "10.27.0.2")}; ip route add 10.28.0.0/14 via ${BASTION}'`;
    execFileSync("sh", ["-ec", script]);
}

function findAnswer(url: URL, call: string): Answer | undefined {
    const make = answers.has(url.href + call) ? undefined : fleet.listAnswers(url)[call];
    if (make !== undefined) {
        const plain = Buffer.from(JSON.stringify(make()));
        answers.set(url.href + call, { plain, zipped: plain.length < MIN_GZIP_BYTES ? plain : gzipSync(plain) });
    }
    return answers.get(url.href + call);
}

/** While this process makes a long answer, all of its servers are silent. */
function prepareLongAnswers(): void {
    findAnswer(new URL(`http://${LEADER}:5050/api/v1`), "GET_AGENTS");
    for (const rest of [
        "5050/slaves",
        `5050/tasks?framework_id=${frameworkId}&limit=5000`,
        "8080/v2/apps?embed=apps.tasks&embed=apps.counts&embed=apps.deployments&embed=apps.lastTaskFailure",
    ]) {
        const url = new URL(`http://${LEADER}:${rest}`);
        findAnswer(url, url.pathname);
    }
}

async function serve(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { localAddress = "", localPort = 0 } = request.socket;
    const url = new URL(`http://${localAddress}:${localPort}${request.url ?? ""}`);
    const body = await text(request);
    if (localPort === 5050 && (body !== "" || url.pathname === "/redirect") && localAddress !== LEADER)
        return response.writeHead(307, { Location: `//${LEADER}:5050/api/v1` }).end();
    const answer = findAnswer(url, body === "" ? url.pathname : (JSON.parse(body) as { type: string }).type);
    if (answer === undefined) {
        process.stderr.write(`the fleet has no answer to ${url.href} ${body}\n`);
        return response.writeHead(501).end();
    }
    const sent = request.headers["accept-encoding"]?.includes("gzip") ? answer.zipped : answer.plain;
    const logged: LoggedRequest = { url: url.href, body, plainBytes: answer.plain.length, sentBytes: sent.length };
    writeSync(log, `${JSON.stringify(logged)}\n`);
    if (sent !== answer.plain) response.setHeader("Content-Encoding", "gzip");
    return response.setHeader("Content-Type", "application/json").end(sent);
}

async function main(): Promise<void> {
    connectLaptop();
    prepareLongAnswers();
    for (const port of [5050, 5051, 8080, 9090, 9100])
        createServer((request, response) => void serve(request, response).catch(() => response.destroy())).listen(
            port,
            "0.0.0.0",
        );
    createTcpServer((socket) => {
        socket.on("error", () => socket.destroy());
        socket.once("data", () => socket.end(`Mode: ${socket.localAddress === LEADER ? "leader" : "follower"}\n`));
    }).listen(2181, "0.0.0.0");
    const sshd = await startSshd(join(folder, "sshd"), "", BASTION);
    const { privateKeyFile, knownHostsFile } = sshd;
    process.stdout.write(
        `${JSON.stringify({ proxyJump: `keeper@${BASTION}:${sshd.port}`, privateKeyFile, knownHostsFile })}\n`,
    );
    process.stdin.resume().on("end", () => process.exit(0));
}

void main();
