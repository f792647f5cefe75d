/** Submits sessions to the framework: as the plug-in that `dds-submit -r mesos` starts, or from the command line. */
import { randomUUID } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { requestText } from "../../../clients/http/request";
import { messageOf } from "../../../programs/service/process";
import { createRequest, parseSubmitFile, type SubmitFile } from "./submissions";
import { COMMAND, CommanderConnection, decodeCustomCommand, encodeCustomCommand } from "./wire";
import { parseIni } from "./workerPackage";

/** The condition of messages between a commander and its plug-ins. */
const CONDITION = "rms_agent_sign";
const TIMEOUT_MS = 30_000;

/** @returns the number that ends the submission */
async function postSubmission({ rest }: SubmitFile, request: object): Promise<number> {
    const post = { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(request) };
    const { response, text } = await requestText(`http://${rest}/dds-submit`, post, TIMEOUT_MS).catch(
        (error: unknown) => {
            throw new Error(`cannot reach the framework at ${rest}: ${messageOf(error)}`);
        },
    );
    const answer = (text.startsWith("{") ? JSON.parse(text) : {}) as { Id?: number; Error?: string };
    if (answer.Id === undefined) {
        throw new Error(`the framework at ${rest} refuses: ${answer.Error ?? `status ${String(response.statusCode)}`}`);
    }
    return answer.Id;
}

/** @returns the number that ends the submission */
export function submitFile(path: string, workerPackage: string): Promise<number> {
    const file = parseSubmitFile(readFileSync(path, "utf8"));
    return postSubmission(file, createRequest(file, randomUUID(), readFileSync(workerPackage)));
}

type SubmitCommand = Readonly<Partial<Record<"cfgFilePath" | "wrkPackagePath" | "nInstances" | "slots", string>>>;

interface PlugInMessage {
    readonly id?: string;
    readonly submit?: SubmitCommand;
}

/** @returns a sentence for the user of `dds-submit` */
async function submitForCommander(command: SubmitCommand, id: string): Promise<string> {
    const { cfgFilePath = "", wrkPackagePath = "", nInstances, slots } = command;
    if (cfgFilePath === "") {
        throw new Error("no configuration is given: dds-submit -c FILE");
    }
    const file = parseSubmitFile(readFileSync(cfgFilePath, "utf8"));
    // `dds-submit -n` overrides the file. Without it, nInstances is at most 1.
    const agents = Number(nInstances) > 1 ? Number(nInstances) : file.agents;
    // Without `--slots`, the package starts agents that have none.
    const request = createRequest({ ...file, agents }, id, readFileSync(wrkPackagePath), Number(slots) || 1);
    return `submission ${await postSubmission(file, request)}: ${agents} agents on Mesos, through the framework at ${file.rest}`;
}

/** Waits until the commander sends this plug-in its submission. */
async function receiveCommand(connection: CommanderConnection, id: string): Promise<SubmitCommand> {
    for (;;) {
        const { command, body } = await connection.receive();
        if (command === COMMAND.custom) {
            const { dds } = JSON.parse(decodeCustomCommand(body)) as { dds?: { "plug-in"?: PlugInMessage } };
            const message = dds?.["plug-in"];
            if (message?.id === id && message.submit !== undefined) {
                return message.submit;
            }
        }
    }
}

/** The first one that exists counts. */
const CONFIG_FILES = [
    "$DDS_CONFIG",
    "$HOME/.DDS/DDS.cfg",
    "$DDS_LOCATION/etc/DDS.cfg",
    "$DDS_LOCATION/DDS.cfg",
    "/etc/dds/DDS.cfg",
];

/**
 * Finds a session's files as DDS does (`UserDefaults.cpp` of DDS 3.16).
 * @param env of the session's owner, with HOME
 * @returns the path of the file with the commander's address
 */
export function findServerInfo(session: string, env: NodeJS.ProcessEnv): string {
    const expandPath = (path: string): string =>
        path.replace(/^~(?=\/)/, "$HOME").replace(/\$([^/]+)/g, (text, name: string) => env[name] ?? text);
    const file = CONFIG_FILES.map(expandPath).find((path) => existsSync(path));
    const config = parseIni(file === undefined ? "" : readFileSync(file, "utf8").replace(/#.*/g, ""));
    return join(expandPath(config.get("server.work_dir") ?? "$HOME/.DDS"), "sessions", session, "server_info.cfg");
}

/**
 * @param args `--session ID --id ID --path DIR`, as the commander starts its plug-ins
 * @returns the exit status
 */
export async function runPlugIn(args: readonly string[], home: string): Promise<number> {
    const readOption = (name: string): string => args[args.indexOf(name) + 1] ?? "";
    const session = readOption("--session");
    const id = readOption("--id");
    const info = parseIni(readFileSync(findServerInfo(session, { ...process.env, HOME: home }), "utf8"));
    const port = Number(info.get("ui.port"));
    const connection = await CommanderConnection.open(info.get("ui.host") ?? "", port, session, TIMEOUT_MS);
    const sendMessage = (message: object): void =>
        connection.send(
            COMMAND.custom,
            encodeCustomCommand(JSON.stringify({ dds: { "plug-in": { id, ...message } } }), CONDITION),
        );
    sendMessage({ init: "" });
    const command = await receiveCommand(connection, id);
    let status = 0;
    try {
        sendMessage({ message: { msg: await submitForCommander(command, id), msgSeverity: "info" } });
    } catch (error) {
        sendMessage({ message: { msg: messageOf(error), msgSeverity: "error" } });
        status = 1;
    }
    connection.close();
    return status;
}
