/** A site's repository on a fake GitHub, and the jobs of its pipeline as `init --ci` writes them. */
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { gunzipSync } from "node:zlib";
import { parseExport } from "../../clients/pulumiState";
import { nameOf } from "../../clients/pulumiUrn";
import { asString } from "../../common/json";
import { Command, type Outcome } from "../engine/command";
import { FakeForge } from "../fakes/forge";

export interface TeamOptions {
    readonly folder: string;
    readonly stack: string;
    readonly env: NodeJS.ProcessEnv;
    /** Gives each job a host name of its own, which needs root. @default false */
    readonly hasOwnMachines?: boolean;
}

export class Team {
    private readonly forge = new FakeForge();
    private url = "";
    private jobs = 0;

    public constructor(private readonly options: TeamOptions) {}

    public async start(): Promise<void> {
        const { folder, stack } = this.options;
        this.url = await this.forge.start();
        writeFileSync(join(folder, ".gitignore"), `/*\n!/apps\n!/Pulumi.${stack}.yaml\n`);
        this.git("init", "--initial-branch=main");
        this.git("remote", "add", "origin", folder);
        this.commit();
    }

    public stop(): Promise<void> {
        return this.forge.stop();
    }

    public git(...args: string[]): string {
        const author = ["-c", "user.name=Tests", "-c", "user.email=tests@example.org", "-c", "commit.gpgsign=false"];
        return execFileSync("git", [...author, ...args], {
            cwd: this.options.folder,
            encoding: "utf8",
            stdio: "pipe",
        }).trim();
    }

    public commit(): string {
        this.git("add", "--all");
        this.git("commit", "--allow-empty", "--message", `Change ${this.jobs}`);
        return this.git("rev-parse", "HEAD");
    }

    /** Commits an edit to a new branch, and works there. */
    public async onBranch<T>(edit: () => void, work: (commit: string) => Promise<T>): Promise<T> {
        this.git("checkout", "-B", "branch", "main");
        edit();
        return work(this.commit()).finally(() => this.git("checkout", "--force", "main"));
    }

    public onLaptop(...args: string[]): Command {
        const { folder, stack, env } = this.options;
        return new Command(args, folder, env, stack);
    }

    public startJob(args: readonly string[], event = "push"): Command {
        const { folder, stack, env, hasOwnMachines } = this.options;
        const variables = {
            GITHUB_ACTIONS: "true",
            GITHUB_API_URL: this.url,
            GITHUB_TOKEN: this.forge.token,
            GITHUB_REPOSITORY: "site/mesos",
            GITHUB_REF_NAME: "main",
            GITHUB_EVENT_NAME: event,
            GITHUB_ACTOR: "maintainer",
            GITHUB_TRIGGERING_ACTOR: "maintainer",
            GITHUB_STEP_SUMMARY: "",
        };
        const launcher = ["unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"', `runner-${++this.jobs}`];
        return new Command(["ci", ...args], folder, { ...env, ...variables }, stack, hasOwnMachines ? launcher : []);
    }

    /** Opens a request, and merges it if its preview promises a deployment. */
    public async request(edit: () => void): Promise<Outcome & { readonly isMerged: boolean }> {
        this.forge.kept = [];
        const preview = await this.onBranch(
            edit,
            (commit) => this.startJob(["preview", "--request", "7", "--commit", commit]).ended,
        );
        const isMerged = preview.text.includes("deploys this plan");
        if (isMerged) {
            this.git("merge", "--squash", "branch");
            this.forge.merged = { commit: this.commit(), head: this.git("rev-parse", "branch") };
        }
        return { ...preview, isMerged };
    }

    /** A maintainer's run with the `PLAN` that a job has printed. */
    public accept({ text }: Outcome): Command {
        return this.startJob(["deploy", "--accept", /PLAN `([^`]+)`/.exec(text)?.[1] ?? ""], "workflow_dispatch");
    }
}

export const findConsent = (text: string): string | undefined => /`confirm: ([^`]+)`/.exec(text)?.[1];

/** Kills a command with all of its processes as soon as it is time, unless it ends first. */
export async function cancelWhen(
    command: Command,
    isTime: () => boolean | Promise<boolean>,
    everyMs = 10,
): Promise<void> {
    while (!(await isTime())) if ((await Promise.race([command.ended, sleep(everyMs)])) !== undefined) return;
    command.kill();
    await command.ended;
}

/** @returns the recipient */
export function createAgeKey(file: string): string {
    execFileSync("age-keygen", ["-o", file], { stdio: "ignore" });
    return /age1\w+/.exec(readFileSync(file, "utf8"))?.[0] ?? "";
}

/** The generated secrets of the stack that the newest backup in a folder lacks. */
export async function listUnsavedSecrets(team: Team, store: string, keyFile: string): Promise<string[]> {
    const secrets = parseExport(await team.onLaptop("stack", "export", "--show-secrets").succeed()).filter(
        ({ type }) => type === "mesos:index:GeneratedSecret",
    );
    expect(secrets).not.toEqual([]);
    const backups = existsSync(store) ? readdirSync(store).filter((name) => !name.includes("-program-")) : [];
    const newest = backups.sort().at(-1);
    const saved =
        newest === undefined
            ? ""
            : gunzipSync(execFileSync("age", ["-d", "-i", keyFile, join(store, newest, "pulumi.age")])).toString();
    return secrets.filter(({ outputs }) => !saved.includes(asString(outputs?.["value"]))).map(({ urn }) => nameOf(urn));
}
