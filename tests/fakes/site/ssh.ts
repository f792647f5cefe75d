/** An `ssh` for the product's PATH, whose commands are answered by simulated hosts. */
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { ProgramError, type SimulatedHost } from "./host";
import { callHandOver, callLibrary } from "./programs";

const END_OF_INPUT = "end of the simulated input";

/** It sends its process id, the address and the command, and then its input. A file named after the id has a failure's status and message. */
const formatScript = (port: number, folder: string): string => `#!/bin/bash
[[ " $* " =~ \\ -[GO]\\  ]] && exit 0
# There is no firewall, so a gateway is asked only for ports that are closed.
if [[ " $* " =~ \\ -W\\ ([^ ]+) ]]; then
    printf '%s\\n' "channel_connect_stdio_fwd: \${BASH_REMATCH[1]//[][]/}" 'open failed: Connection refused' 'stdio forwarding failed' >&2
    exit 255
fi
exec 3<>/dev/tcp/127.0.0.1/${port}
command=\${*: -1}
# The mark with which a command begins its outputs.
[[ $command =~ echo\\ ([a-z:-]+)\\; ]] && echo "\${BASH_REMATCH[1]}" && echo "\${BASH_REMATCH[1]}" >&2
printf '%s\\n' $$ "\${*: -2:1}" "\${command//$'\\n'/ }" >&3
{ cat; printf '\\n%s\\n' '${END_OF_INPUT}'; } <&0 >&3 2>/dev/null &
cat <&3
kill $! 2>/dev/null
[ -e ${folder}/$$ ] || exit 0
read -r status message <${folder}/$$
rm ${folder}/$$
echo "$message" >&2
exit "$status"
`;

class Login {
    private readonly lines: AsyncIterator<string, undefined>;

    public constructor(private readonly socket: Socket) {
        this.lines = createInterface({ input: socket })[Symbol.asyncIterator]();
    }

    /** @returns undefined at the end of the input */
    public async readLine(): Promise<string | undefined> {
        const { value } = await this.lines.next();
        return value === END_OF_INPUT ? undefined : value;
    }

    private async readRest(): Promise<string> {
        const lines: string[] = [];
        for (let line = await this.readLine(); line !== undefined; line = await this.readLine()) lines.push(line);
        return lines.join("\n");
    }

    /** As host_session.py. */
    private async serveSession(host: SimulatedHost, onChange: () => void): Promise<void> {
        for (let line = await this.readLine(); line; line = await this.readLine()) {
            const output = callLibrary(host, (JSON.parse(line) as { code: string }).code);
            onChange();
            this.socket.write(`\npulumi-mesos: begin\n${output}\npulumi-mesos: end\n`);
        }
    }

    private async runFirstLine(host: SimulatedHost, onChange: () => void): Promise<string> {
        const code = JSON.parse((await this.readLine()) ?? '""') as string;
        if (code.includes("def serve_requests")) await this.serveSession(host, onChange);
        else if (code.includes("share of the site's lock")) {
            // There is only one administrator.
            this.socket.write("\npulumi-mesos lock: {}\n");
            await this.readRest();
        } else if (code !== "") return callHandOver(host, code, () => this.readRest());
        return "";
    }

    /** @returns the rest of its output */
    public async run(host: SimulatedHost, command: string, onChange: () => void): Promise<string> {
        if (command.includes("readline()")) return this.runFirstLine(host, onChange);
        if (command.includes("python3")) {
            const text = await this.readRest();
            return callLibrary(
                host,
                text.slice(text.search(/^(print\(json\.dumps\(|seen = |report_\w+\(|apply_users\()/m)),
            );
        }
        const restarted = /systemctl try-restart (.*)/.exec(command)?.[1]?.match(/[\w-]+\.service/g);
        for (const unit of restarted ?? []) host.restart(unit, onChange);
        if (restarted || /\b(true|sh)'?$|systemctl show |journalctl /.test(command)) return "";
        throw new Error(`simulated hosts lack the command ${command}`);
    }
}

export class SimulatedSsh {
    /** What the simulation could not answer. */
    public readonly gaps: string[] = [];
    private readonly server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => void this.serve(socket));

    /** @param onChange called after each program */
    public constructor(
        private readonly folder: string,
        private readonly findHost: (address: string) => SimulatedHost | undefined,
        private readonly onChange: () => void,
    ) {}

    public async start(): Promise<void> {
        await once(this.server.listen(0, "127.0.0.1"), "listening");
        mkdirSync(this.folder, { recursive: true });
        const { port } = this.server.address() as AddressInfo;
        writeFileSync(join(this.folder, "ssh"), formatScript(port, this.folder), { mode: 0o755 });
    }

    public stop(): void {
        this.server.close();
    }

    private async serve(socket: Socket): Promise<void> {
        socket.on("error", () => socket.destroy());
        const login = new Login(socket);
        const [pid = "", address = "", command = ""] = [
            await login.readLine(),
            await login.readLine(),
            await login.readLine(),
        ];
        const fail = (status: number, message: string): void =>
            writeFileSync(join(this.folder, pid), `${status} ${message.replaceAll("\n", " ")}\n`);
        const host = this.findHost(address);
        try {
            if (host === undefined) fail(255, `ssh: connect to host ${address} port 22: No route to host`);
            else socket.write(await login.run(host, command, this.onChange));
        } catch (error) {
            // A killed run leaves half a line.
            const isExpected =
                error instanceof ProgramError || (error as Error).name === "SyntaxError" || socket.destroyed;
            if (!isExpected) this.gaps.push((error as Error).stack ?? "");
            if (!socket.destroyed) fail(1, (error as Error).message);
        }
        this.onChange();
        socket.end();
    }
}
