/** A site's repository with the packed package, the pipelines of `init --ci`, a state, and fake hosts. */
import { execFileSync } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { writeLockSsh } from "../../fakes/lockHosts";
import { bundleFakes } from "../../support/bundleFakes";
import { createAgeKey } from "../../support/team";
import { withTarballUrls } from "../runners";
import { makeFolder, run } from "./installed";

export const SSH_KEY = "the-key-of-the-site";

export class SiteRepository {
    public readonly scratch: string;
    public readonly folder: string;
    public readonly hosts: string;
    public readonly secrets: { PULUMI_BACKEND_URL: string; PULUMI_CONFIG_PASSPHRASE: string };

    public constructor(name: string) {
        this.scratch = makeFolder(name);
        this.folder = makeFolder(`${name}/site`);
        this.hosts = makeFolder(`${name}/hosts`);
        this.secrets = {
            PULUMI_BACKEND_URL: `file://${makeFolder(`${name}/backend`)}`,
            PULUMI_CONFIG_PASSPHRASE: "passphrase-of-the-site",
        };
    }

    /** Creates the stack `prod`, without deploying it. @param isProgram whether index.ts declares the site, or the stack file */
    public async create(packed: string, forge: string, isProgram: boolean): Promise<void> {
        const site = {
            cluster: "prod",
            ssh: { privateKeyFile: "~/.ssh/site" },
            distribution: { kind: "installed" },
            hosts: { m2: { kind: "bareMetal", address: "192.0.2.2" } },
            zookeeper: { members: { m2: 1 }, tickTimeMs: 2000 },
            masters: { members: ["m2"] },
            backup: { recipients: [createAgeKey(join(this.scratch, "age.key"))], to: join(this.scratch, "backups") },
        };
        mkdirSync(site.backup.to);
        this.git("init", "--initial-branch=main");
        copyFileSync(packed, join(this.folder, "package.tgz"));
        this.write("package.json", "{}");
        run(
            this.folder,
            "npm",
            "install",
            ...withTarballUrls,
            "./package.tgz",
            ...(isProgram ? ["ts-node@10.9.2", "typescript@5.9.3"] : []),
        );
        this.write("Pulumi.prod.yaml", stringify({ config: { "pulumi-mesos:site": site } }));
        this.runVerb("init", "--ci", forge);
        if (isProgram) {
            this.write("Pulumi.prod.yaml", "");
            this.write("Pulumi.yaml", "name: site\nruntime: nodejs\n");
            this.write(
                "tsconfig.json",
                JSON.stringify({ compilerOptions: { target: "ES2022", module: "node16", moduleResolution: "node16" } }),
            );
            this.write(
                "index.ts",
                `import { MesosSite } from "pulumi-mesos";\nnew MesosSite("prod", { site: ${JSON.stringify(site)} });\n`,
            );
        }
        await this.useFakeHosts();
        copyFileSync(join(__dirname, "npm.sh"), join(this.scratch, "tools", "npm"));
        this.runVerb("stack", "init", "prod", "--no-select");
        this.commit();
    }

    private async useFakeHosts(): Promise<void> {
        const tools = join(this.scratch, "tools");
        // Only a runner that has written the key learns of backups.
        writeLockSsh(tools, `grep -qx ${SSH_KEY} ~/.ssh/site && exec cat ${join(this.scratch, "records")}`);
        // The runners have no Python, but the hosts that keep the lock do.
        const python = execFileSync("python3", ["-c", "import sys; print(sys.executable)"], {
            encoding: "utf8",
        }).trim();
        this.replace("../tools/ssh", "python3", python);
        await bundleFakes(tools, ["plugin"]);
        const script = `#!/bin/sh\nFAKE_HOSTS=${this.hosts} exec node ${tools}/plugin.js "$@"\n`;
        writeFileSync(join(tools, "pulumi-resource-mesos"), script, { mode: 0o755 });
        const project = parse(this.read("Pulumi.yaml")) as object;
        this.write("Pulumi.yaml", stringify({ ...project, plugins: { providers: [{ name: "mesos", path: tools }] } }));
        this.setBackupAge(1);
    }

    private runVerb(...args: string[]): void {
        const env = { ...process.env, ...this.secrets, PULUMI_MESOS_STATE: join(this.scratch, "state") };
        execFileSync("npx", ["pulumi-mesos", ...args], { cwd: this.folder, env, stdio: "pipe" });
    }

    public setBackupAge(hours: number): void {
        const time = Date.now() / 1000 - hours * 3600;
        this.write(
            "../records",
            ["zookeeper", "registry"].map((part) => `${JSON.stringify({ part, time })}\n`).join(""),
        );
    }

    /** @returns "" for a missing file */
    public read(file: string): string {
        const path = join(this.folder, file);
        return existsSync(path) ? readFileSync(path, "utf8") : "";
    }

    public write(file: string, text: string, mode = 0o644): void {
        writeFileSync(join(this.folder, file), text, { mode });
    }

    public replace(file: string, from: string | RegExp, to: string): void {
        expect(this.read(file)).toMatch(from);
        this.write(file, this.read(file).replace(from, to));
    }

    public git(...args: string[]): string {
        const author = ["-c", "user.name=Tests", "-c", "user.email=tests@example.org", "-c", "commit.gpgsign=false"];
        return run(this.folder, "git", ...author, ...args).trim();
    }

    /** @returns the commit */
    public commit(): string {
        this.git("add", "--all");
        this.git("commit", "--message", `Change ${this.git("branch", "--show-current")}`);
        return this.git("rev-parse", "HEAD");
    }

    /** Commits a change to the branch `request`, which starts anew from `main`. @returns the commit */
    public propose(change: () => void): string {
        this.git("checkout", "-B", "request", "main");
        change();
        const commit = this.commit();
        this.git("checkout", "main");
        return commit;
    }

    public merge(): { commit: string; head: string } {
        this.git("merge", "--squash", "request");
        return { commit: this.commit(), head: this.git("rev-parse", "request") };
    }
}
