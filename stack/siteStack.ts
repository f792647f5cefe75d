/** A stack as one of its sites sees it. */
import { copyFileSync, existsSync } from "node:fs";
import { join } from "node:path";
import { findPulumiProject, stackFileOf } from "../clients/pulumiProject";
import type { RecordedResource } from "../clients/pulumiState";
import { formatCommand } from "../common/commandText";
import { UserError } from "../common/errors";
import {
    listSiteRecords,
    ownConfigKey,
    qualifyName,
    selectSiteResources,
    type SiteRecord,
} from "../site/deployed/record";
import { createDeployment } from "./deploy/deployment";
import { says } from "./engine/formats";
import { isUnknownStack } from "./engine/results";
import type { StartEngine } from "./engine/start";
import type { RecordedSite, StackLocation } from "./location";
import { listMachineTargets } from "./program/targets";
import { findResource, PulumiStack, REPAIR, type StackState } from "./pulumiStack";
import { inScratchProject } from "./scratchProject";

/** Resources and secrets are those of the site, and are found without its prefix. The text of the state stays whole. */
export class SiteStack extends PulumiStack {
    /** Undefined for the site of the stack file. */
    private readonly program: RecordedSite | undefined;

    public constructor({ folder, stack, recorded }: Omit<StackLocation, "file">, start?: StartEngine) {
        super(folder, stack, start);
        this.program = recorded;
    }

    public override readOnly(): SiteStack {
        const stack = new SiteStack({ folder: this.folder, stack: this.name, recorded: this.program }, this.start);
        stack.isReadOnly = true;
        return stack;
    }

    public override async exportState(): Promise<StackState | undefined> {
        const state = await super.exportState();
        return state && { ...state, resources: selectSiteResources(this.program?.name, state.resources) };
    }

    /** The resources of the whole stack. */
    public revealAll(): Promise<readonly RecordedResource[]> {
        return super.revealResources();
    }

    public override async revealResources(): Promise<readonly RecordedResource[]> {
        return selectSiteResources(this.program?.name, await this.revealAll());
    }

    /** @returns undefined if no `up` has got far enough to leave one */
    public async readRecord(): Promise<SiteRecord | undefined> {
        return listSiteRecords(await this.revealAll()).find(({ name }) => name === this.program?.name);
    }

    /** Values by name of those that the site has generated. */
    public async readGenerated(names: readonly string[]): Promise<ReadonlyMap<string, string>> {
        const resources = await this.revealResources();
        return new Map(
            names.flatMap((name) => {
                const secret = findResource(
                    resources,
                    "mesos:index:GeneratedSecret",
                    qualifyName(this.program?.name, name),
                );
                const value = secret?.outputs?.["value"];
                return typeof value === "string" ? [[name, value] as const] : [];
            }),
        );
    }

    /** Values of the site's secrets by name: generated ones from the state, others from the program or the stack's configuration. */
    public async readSecrets(names: readonly string[]): Promise<ReadonlyMap<string, string>> {
        const generated = await this.readGenerated(names);
        const values = new Map<string, string>();
        for (const name of new Set(names)) {
            const value = generated.get(name) ?? (await this.readConfigSecret(name));
            if (value !== undefined) values.set(name, value);
        }
        return values;
    }

    public async readSecret(name: string): Promise<string | undefined> {
        return (await this.readSecrets([name])).get(name);
    }

    /**
     * A secret from the stack's configuration. The engine reads the stack file only of an existing stack, so a lost stack is created
     * again, empty; a read-only one only in a temporary backend.
     *
     * @throws {UserError} when it cannot be read or decrypted
     */
    public async readConfigSecret(name: string, env = process.env): Promise<string | undefined> {
        const given = this.program?.secrets[name];
        if (given !== undefined) return given;
        for (const key of this.listKeys(name)) {
            const args = ["config", "get", key];
            let result = await this.tryCommand(args, { env });
            if (isUnknownStack(result)) {
                if (this.isReadOnly) return this.readSecretOfLostStack(name);
                await this.selectOrCreate();
                result = await this.tryCommand(args, { env });
            }
            if (result.code === 0) return result.stdout.toString().trim();
            if (!says(result.stderr, "unknownKey"))
                throw new UserError(`cannot read the secret ${name}: ${result.stderr.trim()}`);
        }
        return undefined;
    }

    /** Without a namespace, Pulumi takes the project's. */
    protected listKeys(name: string): string[] {
        if (name.includes(":")) return [name];
        return [...new Set([ownConfigKey(this.program?.name, name), name, `pulumi-mesos:${name}`])];
    }

    private async readSecretOfLostStack(name: string): Promise<string | undefined> {
        const project = findPulumiProject(this.folder);
        if (project === undefined || !existsSync(stackFileOf(project, this.name))) return undefined;
        return inScratchProject(project, async ({ folder, env }) => {
            const copy = new SiteStack({ folder, stack: "copy", recorded: this.program }, this.start);
            // This passphrase encrypts nothing: the engine decrypts as the copied file says.
            await copy.runCommand(["stack", "init", "--no-select", "--non-interactive"], {
                env: { ...env, PULUMI_CONFIG_PASSPHRASE: "unused" },
            });
            copyFileSync(stackFileOf(project, this.name), join(folder, "Pulumi.copy.yaml"));
            return copy.readConfigSecret(name, env);
        });
    }

    /** @returns a message for each secret that the stack's configuration lacks */
    public async findMissingSecrets(names: readonly string[]): Promise<string[]> {
        const messages: string[] = [];
        // One after the other: the first may create the stack.
        for (const name of names)
            if ((await this.readConfigSecret(name)) === undefined)
                messages.push(
                    `the stack has no secret ${name}: ${formatCommand("config set", this.name)} --secret ${name}`,
                );
        return messages;
    }

    /** Creates missing virtual machines again, and changes nothing else. */
    public async recreateMachines(): Promise<void> {
        await this.deploy(createDeployment({ targets: listMachineTargets(this.program), isRefreshed: true }), REPAIR);
    }

    /**
     * Records existing virtual machines in the state, with the plugin of `cloud/adoptingPlugin.ts`.
     *
     * @param port of the plugin
     * @returns the engine's exit status and messages; it fails if any resource was not found
     */
    public async adoptMachines(port: number): Promise<{ readonly code: number; readonly output: string }> {
        await this.selectOrCreate();
        const deployment = createDeployment({ targets: listMachineTargets(this.program) }, ["--continue-on-error"]);
        const { code, stdout, stderr } = await this.captureUp(deployment, {
            env: { ...process.env, PULUMI_DEBUG_PROVIDERS: `openstack:${port}` },
            context: { purpose: "adopt" },
        });
        return { code, output: `${stdout.toString()}\n${stderr}`.trim() };
    }
}
