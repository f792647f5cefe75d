/** The site that `init` writes for three hosts of the lab, in a folder with the installed package. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Document, parseDocument } from "yaml";
import { ask } from "../../e2e/support/endpoints";
import { addressOf, lab, QUORUM } from "../../e2e/support/hosts";
import { LAB } from "../../e2e/support/places";
import { Running } from "../../e2e/support/processes";
import { env, makeFolder, mesos, pack, root, run } from "./installed";

const STACK = "journey";
const SITE = ["config", "pulumi-mesos:site"];

export const [SERVER, ...WORKERS] = QUORUM;

/** As the master lists it. */
export interface MesosTask {
    readonly id: string;
    readonly name: string;
    readonly state: string;
    readonly slave_id: string;
}

export class NewSite {
    public readonly folder = makeFolder(STACK);
    private readonly file = join(this.folder, `Pulumi.${STACK}.yaml`);
    private login: string | undefined;

    public async create(): Promise<void> {
        await lab("up", String(QUORUM.length));
        run(this.folder, "npm", "install", pack());
        mesos(
            this.folder,
            ...["init", STACK, "--masters", addressOf(SERVER), "--agents", WORKERS.map(addressOf).join()],
            ...["--key", join(LAB, "id_ed25519"), "--host-keys", join(LAB, "known_hosts")],
        );
        mesos(this.folder, "stack", "select", "--create", STACK);
        // The tests and their browser connect from this machine.
        const here = [addressOf(SERVER).replace(/\d+$/, "1/32")];
        this.edit({ firewall: { admins: here, clients: here, webClients: [] } });
    }

    public remove(): void {
        mesos(this.folder, "stack", "rm", STACK, "--force", "--yes");
        run(root, process.execPath, "cli/pulumi-mesos.mjs", "lab", "host", "down", "--purge");
    }

    /** Removes the # before these suggestions of `init`, and before the lines that belong to them. */
    public uncomment(...fields: string[]): void {
        const block = new RegExp(`^ +# (${fields.join("|")}):.*\\n( +#  .*\\n)*`, "gm");
        const text = readFileSync(this.file, "utf8");
        expect(text.match(block)).toHaveLength(fields.length);
        writeFileSync(
            this.file,
            text.replace(block, (lines) => lines.replace(/^( +)# /gm, "$1")),
        );
    }

    /** @param changes by paths such as "pools.work.packages"; undefined removes a field */
    public edit(changes: Readonly<Record<string, unknown>>): void {
        const document: Document = parseDocument(readFileSync(this.file, "utf8"));
        for (const [name, value] of Object.entries(changes)) {
            const path = [...SITE, ...name.split(".")];
            if (value !== undefined) document.setIn(path, document.createNode(value));
            else if (document.hasIn(path)) document.deleteIn(path);
        }
        writeFileSync(this.file, document.toString({ lineWidth: 0 }));
    }

    public write(path: string, text: string): void {
        writeFileSync(join(this.folder, path), text);
    }

    public start(...args: string[]): Running {
        const program = join(this.folder, "node_modules", ".bin", "pulumi-mesos");
        return new Running(args.join(" "), program, args, { cwd: this.folder, env, timeoutSec: 900 });
    }

    /** A command that must succeed. @returns its standard output */
    public async run(...args: string[]): Promise<string> {
        const { code, text, stdout } = await this.start(...args).ended;
        if (code !== 0) throw new Error(`${args.join(" ")}: exit status ${code}\n${text}`);
        return stdout;
    }

    public up(): Promise<string> {
        return this.run("up", "--yes", "--skip-preview");
    }

    /** `NAME:PASSWORD` of the operator. */
    public async readLogin(): Promise<string> {
        const read = async (): Promise<string> => {
            const text = await this.run("stack", "output", "operator", "--show-secrets", "--json");
            const { principal, secret } = JSON.parse(text) as { principal: string; secret: string };
            return `${principal}:${secret}`;
        };
        return (this.login ??= await read());
    }

    /** After a rotation of the secrets. */
    public forgetLogin(): void {
        this.login = undefined;
    }

    /** Asks the master itself. */
    public async listTasks(): Promise<MesosTask[]> {
        const { body } = await ask(SERVER, 5050, "/tasks?limit=1000", { auth: await this.readLogin() });
        return body === "" ? [] : (JSON.parse(body) as { tasks: MesosTask[] }).tasks;
    }
}
