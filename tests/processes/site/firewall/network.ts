/** Network namespaces without a way out, in which the real nftables enforces planned rules. */
import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";

const SOCKETS = join(__dirname, "sockets.py");
const LOADER = join(__dirname, "../../../../programs/firewall/mesos_firewall.py");

export const hasNamespaces =
    process.getuid?.() === 0 &&
    existsSync("/usr/sbin/nft") &&
    spawnSync("unshare", ["-nm", "sh", "-c", "ip link add type veth && /usr/sbin/nft add table inet t"]).status === 0;

export class Machine {
    private readonly children: ChildProcess[] = [];
    private pid = 0;

    private constructor(private readonly files: string) {}

    /** @param files the start of its files' paths */
    public static async create(files: string): Promise<Machine> {
        const machine = new Machine(files);
        machine.setHosts("");
        const script = `mount --bind ${files}.hosts /etc/hosts && ip link set lo up && echo ready && exec cat`;
        await machine.readFirstLine("unshare", ["-nm", "sh", "-c", script]);
        machine.pid = machine.children[0]?.pid ?? 0;
        // Addresses are usable at once, and every refusal by ICMP is sent.
        machine.shell("cd /proc/sys/net; echo 0 >ipv6/conf/default/accept_dad; echo 0 >ipv4/icmp_ratemask");
        return machine;
    }

    private async readFirstLine(program: string, args: readonly string[]): Promise<string> {
        const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
        this.children.push(child);
        const [line] = (await once(createInterface({ input: child.stdout }), "line")) as [string];
        return line;
    }

    private readonly enter = (): string[] => ["-t", String(this.pid), "-n", "-m"];

    public run(...command: readonly string[]): string {
        return execFileSync("nsenter", [...this.enter(), ...command], { encoding: "utf8", stdio: "pipe" });
    }

    public readonly shell = (script: string): string => this.run("sh", "-ec", script);

    /** Starts a program that ends with its standard input. @returns the first line of its output */
    public start(...command: readonly string[]): Promise<string> {
        return this.readFirstLine("nsenter", [...this.enter(), ...command]);
    }

    public listen(ports: readonly number[]): Promise<string> {
        return this.start("python3", SOCKETS, "listen", ...ports.map(String));
    }

    /** Connects another machine's `eth0` to an interface of this one. */
    public connect(name: string, other: Machine, addresses: readonly string[]): void {
        this.shell(`ip link add ${name} up type veth peer name eth0 netns ${other.pid}`);
        other.shell(["ip link set eth0 up", ...addresses.map((one) => `ip address add ${one} dev eth0`)].join("\n"));
    }

    public setHosts(text: string): void {
        writeFileSync(`${this.files}.hosts`, text);
    }

    public get recordFile(): string {
        return `${this.files}.json`;
    }

    /** As its unit does. */
    public loadRules(rules: string): void {
        writeFileSync(`${this.files}.nft`, rules);
        this.run("python3", LOADER, `${this.files}.nft`, this.recordFile);
    }

    /**
     * @param connections `[USER@]SOURCE>ADDRESS:PORT[/udp]`
     * @returns those that are accepted
     * @throws {Error} if one is neither accepted nor refused
     */
    public listOpen(connections: readonly string[]): string[] {
        const results = this.run("python3", SOCKETS, "probe", ...connections).split("\n");
        const odd = connections.findIndex((_, index) => !/^(open|refused)$/.test(results[index] ?? ""));
        if (odd >= 0) throw new Error(`${connections[odd] ?? ""}: ${results[odd] ?? ""}`);
        return connections.filter((_, index) => results[index] === "open");
    }

    public stop(): void {
        for (const child of this.children) child.stdin?.end();
    }
}
